// A package whose releases rename and move their AppBucket, and change its class. The variable RELEASE selects one.
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

export interface Release {
  readonly bucketClassName: string;
  readonly keepsClass?: boolean;
  readonly isMoved?: boolean;
  readonly isRenamed?: boolean;
  readonly hasAlias?: boolean;
}

export interface ReleasedArgs {
  readonly namespace: string;
  /** Without it, the bucket comes from a class. */
  readonly storeEndpoint?: string;
}

export class Released extends pulumi.ComponentResource {
  readonly secretName: pulumi.Output<string>;

  constructor(name: string, args: ReleasedArgs, opts?: pulumi.ComponentResourceOptions) {
    super("storage:index:Released", name, args, opts);
    const release = JSON.parse(process.env["RELEASE"] ?? "") as Release;
    const { bucketClassName, keepsClass, isMoved, isRenamed, hasAlias } = release;
    const { namespace, storeEndpoint: endpoint } = args;
    const source =
      endpoint === undefined
        ? // Without `protectData`, the preview lets a missing alias and another class pass.
          { bucketClassName, bucketAccessClassName: "keys", protectData: false }
        : {
            driver: new cosi.Driver(
              name,
              { s3: { endpoint, credentialsFromEnv: "STORE" } },
              { parent: this },
            ),
          };
    const bucket = new cosi.AppBucket(
      isRenamed ? `${name}-data` : name,
      { namespace, secretName: name, ...source },
      {
        parent: isMoved
          ? new pulumi.ComponentResource("storage:index:Inner", name, {}, { parent: this })
          : this,
        aliases: hasAlias ? [{ name, parent: this }] : [],
        ignoreChanges: keepsClass ? ["bucketClassName"] : [],
      },
    );
    this.secretName = bucket.secretName;
    this.registerOutputs({ secretName: this.secretName });
  }
}
