import type { KubernetesClient } from "../../kubernetes/client";
import { createVerified, addFinalizers, removeFinalizers, finalizerDrift } from "../../kubernetes/finalizers";
import { RejectedError, KubernetesError, isRejection } from "../../kubernetes/kubernetes-error";
import { changeMetadata, requireNotTerminating } from "../../kubernetes/metadata";
import { labelValue } from "../../kubernetes/names";
import {
  type KubernetesKind,
  type KubernetesObject,
  hasFinalizer,
  type ObjectIdentity,
} from "../../kubernetes/object";
import { blockedDeletion, warnIfTerminating } from "../../lifecycle/terminating";
import { FailedResourceError } from "../../pulumi/failed";
import type { RunContext } from "../../run/context";
import { errorDetail } from "../../util/errors";

/** Set on an object while a bucket or account exists for it in the backend. */
export const finalizer = "cosi.io/finalizer";

/** For selecting objects only: the value is shortened to fit a label. */
export const provisionerLabel = "cosi.io/provisioner";

/** K02-017: empty for a static class without a provisioner. */
export function provisionerLabels(provisioner: string | null): Record<string, string> {
  const value = labelValue(provisioner ?? "");
  return value === "" ? {} : { [provisionerLabel]: value };
}

export async function setProvisionerLabel(
  client: KubernetesClient,
  kind: KubernetesKind,
  object: ObjectIdentity,
  provisioner: string | null,
): Promise<void> {
  const labels = provisionerLabels(provisioner);
  await changeMetadata(client, kind, object, ({ metadata }) => {
    const isLabelled = Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value);
    return metadata.uid !== object.uid || isLabelled ? undefined : { labels };
  });
}

export function isProtected(object: KubernetesObject): boolean {
  return hasFinalizer(object, finalizer);
}

/** Creates an object. If its name was taken in the meantime, returns the existing object for the caller to validate. */
export async function createOrGet(
  client: KubernetesClient,
  kind: KubernetesKind,
  object: KubernetesObject,
): Promise<{ found: KubernetesObject; existed: boolean }> {
  try {
    return { found: await createVerified(client, kind, object), existed: false };
  } catch (error) {
    if (!(error instanceof KubernetesError && error.conflict)) throw error;
    const found = await client.get(kind, { name: object.metadata.name });
    if (found === undefined) throw error;
    return { found, existed: true };
  }
}

interface BindingSteps<Outputs> {
  bind(): Promise<Outputs>;
  /** Writes a failure to the object's status. */
  report?(error: unknown): Promise<void>;
  /** The error that keeps the resource in the state, so that `destroy` removes the finalizer. */
  failure(error: unknown): FailedResourceError;
}

/** Adds the finalizer to a user's object and binds it. Removes the finalizer again if the binding is rejected. */
export async function bindWithFinalizer<Outputs>(
  client: KubernetesClient,
  kind: KubernetesKind,
  found: KubernetesObject,
  steps: BindingSteps<Outputs>,
): Promise<Outputs> {
  const { namespace, name, uid } = found.metadata;
  const reference = { namespace, name };
  const blocked = blockedDeletion(kind, found, finalizer);
  if (blocked !== undefined)
    throw steps.failure(new RejectedError("ObjectTerminating", errorDetail(blocked)));
  requireNotTerminating(kind, reference, found);
  try {
    await addFinalizers(client, kind, reference, uid, [finalizer]);
    return await steps.bind();
  } catch (error) {
    if (error instanceof FailedResourceError) throw error;
    const canRollBack = !isProtected(found) && isRejection(error);
    try {
      await steps.report?.(error);
      if (canRollBack) await removeFinalizers(client, kind, reference, uid, [finalizer]);
    } catch {
      throw steps.failure(error);
    }
    throw canRollBack ? error : steps.failure(error);
  }
}

/** Drift of the user's object behind a binding: it is missing, was recreated, or has lost its finalizer. */
export function boundObjectDrift(
  ctx: RunContext,
  kind: KubernetesKind,
  found: KubernetesObject | undefined,
  uid: string,
): string[] {
  if (found?.metadata.uid !== uid)
    return [`the ${kind.kind} ${found === undefined ? "is missing" : "was recreated"}`];
  warnIfTerminating(ctx, kind, found);
  return finalizerDrift(kind.kind, found, finalizer);
}

/** The message for a class whose provisioner is not the request's driver. */
export function wrongDriver(
  subject: string,
  className: string,
  provisioner: string | null,
  driver: string | null | undefined,
): string {
  return (
    `${subject}: class ${className} is for provisioner ${JSON.stringify(provisioner)}, but the driver is ` +
    `${JSON.stringify(driver ?? null)}. Set driver to that provisioner's Driver.`
  );
}
