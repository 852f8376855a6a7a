// The rotation that replaces an access from before the move. The access's claim has a new UID, but the same bucket.
import { describe } from "../../../kubernetes/object";
import { bucketAccessKind } from "../../../models/objectstorage-v1alpha2/kinds";
import type { DeleteStep } from "../../../run/steps";
import { CosiError } from "../../../util/errors";
import { isAppAccessUrn, isAppBucketUrn } from "../../../util/type-token";
import type { ControlledInputs, ControlledOutputs } from "../state";

/** True if the program's claim is the one that the access had before the move. */
export function followsMove(olds: ControlledOutputs, news: ControlledInputs): boolean {
  return olds.__movedTo !== undefined && news.claimUid === olds.__movedTo;
}

/** Any other access keeps its key. Its workloads read the controller's Secret, which has other entries in v1alpha2. */
export function rotatesAfterMove(olds: ControlledOutputs, news: ControlledInputs): boolean {
  const { resource, workloadSecretName, adopt = false } = news;
  const hasOwnSecret =
    workloadSecretName !== undefined || isAppBucketUrn(resource) || isAppAccessUrn(resource);
  return followsMove(olds, news) && hasOwnSecret && !olds.adopted && !adopt;
}

/** The component removes the option `deleteBeforeReplace` for this rotation, but a transform can set it again. */
export function requireNewKeyFirst(
  { __movedTo: movedTo, namespace, objectName: name }: ControlledOutputs,
  { removal, planned }: Pick<DeleteStep, "removal" | "planned">,
): void {
  if (movedTo === undefined || removal !== "deleteFirst" || planned !== "createFirst") return;
  throw new CosiError(
    "UnsupportedOption",
    `${describe(bucketAccessKind, { namespace, name })} has its key from before the move, and the option ` +
      "deleteBeforeReplace would revoke that key before a new one exists. Remove any transform that sets the option, " +
      "give the access `rotation: {}`, and run `pulumi up`.",
  );
}
