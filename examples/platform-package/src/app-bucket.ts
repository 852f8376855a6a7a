import * as pulumi from "@pulumi/pulumi";
import { AppBucket, AppBucketAccess, type AppBucketArgs, type Driver } from "pulumi-cosi";
import {
  accessModes,
  bucketName,
  className,
  defaultSize,
  environments,
  secretNames,
  sizes,
  type Access,
  type Environment,
  type Size,
} from "./policy";

export interface AcmeAppBucketArgs {
  /** The team that owns the data. */
  readonly team: string;
  /** Namespace of the Secrets. */
  readonly namespace: pulumi.Input<string>;
  /** With classes, the cluster's `StoragePlatform` decides the deletion policy. */
  readonly environment: Environment;
  /**
   * For a stack that has the store's administrator key. The source of an existing bucket cannot change.
   *
   * @default the cluster's controller provisions the bucket, from the classes of `StoragePlatform`
   */
  readonly driver?: Driver | undefined;
  /**
   * With a driver, a change updates the quota. With classes, it replaces the bucket.
   *
   * @default "small"
   */
  readonly size?: Size;
  /**
   * Adds a second Secret with read-only credentials.
   *
   * @default false
   */
  readonly readers?: boolean;
  /** Applies to both keys. Change its `trigger` to replace them at once. */
  readonly rotation?: AppBucketArgs["rotation"];
}

/**
 * An application's bucket and credentials. The Secrets are the same with a driver and with classes.
 *
 * @example
 * ```ts
 * const photos = new AcmeAppBucket("photos", { team: "web", namespace: "shop", environment: "production" });
 * ```
 */
export class AcmeAppBucket extends pulumi.ComponentResource {
  readonly bucketName: pulumi.Output<string>;
  /** Name of the Secret for `envFrom`. Resolves once the Secret exists. */
  readonly secretName: pulumi.Output<string>;
  /** Name of the read-only Secret, if `readers` is set. */
  readonly readerSecretName: pulumi.Output<string> | undefined;

  constructor(name: string, args: AcmeAppBucketArgs, opts?: pulumi.ComponentResourceOptions) {
    super("acme:storage:AcmeAppBucket", name, {}, opts);
    const { team, namespace, driver, size = defaultSize, readers = false, rotation } = args;
    const { deletionPolicy, protect } = environments[args.environment];

    const source =
      driver === undefined
        ? { bucketClassName: className(size) }
        : {
            driver,
            bucketName: bucketName(team, pulumi.getStack(), name),
            deletionPolicy,
            settings: { quota: { maxSize: sizes[size] } },
          };
    const keyFor = (access: Access) => ({
      ...(driver === undefined
        ? { bucketAccessClassName: className(access) }
        : { accessMode: accessModes[access] }),
      ...(rotation === undefined ? {} : { rotation }),
      secretName: secretNames[access](name),
      secretLabels: { "acme.example/team": team },
    });

    const bucket = new AppBucket(
      name,
      { namespace, ...source, ...keyFor("read-write") },
      {
        parent: this,
        // Omit `protect` instead of passing false, so that the caller's option is inherited.
        ...(protect ? { protect } : {}),
        // A later version can change the default size without replacing the buckets that exist.
        ignoreChanges: args.size === undefined ? ["bucketClassName"] : [],
      },
    );
    const reader = readers
      ? new AppBucketAccess(`${name}-reader`, { bucket, ...keyFor("read-only") }, { parent: this })
      : undefined;

    this.bucketName = bucket.bucketName;
    this.secretName = bucket.secretName;
    this.readerSecretName = reader?.secretName;
    this.registerOutputs({ bucketName: this.bucketName, secretName: this.secretName });
  }
}
