// Finds the buckets that removed resources have left in the store.
import type {
  ListBucketIdsResponse,
  ReleasedBucket,
} from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { pLimit } from "../../../gen/libraries";
import type { Backend } from "./backend";
import { canBeBucket } from "./names";
import { isOfOtherRegion, isUnsupported, kindOf, reasonOf } from "./store-error";
import { resumableRecord, TAG } from "./tags";

const concurrentReads = 8;

/** The buckets whose records the driver can read. A store that denies or lacks the listing gives an incomplete list. */
export async function listBucketIds(backend: Backend): Promise<ListBucketIdsResponse> {
  const listed: ListBucketIdsResponse = { bucketIds: [], incomplete: "" };
  if (backend.unsupported.records !== undefined) return listed;
  try {
    for await (const { entries, incomplete } of backend.listing.buckets()) {
      for (const { name, isInOtherRegion = false } of entries)
        if (!isInOtherRegion) listed.bucketIds.push(name);
      listed.incomplete = incomplete ?? listed.incomplete;
    }
    return listed;
  } catch (error) {
    if (kindOf(error) !== "permission-denied" && !isUnsupported(error)) throw error;
    return { ...listed, incomplete: reasonOf(error) };
  }
}

/** Those of the given buckets that this driver has recorded as `Released`. */
export async function releasedAmong(
  backend: Backend,
  driver: string,
  ids: readonly string[],
): Promise<ReleasedBucket[]> {
  const reads = pLimit(concurrentReads);
  const released = async (bucketId: string): Promise<ReleasedBucket[]> => {
    if (backend.unsupported.records !== undefined) return [];
    const tags = await backend.buckets.recordOf(bucketId).catch((error: unknown) => {
      // The driver could not have created a bucket in another region, or one that its administrator may not read.
      if (kindOf(error) === "permission-denied" || isElsewhere(error)) return undefined;
      reads.clearQueue();
      throw error;
    });
    if (tags?.[TAG.driver] !== driver) return [];
    const { policy, origin = "", resource = "", owner = "" } = resumableRecord(tags);
    return policy === "Released" ? [{ bucketId, origin, resource, owner }] : [];
  };
  return (await reads.map(ids.filter(canBeBucket), released)).flat();
}

/** A store can list the buckets of all its regions. In a create, the further responses have other causes too. */
function isElsewhere(error: unknown): boolean {
  const isRedirected = error instanceof Error && error.name === "TemporaryRedirect";
  return isOfOtherRegion(error) || isRedirected || kindOf(error) === "out-of-range";
}
