// Warns in the preview that a `trigger` cuts workloads off. A preview cannot see Pods, so this goes by the stack's state.
import { fieldAt, stringAt } from "../kubernetes/fields";
import { checksumAnnotation } from "../kubernetes/names";
import { describe, secretKind } from "../kubernetes/object";
import type { AccessRecord, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import { secretEntryIn } from "../run/stack-state";
import { withCode } from "../util/errors";
import { isTriggered, type RotationSchedule } from "./waiting-key";

const workloadType = /^kubernetes:.*:(Deployment|StatefulSet|DaemonSet|Job|Release)$/;

/** Call after a `diff`. @param rotation The program's. */
export async function warnOfCutOff(
  ctx: RunContext,
  { secret, replaced }: AccessRecord,
  rotation: RotationSchedule | undefined,
): Promise<void> {
  if (secret === undefined || replaced === undefined || replaced.adopted) return;
  if (secret.restartWorkloads === true || !isTriggered(replaced.account.rotation, rotation)) return;
  // With these, the program has chosen what happens to the Pods.
  if (rotation?.whenInUse !== undefined || (rotation?.overlapHours ?? 0) !== 0) return;
  if (rollsOutAll((await ctx.state.resources()) ?? [], secret)) return;
  const text =
    `Workloads that use ${describe(secretKind, secret)} without its podAnnotations will lose access, unless they ` +
    "restart or reload it within two minutes, because a new rotation.trigger also revokes a key that is in use. To " +
    "restart them in this update, set restartWorkloads.";
  ctx.log.warn("access", replaced.account.label, withCode("RestartNeeded", text));
}

/** True if the stack has workloads that name the Secret, and all have its checksum. */
function rollsOutAll(entries: readonly unknown[], secret: WorkloadSecret): boolean {
  const own = secretEntryIn(entries, secret);
  const marks = [checksumAnnotation(secret.name), stringAt(own, "outputs", "__checksum")].filter(Boolean);
  const workloads = entries
    .filter((entry) => workloadType.test(stringAt(entry, "type") ?? ""))
    .map((entry) => JSON.stringify(fieldAt(entry, "inputs") ?? {}))
    .filter((inputs) => inputs.includes(JSON.stringify(secret.name)));
  return (
    workloads.length > 0 &&
    workloads.every((inputs) => marks.some((mark) => inputs.includes(JSON.stringify(mark))))
  );
}
