// Asks the store whether a key, or anyone, may list and read a bucket. No request changes or downloads anything.
import { GetObjectCommand, ListObjectsV2Command, type S3Client } from "@aws-sdk/client-s3";
import { Readable } from "node:stream";
import type { TriedRights } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import type { BucketRight } from "../../../provider/contracts/extension/policy-rights";
import { readRecord } from "../../../provider/util/values";
import type { Permission } from "./backend";
import { NO_KEY, type Store } from "./store";
import { isKeyRejectedByGarage } from "./store-error";

/** Undefined unless the response is the store's own and shows the right. */
type Outcome = keyof TriedRights | undefined;

/** Enough to get past a few folder markers, which some stores serve by other rules than objects. */
const LISTED_OBJECTS = 5;

/** These policies of AWS cannot be read with the driver's rights, and often depend on the caller's network. */
const OUTSIDE_POLICY = /(service|resource) control policy|VPC endpoint policy|permissions boundary/;

export function grantedRights({
  mode,
  allowBucketListing,
  allowDelete,
  deletePrefixes,
}: Permission): BucketRight[] {
  const [reads, writes] = [mode !== "wo", mode !== "ro"];
  return [
    ...(reads || allowBucketListing ? (["list"] as const) : []),
    ...(reads ? (["read"] as const) : []),
    ...(writes ? (["write"] as const) : []),
    ...(writes && (allowDelete || deletePrefixes.length > 0) ? (["delete"] as const) : []),
  ];
}

/** Reading needs an object: for a missing one, the response of Ceph and Amazon S3 shows only the right to list. */
export async function tryRights(client: S3Client, permission: Permission): Promise<TriedRights> {
  const rights = grantedRights(permission);
  if (!rights.includes("list")) return triedRights({});
  const { outcome: list, object } = await tryListing(client, permission.bucket, permission.prefix);
  const isReadable = rights.includes("read") && object !== undefined;
  return triedRights({
    list,
    read: isReadable ? await tryReading(client, permission.bucket, object) : undefined,
  });
}

/**
 * Ceph takes a bucket's tenant from the caller. Without a key, a plain name therefore leads to a bucket outside all
 * tenants, so nothing is tried while the tenant is unknown.
 *
 * @param administrator - see `ReachSources.administrator`.
 */
export async function tryAnonymously(
  { s3, withKey }: Store,
  bucket: string,
  administrator = () => Promise.resolve(""),
): Promise<TriedRights> {
  const user = await administrator().catch(() => undefined);
  if (user === undefined) return triedRights({});
  const [, tenant] = /^([^$]+)\$/.exec(user) ?? [];
  const qualified = tenant === undefined ? bucket : `${tenant}:${bucket}`;
  const anonymous = withKey(NO_KEY);
  const { outcome: list, object: listed } = await tryListing(anonymous, qualified);
  const object = list === "denied" ? (await tryListing(s3, bucket)).object : listed;
  return triedRights({
    list,
    read: object === undefined ? undefined : await tryReading(anonymous, qualified, object),
  });
}

function triedRights(outcomes: Partial<Record<BucketRight, Outcome>>): TriedRights {
  const having = (outcome: Outcome) =>
    Object.entries(outcomes).flatMap(([right, own]) => (own === outcome ? right : []));
  return { allowed: having("allowed"), denied: having("denied") };
}

async function tryListing(
  client: S3Client,
  Bucket: string,
  prefix = "",
): Promise<{ outcome: Outcome; object?: string | undefined }> {
  const request = new ListObjectsV2Command({ Bucket, Prefix: prefix || undefined, MaxKeys: LISTED_OBJECTS });
  try {
    const { Name, Contents = [] } = await client.send(request);
    // A proxy's login page has status 200 too.
    if (Name === undefined) return { outcome: undefined };
    return { outcome: "allowed", object: Contents.find(({ Size = 0 }) => Size > 0)?.Key };
  } catch (error) {
    return { outcome: denialIn(error) };
  }
}

/**
 * The store checks the right before the condition and the range, and no object meets either. A HEAD request would not
 * do: its errors have no code, so they could be a proxy's.
 */
async function tryReading(
  client: S3Client,
  Bucket: string,
  Key: string,
  { hasCondition = true } = {},
): Promise<Outcome> {
  const Range = `bytes=${Number.MAX_SAFE_INTEGER}-`;
  try {
    const { Body } = await client.send(
      new GetObjectCommand({ Bucket, Key, Range, ...(hasCondition && { IfMatch: '"0"' }) }),
    );
    if (Body instanceof Readable) Body.destroy();
    return undefined;
  } catch (error) {
    if (error instanceof Error && ["PreconditionFailed", "InvalidRange"].includes(error.name))
      return "allowed";
    // Garage has an error code only for the range.
    const isBare = hasCondition && readRecord(readRecord(error)["$metadata"])["httpStatusCode"] === 412;
    return isBare ? tryReading(client, Bucket, Key, { hasCondition: false }) : denialIn(error);
  }
}

function denialIn(error: unknown): Outcome {
  if (!(error instanceof Error) || error.name !== "AccessDenied" || OUTSIDE_POLICY.test(error.message))
    return undefined;
  return isKeyRejectedByGarage(error) ? undefined : "denied";
}
