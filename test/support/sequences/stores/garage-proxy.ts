import type { AdminAccess } from "../../../../tools/local/store-access";
import { garageCall } from "../../../../tools/local/stores/garage";
import { forwardTo, StoreProxy } from "./store-proxy";

/** The writes of Garage's `DeleteBucket` that come before the removal of the bucket, in their order. */
export const deleteStages = ["rights", "aliases"] as const;
export type DeleteStage = (typeof deleteStages)[number];

export interface GarageBucketInfo {
  readonly id: string;
  readonly globalAliases: readonly string[];
  readonly keys: readonly { accessKeyId: string; name: string; bucketLocalAliases: string[] }[];
}

/** A proxy for Garage's admin API, which can make a `DeleteBucket` fail halfway. It does not keep the process alive. */
export class GarageProxy {
  endpoint = "";
  /** If set, the first delete of each bucket fails after this stage. */
  stopsDeletesAfter: DeleteStage | undefined;
  failure = { status: 503, code: "ServiceUnavailable" };
  /** The IDs of the buckets whose delete has failed. */
  readonly interrupted = new Set<string>();

  static async start(admin: AdminAccess): Promise<GarageProxy> {
    const proxy = new GarageProxy();
    const forward = forwardTo(admin.endpoint);
    const { endpoint } = await StoreProxy.start(async (request) => {
      const [, id] = /^\/v2\/DeleteBucket\?id=(\w+)/.exec(request.url) ?? [];
      const stage = proxy.stopsDeletesAfter;
      if (id === undefined || stage === undefined || proxy.interrupted.has(id)) return forward(request);
      proxy.interrupted.add(id);
      await deleteUpTo(admin, id, stage);
      return { status: proxy.failure.status, headers: {}, body: JSON.stringify(proxy.failure) };
    }, true);
    proxy.endpoint = endpoint;
    return proxy;
  }
}

async function deleteUpTo(admin: AdminAccess, bucketId: string, stage: DeleteStage): Promise<void> {
  const { keys, globalAliases } = await garageCall<GarageBucketInfo>(admin, `GetBucketInfo?id=${bucketId}`);
  const permissions = { read: true, write: true, owner: true };
  for (const { accessKeyId } of keys)
    await garageCall(admin, "DenyBucketKey", { bucketId, accessKeyId, permissions });
  if (stage === "rights") return;
  // Garage rejects the removal of a bucket's last alias, unless that goes with its key.
  const last = await garageCall<{ accessKeyId: string }>(admin, "CreateKey", { name: "last alias" });
  await garageCall(admin, "AddBucketAlias", { bucketId, accessKeyId: last.accessKeyId, localAlias: "last" });
  for (const { accessKeyId, bucketLocalAliases } of keys) {
    for (const localAlias of bucketLocalAliases)
      await garageCall(admin, "RemoveBucketAlias", { bucketId, accessKeyId, localAlias });
  }
  for (const globalAlias of globalAliases)
    await garageCall(admin, "RemoveBucketAlias", { bucketId, globalAlias });
  await garageCall(admin, `DeleteKey?id=${last.accessKeyId}`);
}
