import type { KubernetesClient } from "../../kubernetes/client";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { changeMetadata, requireNotTerminating } from "../../kubernetes/metadata";
import {
  describe,
  pathOf,
  type KubernetesObject,
  type ObjectIdentity,
  identityString,
} from "../../kubernetes/object";
import type { RunContext } from "../../run/context";
import { isRecord, readRecord } from "../../util/values";
import type { ClaimedApi } from "./claimed-api";

/** Reserves a static Bucket whose `spec` names no claim. The value is `<namespace>/<name>/<uid>`. */
const boundClaimAnnotation = "pulumi-cosi/bound-claim";

/** OS1-058, OS1-068, DEP-095: reads a static Bucket and verifies that the claim can bind it. */
export async function requireBindable(
  ctx: RunContext,
  client: KubernetesClient,
  api: ClaimedApi,
  bucketName: string,
  claim: ObjectIdentity,
): Promise<KubernetesObject> {
  const { kinds, fields, terms } = api;
  const found = await client.get(kinds.bucket, { name: bucketName });
  if (found === undefined) {
    throw new RejectedError(
      "ObjectMissing",
      `${describe(kinds.bucket, { name: bucketName })} does not exist. Create it, or correct ` +
        `${fields.existing} of ${describe(kinds.claim, claim)}.`,
    );
  }
  requireNotTerminating(kinds.bucket, { name: bucketName }, found);
  const other = otherClaim(api, found, claim);
  if (other !== undefined) {
    throw new RejectedError(
      "BucketInUse",
      `${describe(kinds.claim, claim)} cannot bind ${describe(kinds.bucket, { name: bucketName })}, which is ` +
        `reserved for ${kinds.claim.kind} ${other}. Use that ${terms.claim} or another ${kinds.bucket.kind}.`,
    );
  }
  if (isRecord(found["spec"]) && found["spec"]["deletionPolicy"] === "Delete") {
    ctx.log.warn(
      kinds.bucket.kind,
      bucketName,
      `has deletionPolicy "Delete", but it existed before the ${terms.claim}. It is treated as "Retain" and ` +
        "never deleted.",
    );
  }
  return found;
}

/** Reserves the Bucket for the claim. Throws if another claim did so first. */
export async function reserveBucket(
  client: KubernetesClient,
  api: ClaimedApi,
  bucketName: string,
  claim: ObjectIdentity,
): Promise<void> {
  const { kinds } = api;
  await changeMetadata(client, kinds.bucket, { name: bucketName }, (found) => {
    const other = otherClaim(api, found, claim);
    if (other !== undefined) {
      throw new RejectedError(
        "BucketInUse",
        `${describe(kinds.bucket, { name: bucketName })} was just bound by ${kinds.claim.kind} ${other}. Use ` +
          `another ${kinds.bucket.kind}.`,
      );
    }
    const named = namedClaim(api, found).name !== undefined;
    const reserved = found.metadata.annotations?.[boundClaimAnnotation] === identityString(claim);
    return named || reserved ? undefined : { annotations: { [boundClaimAnnotation]: identityString(claim) } };
  });
}

/** Frees a Bucket for another claim. */
export async function clearReservation(
  client: KubernetesClient,
  api: ClaimedApi,
  bucketName: string,
  claim: ObjectIdentity,
): Promise<void> {
  await changeMetadata(client, api.kinds.bucket, { name: bucketName }, (found) =>
    found.metadata.annotations?.[boundClaimAnnotation] === identityString(claim)
      ? { annotations: { [boundClaimAnnotation]: null } }
      : undefined,
  );
}

/** Names the claim that the Bucket is reserved for, unless it is this one. */
function otherClaim(api: ClaimedApi, bucket: KubernetesObject, claim: ObjectIdentity): string | undefined {
  const { namespace, name, uid } = namedClaim(api, bucket);
  if (name !== undefined) {
    const same =
      name === claim.name && namespace === claim.namespace && (uid === undefined || uid === claim.uid);
    return same ? undefined : `${pathOf({ namespace, name })}${uid === undefined ? "" : ` (UID ${uid})`}`;
  }
  const reservation = bucket.metadata.annotations?.[boundClaimAnnotation];
  return reservation === undefined || reservation === identityString(claim) ? undefined : reservation;
}

function namedClaim(
  { fields }: ClaimedApi,
  bucket: KubernetesObject,
): { namespace?: string; name?: string; uid?: string } {
  const spec = readRecord(bucket["spec"]);
  const claim = spec[fields.claim];
  const reference = readRecord(claim);
  const text = (field: string) => {
    const value = reference[field];
    return typeof value === "string" && value !== "" ? { [field]: value } : {};
  };
  return { ...text("namespace"), ...text("name"), ...text("uid") };
}
