import type { KubernetesClient } from "../../kubernetes/client";
import { attemptAll, RejectedError } from "../../kubernetes/kubernetes-error";
import { changeMetadata, changeStatus } from "../../kubernetes/metadata";
import {
  describe,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
  hasAnnotation,
} from "../../kubernetes/object";
import type { FailedCall } from "../../lifecycle/model";
import { deleteSentAnnotation } from "../../lifecycle/pending-operation";
import { lastErrorAnnotation, objectBucketClaimKind, objectBucketKind } from "./kinds";
import { belongsToClaim, readClaim, readObjectBucket, type Phase } from "./records";

/**
 * How phases are written: `Bound` like released operators (`rook`), or `bound` like Rook's design document
 * (`seed`).
 */
export type Dialect = "rook" | "seed";

export function phaseIn(dialect: Dialect, phase: Phase): string {
  return dialect === "seed" ? phase.toLowerCase() : phase;
}

export type UidReference = ObjectReference & { readonly uid: string };

/**
 * Sets the phase of the object with this UID.
 *
 * `dialect` defaults to that of the current phase. `known` is a copy that this operation has just read or written.
 *
 * @internal
 */
export async function writePhase(
  client: KubernetesClient,
  kind: KubernetesKind,
  { namespace, name, uid }: UidReference,
  phase: Phase,
  { dialect, known }: { dialect?: Dialect; known?: KubernetesObject | undefined } = {},
): Promise<void> {
  await changeStatus(
    client,
    kind,
    { namespace, name },
    (object) => {
      if (object.metadata.uid !== uid) return undefined;
      const { phaseText } = readClaim(object);
      const isLower = phaseText !== "" && phaseText === phaseText.toLowerCase();
      const wanted = phaseIn(dialect ?? (isLower ? "seed" : "rook"), phase);
      return phaseText === wanted ? undefined : { phase: wanted };
    },
    known,
  );
}

const maxErrorLength = 1024;

/** @param reason An error message with secrets masked, or `null` to clear it. @internal */
export async function writeLastError(
  client: KubernetesClient,
  claim: UidReference,
  reason: string | null,
): Promise<void> {
  const wanted = reason?.slice(0, maxErrorLength) ?? undefined;
  await changeMetadata(client, objectBucketClaimKind, claim, ({ metadata }) =>
    metadata.uid !== claim.uid || metadata.annotations?.[lastErrorAnnotation] === wanted
      ? undefined
      : { annotations: { [lastErrorAnnotation]: wanted ?? null } },
  );
}

/** Records a failed create or grant on the claim. @internal */
export function writeFailure(client: KubernetesClient, claim: UidReference, call: FailedCall): Promise<void> {
  return attemptAll([
    () => writeLastError(client, claim, call.reason),
    () => writePhase(client, objectBucketClaimKind, claim, call.isFinal ? "Failed" : "Pending"),
  ]);
}

export function requireNoPendingDelete(claim: KubernetesObject): void {
  if (!hasAnnotation(claim, deleteSentAnnotation)) return;
  throw new RejectedError(
    "DeletionIncomplete",
    `An earlier destroy may have deleted the bucket or credentials of ${describe(objectBucketClaimKind, claim.metadata)}. ` +
      "Finish it with `pulumi destroy --target <URN> --target-dependents`, then run `pulumi up` to recreate the claim.",
  );
}

/** OBC-096: sets the ObjectBucket and the claim to `Released`. Skips missing and foreign objects. @internal */
export async function writeReleased(
  client: KubernetesClient,
  claim: UidReference,
  objectBucketName: string,
): Promise<void> {
  const found = await client.get(objectBucketKind, { name: objectBucketName });
  if (found !== undefined) {
    const record = readObjectBucket(found);
    if (belongsToClaim(record, claim.uid)) {
      await writePhase(client, objectBucketKind, { name: objectBucketName, uid: record.uid }, "Released", {
        known: found,
      });
    }
  }
  await writePhase(client, objectBucketClaimKind, claim, "Released");
}
