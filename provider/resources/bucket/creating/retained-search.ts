// Asks a store which data removed resources have left there. A run lists each store once, and reads each record once.
import { status } from "@grpc/grpc-js";
import type { ReleasedBucket } from "../../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { bundledDriverName } from "../../../contracts/driver-name";
import { extensionClient } from "../../../contracts/extension/client";
import { contractTerms } from "../../../contracts/registry";
import { hasTrait } from "../../../contracts/traits";
import { hasCode } from "../../../driver/call/outcome";
import type { RunContext } from "../../../run/context";
import { errorDetail, withCode } from "../../../util/errors";
import { isBundledPostgresDriver } from "../../deployment/identity";
import { servesExtension } from "../../driver/capabilities";
import { connect } from "../../driver/driver-reference";
import { dataNoun } from "../checking/store-name";
import type { CheckedInputs } from "../state";
import { targetOf } from "../target";

/** Keeps each call within its deadline, however many buckets the store has. */
const idsPerCall = 200;

export interface StoreContents {
  /** The IDs of all its buckets or databases, as far as it lists them. */
  readonly ids: ReadonlySet<string>;
  readonly released: readonly ReleasedBucket[];
}

/** The search of each store. A connection belongs to one run. */
const searches = new WeakMap<object, Promise<StoreContents>>();

/** True for a bundled driver. Only the reply to an identity call shows a database driver that has another name. */
export async function keepsRecords(ctx: RunContext, { driver }: CheckedInputs): Promise<boolean> {
  if (servesExtension(ctx, driver) || isBundledPostgresDriver(driver)) return true;
  // The drivers of cosi-2020-07 have no such call, and a namespace before their name.
  if (contractTerms(driver).object === "bucket") return driver.driverName.endsWith(`/${bundledDriverName}`);
  return (await connect(ctx, driver).identity())?.capabilities !== undefined;
}

/** Warns if the store denies or lacks the listing. @throws CosiError after any other failure. */
export function searchStore(ctx: RunContext, bucket: CheckedInputs): Promise<StoreContents> {
  const connection = connect(ctx, bucket.driver);
  return searches.getOrInsertComputed(connection, () => readStore(ctx, bucket));
}

async function readStore(ctx: RunContext, bucket: CheckedInputs): Promise<StoreContents> {
  const { driver } = bucket;
  const client = clientOf(ctx, bucket);
  const { bucketIds, incomplete } = await client.listBucketIds().catch((error: unknown) => {
    // A vendor's driver can serve the settings of the extension without keeping records.
    if (hasCode(error, status.UNIMPLEMENTED)) return { bucketIds: [], incomplete: "" };
    if (!hasCode(error, status.PERMISSION_DENIED) && !mayLackKeys(bucket)) throw error;
    return { bucketIds: [], incomplete: errorDetail(error) };
  });
  if (incomplete !== "") {
    const text =
      `The store does not list all its ${dataNoun(driver)}s, so a new resource may start empty although it has retained ` +
      `data. An entry in cosi:resumeData still returns to that data. The reason is: ${incomplete}`;
    ctx.log.warn("driver", driver.driverName, withCode("DataLeftBehind", text));
  }
  const released: ReleasedBucket[] = [];
  for (let at = 0; at < bucketIds.length; at += idsPerCall) {
    const { buckets } = await client.listReleasedBuckets({ bucketIds: bucketIds.slice(at, at + idsPerCall) });
    released.push(...buckets);
  }
  return { ids: new Set(bucketIds), released };
}

/** Reads only the record of the requested name. A failure is left to the create, which reads the same record. */
export async function searchOwnName(
  ctx: RunContext,
  bucket: CheckedInputs,
): Promise<readonly ReleasedBucket[]> {
  const reply = clientOf(ctx, bucket).listReleasedBuckets({ bucketIds: [bucket.name] });
  return reply.then(
    ({ buckets }) => buckets,
    () => [],
  );
}

/** Contents that cannot be read count as present. */
export function hasContents(ctx: RunContext, bucket: CheckedInputs, bucketId: string): Promise<boolean> {
  const reply = clientOf(ctx, bucket).inspectBucketContents({ bucketId });
  return reply.then(
    ({ hasContents: found }) => found,
    () => true,
  );
}

function clientOf(ctx: RunContext, bucket: CheckedInputs) {
  const limit = mayLackKeys(bucket) && { limitSeconds: 10 };
  return extensionClient(connect(ctx, bucket.driver), { ...targetOf(ctx, bucket, bucket.name), ...limit });
}

/** A class of cosi-2020-07 can bring the store's keys, so its driver may have none with which to list the store. */
function mayLackKeys({ driver, objects }: CheckedInputs): boolean {
  return hasTrait(driver, "takesStoreKeys") && objects !== undefined;
}
