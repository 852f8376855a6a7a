import type { AdminAccess } from "../../../tools/local/store-access";
import { garageCall } from "../../../tools/local/stores/garage";
import { Lifecycle, type Properties } from "../lifecycle";
import { bucketAccessProvider, bucketProvider } from "../providers";
import type { GarageBucketInfo } from "../sequences/stores/garage-proxy";
import { driverReference } from "../settings";

export const buckets = new Lifecycle(bucketProvider);
export const accesses = new Lifecycle(bucketAccessProvider);

/** @param seed - identifies the stack. */
export function garageDriver(endpoint: string, seed = "ours", retryBudgetSeconds = 30) {
  const driverName = "s3.pulumi-cosi.dev";
  return driverReference(endpoint, { driverName, seed, callTimeoutSeconds: 60, retryBudgetSeconds });
}

/** A resource as `pulumi stack export` has it. */
export function exported(type: string, outputs: Properties) {
  const id = String(outputs["name"]);
  const name = String(outputs["logicalName"]);
  return { urn: `urn:pulumi:prod::shop::pulumi-nodejs:dynamic/cosi:${type}::${name}`, id, outputs };
}

/** What an administrator does in Garage. */
export class GarageAdmin {
  constructor(private readonly admin: AdminAccess) {}

  call<T>(operation: string, body?: object): Promise<T> {
    return garageCall<T>(this.admin, operation, body);
  }

  bucket(alias: string): Promise<GarageBucketInfo> {
    return this.call(`GetBucketInfo?globalAlias=${alias}`);
  }

  async addAlias(bucketId: string, globalAlias: string): Promise<void> {
    await this.call("AddBucketAlias", { bucketId, globalAlias });
  }

  async removeAlias(bucketId: string, globalAlias: string): Promise<void> {
    await this.call("RemoveBucketAlias", { bucketId, globalAlias });
  }

  async bucketIds(): Promise<string[]> {
    return (await this.call<{ id: string }[]>("ListBuckets")).map(({ id }) => id).sort();
  }

  /** The first word of each key's name. */
  async keyLabels(): Promise<string[]> {
    return (await this.call<{ name: string }[]>("ListKeys"))
      .map(({ name }) => name.replace(/ .*/, ""))
      .sort();
  }

  /** Every bucket and key. */
  async contents() {
    return { buckets: await this.bucketIds(), keys: await this.keyLabels() };
  }
}
