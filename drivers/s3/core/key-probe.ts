import { setTimeout as sleep } from "node:timers/promises";
import { ListBucketsCommand, ListObjectsV2Command, type S3Client } from "@aws-sdk/client-s3";
import type { Inspection, Unchecked } from "../../common/account-service";
import type { AccessKey, Permission } from "./backend";
import type { Store } from "./store";
import { isKeyRejectedByGarage, kindOf, reasonOf } from "./store-error";

const REJECTED = ["InvalidAccessKeyId", "SignatureDoesNotMatch"];

/** A new key may be rejected for some seconds. SeaweedFS also misses one while it reloads its users. */
const PAUSES_MS = { usual: [500], eventuallyConsistent: [1000, 2000, 4000, 4000] };

/**
 * Tries a key with one request that lists at most one object.
 *
 * @param isListed - the admin API lists the key. If S3 does not know its ID, the key or its user is then disabled, which
 * SeaweedFS reports in no other way.
 */
export async function probeKey(
  store: Store,
  key: AccessKey,
  permission: Permission,
  isEventuallyConsistent: boolean,
  isListed = false,
): Promise<Inspection["key"]> {
  const error = await lastFailure(store, key, permission, isEventuallyConsistent);
  const result = resultOf(error, permission);
  if (result !== "rejected") return result;
  // A proxy that rewrites requests breaks every signature. A read-only administrator may not list objects.
  const own = await failureOf(
    listOne(store.s3, permission).catch(() => store.s3.send(new ListBucketsCommand({ MaxBuckets: 1 }))),
  );
  if (own === undefined)
    return isListed && (error as Error).name === "InvalidAccessKeyId" ? "disabled" : "dead";
  return { reason: `the store rejects the administrator too: ${reasonOf(own)}`, isPermanent: false };
}

/** Like {@link probeKey}, but does not find out whether a rejection is due to the key or to the way to the store. */
export async function tryKey(
  store: Store,
  key: AccessKey,
  permission: Permission,
): Promise<"works" | "rejected" | Unchecked> {
  return resultOf(await lastFailure(store, key, permission, false), permission);
}

/** Repeats the request while the store rejects the key. Returns undefined if it succeeds. */
async function lastFailure(
  store: Store,
  key: AccessKey,
  permission: Permission,
  isEventuallyConsistent: boolean,
): Promise<unknown> {
  const client = store.withKey({ accessKeyId: key.id, secretAccessKey: key.secret });
  let error = await failureOf(listOne(client, permission));
  for (const pause of PAUSES_MS[isEventuallyConsistent ? "eventuallyConsistent" : "usual"]) {
    if (isRejection(error)) error = await sleep(pause).then(() => failureOf(listOne(client, permission)));
  }
  return error;
}

function resultOf(error: unknown, permission: Permission): "works" | "rejected" | Unchecked {
  // A store authenticates a request before it looks for the bucket or at the policy.
  if (error === undefined || kindOf(error) === "not-found") return "works";
  // A 403 without the store's error code may come from a proxy, and says nothing about a write-only key.
  if (kindOf(error) === "permission-denied")
    return permission.mode === "wo" && error instanceof Error && error.name === "AccessDenied"
      ? "works"
      : { reason: "the store denies it a listing of the bucket", isPermanent: true };
  return isRejection(error) ? "rejected" : { reason: reasonOf(error), isPermanent: false };
}

function listOne(s3: S3Client, { bucket, prefix }: Permission): Promise<unknown> {
  return s3.send(new ListObjectsV2Command({ Bucket: bucket, Prefix: prefix || undefined, MaxKeys: 1 }));
}

function isRejection(error: unknown): boolean {
  return isKeyRejectedByGarage(error) || (error instanceof Error && REJECTED.includes(error.name));
}

/**
 * True if the store accepts the secret of a key, whatever the key may do. A denial proves that only if a wrong secret
 * gets another response, because a proxy may deny every request.
 */
export async function authenticates(
  store: Store,
  { id, secret }: AccessKey,
  bucket: string,
): Promise<boolean> {
  const isRejected = async (secretAccessKey: string) => {
    const client = store.withKey({ accessKeyId: id, secretAccessKey });
    const error = await failureOf(client.send(new ListObjectsV2Command({ Bucket: bucket, MaxKeys: 1 })));
    if (error === undefined || ["not-found", "permission-denied"].includes(kindOf(error))) return false;
    if (kindOf(error) === "unauthenticated") return true;
    throw error as Error;
  };
  return secret !== "" && !(await isRejected(secret)) && (await isRejected("not-the-secret"));
}

function failureOf(request: Promise<unknown>): Promise<unknown> {
  return request.then(
    () => undefined,
    (error: unknown) => error,
  );
}
