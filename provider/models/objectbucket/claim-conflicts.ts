import type { KubernetesClient } from "../../kubernetes/client";
import { runningDeployments } from "../../kubernetes/controller-conflict";
import { deleteAdvice, takenNameAdvice } from "../../kubernetes/delete-advice";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { labelValue } from "../../kubernetes/names";
import {
  configMapKind,
  deploymentKind,
  describe,
  pathOf,
  secretKind,
  type KubernetesObject,
  type ObjectReference,
} from "../../kubernetes/object";
import { usageOfBound } from "../../kubernetes/object-users";
import { isOwnedByUid, isWrittenBy } from "../../kubernetes/ownership";
import { createSentAnnotation } from "../../lifecycle/pending-operation";
import type { RunContext } from "../../run/context";
import type { Message } from "../../util/errors";
import type { ClaimInputs, ClaimOutputs, ClaimId } from "./claim-state";
import { operatorOf } from "./class-parameters";
import { claimBucketFields, objectBucketFields } from "./crds";
import { objectBucketClaimKind, objectBucketKind, storageClassKind } from "./kinds";
import { provisionerLabel } from "./names";
import { belongsToClaim, driverStateKey, readClaim, readObjectBucket } from "./records";

/**
 * OBC-044, OBC-055, OBC-074, OBC-116: verifies that the names a claim needs are free or already its own.
 *
 * @param uid The claim's UID, or `""` if it does not exist yet.
 * @param bucket The name of the new bucket, if another claim could have it.
 */
export async function requireNamesAvailable(
  client: KubernetesClient,
  inputs: ClaimOutputs,
  uid: string,
  bucket: string | undefined,
): Promise<void> {
  const claim = describe(objectBucketClaimKind, inputs);
  await requireObjectBucket(client, inputs, uid, claim);
  // A recreated claim has its bucket. Its Secret and ConfigMap may name the former UID; their resources validate them.
  if (typeof inputs.currentUid === "string") return;
  for (const [kind, name, argument] of [
    [secretKind, inputs.secretName, "secretName"],
    [configMapKind, inputs.configMapName, "configMapName"],
  ] as const) {
    const found = await client.get(kind, { namespace: inputs.namespace, name });
    if (found === undefined || (uid !== "" && isOwnedByUid(found, uid))) continue;
    const claimant = { ...objectBucketClaimKind, name: inputs.name };
    throw new RejectedError("ForeignObject", [
      `${describe(kind, found.metadata)} exists and does not belong to ${claim}.`,
      await takenNameAdvice(client, kind, found, claimant, `Choose another ${argument}`),
    ]);
  }
  if (bucket !== undefined) await requireFreeBucket(client, inputs, uid, bucket);
}

async function requireObjectBucket(
  client: KubernetesClient,
  inputs: ClaimInputs,
  uid: string,
  claim: string,
): Promise<void> {
  const { objectBucketName: name } = inputs;
  const found = await client.get(objectBucketKind, { name });
  if (found === undefined) return;
  const record = readObjectBucket(found);
  if (belongsToClaim(record, uid) || (uid !== "" && isWrittenBy(found, inputs))) return;
  const { claimRef } = record;
  const ownership =
    claimRef === undefined
      ? "has no claimRef"
      : `belongs to ${describe(objectBucketClaimKind, claimRef)} (UID ${claimRef.uid})`;
  throw new RejectedError("ForeignObject", [
    `${describe(objectBucketKind, { name })} exists and ${ownership}, so ${claim} cannot use it.`,
    await objectBucketAdvice(client, found, inputs),
  ]);
}

/** What to do about an ObjectBucket whose name a claim needs. */
export async function objectBucketAdvice(
  client: KubernetesClient,
  objectBucket: KubernetesObject,
  claimant: ObjectReference,
): Promise<Message> {
  const { claimRef } = readObjectBucket(objectBucket);
  const isBound = (claim: KubernetesObject) => {
    const path = pathOf(claim.metadata);
    const namesIt = readClaim(claim).objectBucketName === objectBucket.metadata.name;
    return path !== pathOf(claimant) && (namesIt || (claimRef !== undefined && path === pathOf(claimRef)));
  };
  const usage = await usageOfBound(client, objectBucketClaimKind, isBound);
  return deleteAdvice(
    objectBucketKind,
    objectBucket,
    usage,
    'Set objectBucketNaming to "hashed" or rename the claim',
  );
}

