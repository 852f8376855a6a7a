import * as pulumi from "@pulumi/pulumi";
import { BucketAccess, BucketClaim } from "pulumi-cosi/objectstorage";
import { claimName, environments, secretNames, type Size } from "./policy";
import type { StoragePlatform } from "./storage-platform";

export interface AcmeAppBucketArgs {
  readonly platform: StoragePlatform;
  /** The team that owns the data. */
  readonly team: string;
  /** Namespace of the claim and its Secrets. */
  readonly namespace: pulumi.Input<string>;
  /** @default "small" */
  readonly size?: Size;
  /**
   * Adds a second Secret with read-only credentials.
   *
   * @default false
   */
  readonly readers?: boolean;
}

/**
 * An application's bucket and credentials.
 *
 * @example
 * ```ts
 * const photos = new AcmeAppBucket("photos", { platform, team: "shop", namespace: "shop" });
 * ```
 */
export class AcmeAppBucket extends pulumi.ComponentResource {
  readonly claim: BucketClaim;
  readonly bucketId: pulumi.Output<string>;
  /** Name of the Secret for `envFrom`. Resolves once the Secret exists. */
  readonly secretName: pulumi.Output<string>;
  /** Name of the read-only Secret, if `readers` is set. */
  readonly readerSecretName: pulumi.Output<string> | undefined;

  constructor(name: string, args: AcmeAppBucketArgs, opts?: pulumi.ComponentResourceOptions) {
    super("acme:storage:AcmeAppBucket", name, {}, opts);
    const { platform, team, namespace, size = "small", readers = false } = args;
    const { protect } = environments[platform.environment];

    this.claim = new BucketClaim(
      name,
      {
        namespace,
        name: claimName(team, name),
        labels: { "acme.example/team": team },
        bucketClass: platform.bucketClasses[size],
        protocols: ["S3"],
      },
      // Omit `protect` instead of passing false, so that the caller's option is inherited.
      { parent: this, ...(protect ? { protect } : {}) },
    );
    const secretOf = (access: "read-write" | "read-only"): pulumi.Output<string> => {
      const credentialsSecretName = secretNames[access](name);
      const granted = new BucketAccess(
        `${name}-${access}`,
        {
          namespace,
          name: credentialsSecretName,
          bucketClaim: this.claim,
          bucketAccessClass: platform.accessClasses[access],
          credentialsSecretName,
          extraKeys: ["aws-environment"],
        },
        { parent: this },
      );
      return granted.secretName;
    };
    this.bucketId = this.claim.bucketId;
    this.secretName = secretOf("read-write");
    this.readerSecretName = readers ? secretOf("read-only") : undefined;
    this.registerOutputs({ bucketId: this.bucketId, secretName: this.secretName });
  }
}
