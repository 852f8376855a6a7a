import * as pulumi from "@pulumi/pulumi";
import type { Credentials } from "../../contracts/credentials/credentials";
import { DynamicResource } from "../../pulumi/resource";
import type { ControlledInputs, Provisioned } from "./state";

export type ControlledArgs = {
  [Key in keyof Omit<ControlledInputs, "mode">]: unknown;
};

/** An object that Pulumi writes and the cluster's controller provisions. The resource ID is its UID. */
export abstract class ControlledResource extends DynamicResource {
  declare readonly name: pulumi.Output<string>;

  protected constructor(
    type: string,
    file: string,
    outputs: readonly (keyof Provisioned)[],
    name: string,
    args: ControlledArgs,
    opts: pulumi.CustomResourceOptions,
  ) {
    const props = {
      ...Object.fromEntries(outputs.map((key) => [key, undefined])),
      ...args,
      mode: "controller",
    };
    const additionalSecretOutputs = outputs.filter((key) => key === "credentials");
    // Lets `--replace` issue a new key, and lets the provider tell it from a removal. A rotation must create first.
    const order = args.rotation === undefined && args.adopt !== true ? { deleteBeforeReplace: true } : {};
    super(
      "cosi/controller",
      type,
      file,
      name,
      props,
      pulumi.mergeOptions(opts, { additionalSecretOutputs, ...order }),
    );
    this.markSecret(...additionalSecretOutputs);
  }
}

export class ControlledBucketClaim extends ControlledResource {
  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/controller:BucketClaim";

  declare readonly bucketName: pulumi.Output<string>;
  declare readonly bucketId: pulumi.Output<string>;
  declare readonly storeBucketName: pulumi.Output<string | undefined>;
  declare readonly __isMoving: pulumi.Output<true | undefined>;
  /** For the claim's accesses, which repair it too. */
  readonly repairStatusInput: unknown;

  constructor(name: string, args: ControlledArgs, opts: pulumi.CustomResourceOptions) {
    super(
      "BucketClaim",
      "resources/controller/bucket-claim",
      ["bucketName", "bucketId", "storeBucketName", "__isMoving"],
      name,
      args,
      opts,
    );
    this.repairStatusInput = args.repairStatus;
  }
}

export class ControlledBucketAccess extends ControlledResource {
  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/controller:BucketAccess";

  declare readonly accountId: pulumi.Output<string>;
  declare readonly grantedAt: pulumi.Output<string | null>;
  declare readonly secretName: pulumi.Output<string>;
  declare readonly credentials: pulumi.Output<Credentials>;
  declare readonly authenticationType: pulumi.Output<"Key" | "IAM">;
  declare readonly endpoint: pulumi.Output<string | null>;
  /** Only with v1alpha2. */
  declare readonly storeBucketName: pulumi.Output<string | undefined>;
  declare readonly checksum: pulumi.Output<string>;

  constructor(name: string, args: ControlledArgs, opts: pulumi.CustomResourceOptions) {
    const outputs = [
      "accountId",
      "grantedAt",
      "secretName",
      "credentials",
      "authenticationType",
      "endpoint",
      "checksum",
      "storeBucketName",
    ] as const;
    super("BucketAccess", "resources/controller/bucket-access", outputs, name, args, opts);
  }
}

export class ControlledObjectBucketClaim extends ControlledResource {
  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/controller:ObjectBucketClaim";

  declare readonly bucketName: pulumi.Output<string>;
  declare readonly objectBucketName: pulumi.Output<string>;
  declare readonly credentials: pulumi.Output<Credentials>;
  declare readonly configMapData: pulumi.Output<Record<string, string>>;
  declare readonly checksum: pulumi.Output<string>;

  constructor(name: string, args: ControlledArgs, opts: pulumi.CustomResourceOptions) {
    const outputs = ["bucketName", "objectBucketName", "credentials", "configMapData", "checksum"] as const;
    super("ObjectBucketClaim", "resources/controller/object-bucket-claim", outputs, name, args, opts);
  }
}
