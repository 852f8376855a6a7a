import { describe, pathOf, type KubernetesKind, type KubernetesObject } from "../kubernetes/object";
import type { RunContext } from "../run/context";
import { withCode } from "../util/errors";
import type { DriftReport } from "./model";

/** Finishing an accidental deletion can delete data, unless the object is an access. */
function dataWarning({ kind }: KubernetesKind): string {
  return kind.includes("Access") ? "" : " That also deletes the data if the policy is Delete.";
}

/** How to undo an accidental deletion of an object that the stack can recreate. */
export const recoveryAdvice =
  "To keep it, remove its finalizer with `kubectl edit`, then run `pulumi up --refresh` (docs/recovery.md).";

/** The refresh warning for a terminating object. An adopted object cannot be recreated. */
export function terminatingNotes(
  kind: KubernetesKind,
  object: KubernetesObject,
  isAdopted = false,
): DriftReport["notes"] {
  const { deletionTimestamp, finalizers = [] } = object.metadata;
  if (deletionTimestamp === undefined) return [];
  const text =
    `has been terminating since ${deletionTimestamp} (finalizers: ${finalizers.join(", ")}). The backend is ` +
    `unchanged. ${isAdopted ? "" : `${recoveryAdvice} `}To finish the deletion, remove it from the program or run ` +
    `\`pulumi destroy\`.${dataWarning(kind)}`;
  return [{ kind: kind.kind, name: pathOf(object.metadata), text }];
}

/**
 * Detects a terminating object that is blocked by a finalizer from an interrupted run.
 *
 * @returns The error message. The caller must store the resource as failed, so that its delete removes the
 * finalizer.
 */
export function blockedDeletion(
  kind: KubernetesKind,
  object: KubernetesObject,
  finalizer: string,
): string | undefined {
  const { deletionTimestamp, finalizers = [] } = object.metadata;
  if (deletionTimestamp === undefined || !finalizers.includes(finalizer)) return undefined;
  return withCode(
    "ObjectTerminating",
    `${describe(kind, object.metadata)} has been terminating since ${deletionTimestamp}, blocked by ` +
      `finalizer ${finalizer} from an interrupted run. The resource is now stored as failed. Run \`pulumi ` +
      "destroy` (with --target and --target-dependents for this object only) to finish the " +
      `deletion.${dataWarning(kind)} Then \`pulumi up\` recreates it.`,
  );
}

export function warnIfTerminating(ctx: RunContext, kind: KubernetesKind, object: KubernetesObject): void {
  for (const note of terminatingNotes(kind, object)) ctx.log.warn(note.kind, note.name, note.text);
}
