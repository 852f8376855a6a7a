import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, pathOf, type KubernetesObject, type ObjectReference } from "../../kubernetes/object";
import type { RunContext } from "../../run/context";
import { CosiError, revert } from "../../util/errors";
import type { ClaimInputs } from "./claim-state";
import { objectBucketClaimKind } from "./kinds";

const stateDelete = "`pulumi state delete <component URN> --target-dependents`";

type Adoption = Pick<ClaimInputs, "namespace" | "name" | "adopt">;

export function rejectAdoptChange(olds: Adoption, news: Pick<ClaimInputs, "adopt">): void {
  if (olds.adopt === news.adopt) return;
  const what = describe(objectBucketClaimKind, olds);
  throw new CosiError(
    "ClaimImmutable",
    olds.adopt
      ? `${what} was adopted, so adopt must remain true. To create a claim, declare another one. To stop ` +
          `managing this one, run ${stateDelete} and remove it from the program.`
      : `${what} was created by this stack and cannot be adopted. Remove adopt.`,
  );
}

/** @param causes The inputs that require a replacement. */
export function rejectAdoptedReplacement(claim: ObjectReference, causes: readonly string[]): void {
  if (causes.length === 0) return;
  throw new RejectedError("ClaimImmutable", [
    `Adopted ${describe(objectBucketClaimKind, claim)} cannot be replaced (${causes.join(", ")}): that would ` +
      "delete its objects and leave nothing to adopt.",
    revert("Revert the change or omit --replace."),
    `To stop managing it, run ${stateDelete} and remove it from the program.`,
  ]);
}

export function rejectLostAdoption(claim: ObjectReference): void {
  throw new RejectedError(
    "AdoptionFailed",
    `Adopted ${describe(objectBucketClaimKind, claim)} no longer exists and cannot be recreated. Remove it ` +
      `from the program. To adopt a new claim with the same name, run ${stateDelete}, then \`pulumi up\`.`,
  );
}

/**
 * After a rename without an alias, deleting the old component would delete the objects that the new one adopted.
 *
 * @param resource The component being deleted.
 * @param newOwner The component that declares the claim in this run.
 */
export function rejectAdoptedRename(
  claim: ObjectReference,
  resource: string,
  newOwner: string | undefined,
): void {
  if (newOwner === undefined || newOwner === resource) return;
  throw new RejectedError(
    "OwnershipUnclear",
    `${describe(objectBucketClaimKind, claim)} was adopted as ${JSON.stringify(resource)} but is now ` +
      `declared as ${JSON.stringify(newOwner)}. Deleting the old resource would delete objects that the new ` +
      `one uses. Run ${stateDelete} for the old one, then \`pulumi up\`. Use an alias to rename a claim.`,
  );
}

type Metadata = Pick<ClaimInputs, "namespace" | "name" | "labels" | "annotations">;

/** @param live The claim's metadata, if it has been read. */
export function warnUnwrittenMetadata(
  ctx: RunContext,
  claim: Metadata,
  live?: KubernetesObject["metadata"],
): void {
  const { labels, annotations } = claim;
  const others = [
    ...changedKeys(labels, live?.labels).map((key) => `label ${key}`),
    ...changedKeys(annotations, live?.annotations).map((key) => `annotation ${key}`),
  ];
  if (live !== undefined && others.length === 0) return;
  const what = live === undefined ? "labels and annotations" : others.join(", ");
  ctx.log.warn(
    objectBucketClaimKind.kind,
    pathOf(claim),
    `not written: ${what}. Adopted objects are not modified, so set them with kubectl.`,
  );
}

function changedKeys(
  given: Readonly<Record<string, string>> | null | undefined,
  live: Readonly<Record<string, string>> | undefined,
): string[] {
  return Object.entries(given ?? {})
    .filter(([key, value]) => live?.[key] !== value)
    .map(([key]) => key)
    .sort();
}
