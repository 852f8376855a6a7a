import type { KubernetesClient } from "../../kubernetes/client";
import { createVerified, addFinalizers, removeFinalizers } from "../../kubernetes/finalizers";
import { requireStackOwns } from "../../kubernetes/foreign-object";
import { RefusedError, KubernetesError, isRefusal } from "../../kubernetes/kubernetes-error";
import { changeMetadata, requireUid, requireNotTerminating } from "../../kubernetes/metadata";
import { labelValue } from "../../kubernetes/names";
import type { KubernetesKind, KubernetesObject } from "../../kubernetes/object";
import { ownerAnnotation, stackIdAnnotation, resourceAnnotation } from "../../kubernetes/ownership";
import { blockedDeletion, terminatingNotes } from "../../lifecycle/terminating";
import { hasFinalizer, missingObject } from "../../lifecycle/tracked-object";
import { FailedResourceError } from "../../pulumi/failed";
import type { RunContext } from "../../run/context";
import { errorDetail } from "../../util/errors";
import { isRecord } from "../../util/values";
import type { ComponentInputs, ModelInputs } from "./state";

/** Set on an object while a bucket or account exists for it in the backend. */
export const finalizer = "cosi.io/finalizer";

/** For selecting objects only: the value is shortened to fit a label. */
export const provisionerLabel = "cosi.io/provisioner";

export interface ObjectIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** Identifies an object in an annotation, and distinguishes it from a later object of the same name. */
export function identityString({ namespace, name, uid }: ObjectIdentity): string {
  return `${namespace}/${name}/${uid}`;
}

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

export function componentAnnotations({
  owner,
  resource,
  kubernetes,
}: ComponentInputs): Record<string, string> {
  return {
    [ownerAnnotation]: owner,
    [stackIdAnnotation]: kubernetes?.stackId ?? "",
    [resourceAnnotation]: resource,
  };
}

export function isProtected(object: KubernetesObject): boolean {
  return hasFinalizer(object, finalizer);
}

/** @param recordedUid The object's UID in the state; `null` for a new object. */
export async function getOwnedObject(
  client: KubernetesClient,
  kind: KubernetesKind,
  object: ObjectIdentity,
  stack: ModelInputs,
  recordedUid: string | null,
): Promise<KubernetesObject> {
  const found = await client.get(kind, object);
  if (found === undefined) throw missingObject(kind, object);
  requireUid(kind, object, found, object.uid);
  requireStackOwns(kind, found, [stack], recordedUid);
  return found;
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
  if (blocked !== undefined) throw steps.failure(new RefusedError("ObjectTerminating", errorDetail(blocked)));
  requireNotTerminating(kind, reference, found);
  try {
    await addFinalizers(client, kind, reference, uid, [finalizer]);
    return await steps.bind();
  } catch (error) {
    if (error instanceof FailedResourceError) throw error;
    const canRollBack = !isProtected(found) && isRefusal(error);
    try {
      await steps.report?.(error);
      if (canRollBack) await removeFinalizers(client, kind, reference, uid, [finalizer]);
    } catch {
      throw steps.failure(error);
    }
    throw canRollBack ? error : steps.failure(error);
  }
}

export function warnIfTerminating(ctx: RunContext, kind: KubernetesKind, object: KubernetesObject): void {
  for (const note of terminatingNotes(kind, object)) ctx.log.warn(note.kind, note.name, note.text);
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
  return isProtected(found) ? [] : [`${kind.kind}'s finalizer ${finalizer} is missing`];
}

/** Reads a field of a live object. A missing or mistyped field reads as empty. */
export function readRecord(value: unknown): Record<string, unknown> {
  return isRecord(value) ? value : {};
}

export function readString(value: unknown): string {
  return typeof value === "string" ? value : "";
}

export function readStringMap(value: unknown): Record<string, string> {
  return Object.fromEntries(
    Object.entries(readRecord(value)).flatMap(([key, entry]) =>
      typeof entry === "string" ? [[key, entry]] : [],
    ),
  );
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
