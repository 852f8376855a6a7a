import * as pulumi from "@pulumi/pulumi";
import { BucketAccessClass, BucketClass } from "pulumi-cosi/objectstorage";
import {
  accessModes,
  className,
  environments,
  sizes,
  type Access,
  type Environment,
  type Size,
} from "./policy";

export interface StoragePlatformArgs {
  readonly environment: Environment;
  /** The driver that the cluster's COSI controller uses. */
  readonly driverName: pulumi.Input<string>;
}

/** The classes that `AcmeAppBucket` uses without a driver. The platform team creates one for each cluster. */
export class StoragePlatform extends pulumi.ComponentResource {
  constructor(name: string, args: StoragePlatformArgs, opts?: pulumi.ComponentResourceOptions) {
    super("acme:storage:StoragePlatform", name, {}, opts);
    const { deletionPolicy } = environments[args.environment];
    const common = { mode: "controller", driverName: args.driverName } as const;

    for (const size of Object.keys(sizes) as Size[]) {
      new BucketClass(
        `${name}-${size}`,
        { ...common, name: className(size), deletionPolicy, parameters: { maxSize: sizes[size] } },
        { parent: this },
      );
    }
    for (const access of Object.keys(accessModes) as Access[]) {
      const parameters = { accessMode: accessModes[access] };
      new BucketAccessClass(
        `${name}-${access}`,
        { ...common, name: className(access), authenticationType: "Key", parameters },
        { parent: this },
      );
    }
    this.registerOutputs();
  }
}