/** OBC-116: drivers are idempotent, so two claims with one name would share a bucket. */
export async function requireFreeBucket(
  client: KubernetesClient,
  { driverName, storageClassName, provisioner }: ClaimInputs,
  uid: string,
  bucket: string,
): Promise<void> {
  for (const object of await client.listByField(objectBucketKind, objectBucketFields, bucket)) {
    const record = readObjectBucket(object);
    if (record.endpoint.bucketName !== bucket || belongsToClaim(record, uid)) continue;
    const driver = record.additionalState[driverStateKey];
    if (driver === undefined ? record.storageClassName !== storageClassName : driver !== driverName) continue;
    const { claimRef } = record;
    const ownership = claimRef === undefined ? "" : ` of ${describe(objectBucketClaimKind, claimRef)}`;
    throw new RejectedError(
      "BucketInUse",
      `Bucket ${bucket} belongs to ${describe(objectBucketKind, object.metadata)}${ownership}. Choose another ` +
        "bucketName. To give this claim's key access to that bucket too, list the other claim in additionalBucketClaims.",
    );
  }
  const label = labelValue(provisioner);
  for (const object of await client.listByField(objectBucketClaimKind, claimBucketFields, bucket)) {
    const { metadata } = object;
    const isRequested = metadata.annotations?.[createSentAnnotation] !== undefined;
    if (!isRequested || metadata.uid === uid || metadata.labels?.[provisionerLabel] !== label) continue;
    throw new RejectedError(
      "BucketInUse",
      `Bucket ${bucket} was already requested by ${describe(objectBucketClaimKind, metadata)}. Choose another ` +
        "bucketName.",
    );
  }
}

/** The name of a new bucket, unless the claim's UID makes it unique. */
export function contestedBucket({ isExisting, bucket, uid }: ClaimId): string | undefined {
  // Until the claim has a UID, a generated name ends with the separator, which no valid name does.
  const isGenerated = uid === "" ? bucket.endsWith("-") : bucket.includes(uid);
  return isExisting || isGenerated ? undefined : bucket;
}

/**
 * Stops before a claim is created or adopted that a running Rook or NooBaa operator would also serve. The operators
 * select claims by the provisioner of their StorageClass, so claims of other provisioners need no check.
 *
 * @throws RejectedError
 */
export async function requireNoOperator(
  ctx: RunContext,
  client: KubernetesClient,
  claim: ClaimInputs,
  provisioner: string,
): Promise<void> {
  const known = operatorOf(provisioner);
  if (known === undefined) return;
  const { operator, deployment, baseProvisioner } = known;
  const advice = claim.adopt
    ? "Scale the operator to 0 before adopting its claims, and delete the StorageClass before starting it again."
    : 'Set mode: "controller" to let the operator provision the claim (docs/controller-mode.md), use a ' +
      "StorageClass with the driver's default provisioner, or stop the operator.";
  for (const { metadata } of await runningDeployments(ctx.log, client, deployment)) {
    const running = `the ${operator} operator is running (${describe(deploymentKind, metadata)})`;
    if ([baseProvisioner, `${metadata.namespace ?? ""}.${baseProvisioner}`].includes(provisioner)) {
      throw new RejectedError(
        "ControllerConflict",
        `Cannot ${claim.adopt ? "adopt" : "create"} ${objectBucketClaimKind.kind} ${pathOf(claim)}: ${running} ` +
          `and serves the provisioner ${provisioner} of StorageClass ${claim.storageClassName}. It would act on ` +
          `the same claim and could delete its bucket. ${advice}`,
      );
    }
    // The prefix can also be a setting of the operator, or the namespace of a cluster that it manages.
    ctx.log.warn(
      storageClassKind.kind,
      claim.storageClassName,
      `${running}. If it serves the provisioner ${provisioner}, it will act on this program's claims. ${advice}`,
    );
  }
}
