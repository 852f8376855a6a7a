import * as pulumi from "@pulumi/pulumi";
import type { Driver } from "pulumi-cosi/core";
import { BucketAccessClass, BucketClass } from "pulumi-cosi/objectstorage";
import { accessModes, className, environments, sizes, type Environment, type Size } from "./policy";

export interface StoragePlatformArgs {
  readonly environment: Environment;
  readonly driver: Driver;
  /**
   * Prefix of the class names. Each platform of a cluster needs its own.
   *
   * @default "acme"
   */
  readonly classPrefix?: string;
}

/** Acme's classes. Create one per cluster. */
export class StoragePlatform extends pulumi.ComponentResource {
  readonly environment: Environment;
  readonly bucketClasses: Readonly<Record<Size, BucketClass>>;
  readonly accessClasses: Readonly<Record<keyof typeof accessModes, BucketAccessClass>>;

  constructor(name: string, args: StoragePlatformArgs, opts?: pulumi.ComponentResourceOptions) {
    super("acme:storage:StoragePlatform", name, {}, opts);
    const { driver, classPrefix } = args;
    const { deletionPolicy } = environments[args.environment];
    this.environment = args.environment;

    // Children inherit the caller's options through `parent`.
    const options = { parent: this };
    const bucketClass = (size: Size): BucketClass =>
      new BucketClass(
        `${name}-${size}`,
        { driver, name: className(size, classPrefix), deletionPolicy, parameters: sizes[size] },
        options,
      );
    const accessClass = (access: keyof typeof accessModes): BucketAccessClass =>
      new BucketAccessClass(
        `${name}-${access}`,
        {
          driver,
          name: className(access, classPrefix),
          authenticationType: "Key",
          parameters: { accessMode: accessModes[access] },
        },
        options,
      );
    this.bucketClasses = { small: bucketClass("small"), large: bucketClass("large") };
    this.accessClasses = {
      "read-write": accessClass("read-write"),
      "read-only": accessClass("read-only"),
    };
    this.registerOutputs({ environment: this.environment });
  }
}
