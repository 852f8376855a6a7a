// OS2-034, OS2-035: of the three conditions, only `Provisioned` says anything.
import { listAt, stringAt } from "../../../kubernetes/fields";
import { describe, type KubernetesKind, type KubernetesObject } from "../../../kubernetes/object";
import { CosiError } from "../../../util/errors";

function provisioned(object: KubernetesObject) {
  const condition = listAt(object, "status", "conditions").find(
    (one) => stringAt(one, "type") === "Provisioned",
  );
  return {
    status: stringAt(condition, "status"),
    reason: stringAt(condition, "reason"),
    message: (stringAt(condition, "message") ?? "").replace(/\p{Cc}+/gu, " "),
  };
}

export const isProvisioned = (object: KubernetesObject): boolean => provisioned(object).status === "True";

/** OS2-037: what the controller or the sidecar has rejected. It may heal, for example when a missing class appears. */
export function reportedProblem(object: KubernetesObject): string | undefined {
  const { status, reason, message } = provisioned(object);
  return status === "False" && reason !== "Deleting" ? `${reason ?? "an error"}: ${message}` : undefined;
}

/** The start of a `kubectl` command for an object. */
export function kubectl(verb: string, { plural }: KubernetesKind, { metadata }: KubernetesObject): string {
  return `kubectl ${verb} -n ${metadata.namespace ?? ""} ${plural}.objectstorage.k8s.io ${metadata.name}`;
}

/** Makes the next update create an unprovisioned object again. Its spec and the values of its class are immutable. */
export function recreateAdvice(kind: KubernetesKind, object: KubernetesObject): string {
  return `run this and then \`pulumi up --refresh\`: ${kubectl("delete", kind, object)}`;
}

/**
 * OS2-041: the sidecar repeats such a call only when it restarts, so waiting cannot help.
 *
 * @param advice Full sentences.
 */
export function finalDriverError(
  kind: KubernetesKind,
  object: KubernetesObject,
  advice: string,
): CosiError | undefined {
  const { status, reason, message } = provisioned(object);
  if (status !== "False" || reason !== "NonRetryableDriverError") return undefined;
  return new CosiError(
    "DriverCallFailed",
    `The driver rejected ${describe(kind, object.metadata)}, and the sidecar repeats the call only when it restarts: ${message}\n` +
      `Have your platform team remove the cause. ${advice}`,
  );
}

/** OS2-043: an error that the sidecar retries is in no status and no Event. */
export function askForSidecarLog(name: string): string {
  return `Errors that the sidecar retries appear only in its log, in the driver's Pod. Ask your platform team to search that log for ${name}.`;
}
