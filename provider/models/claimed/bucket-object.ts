import type { KubernetesClient } from "../../kubernetes/client";
import { createVerified, waitForDeletion, withoutFinalizer } from "../../kubernetes/finalizers";
import { isDeletableBy, requireNameAvailable } from "../../kubernetes/foreign-object";
import { KubernetesError, RejectedError } from "../../kubernetes/kubernetes-error";
import {
  changeObject,
  requireNotTerminating,
  retryOnConflict,
  type ObjectChange,
} from "../../kubernetes/metadata";
import { describe, type KubernetesObject, hasAnnotation, hasFinalizer } from "../../kubernetes/object";
import { annotationDrift, belongsToStack, componentAnnotations } from "../../kubernetes/ownership";
import { untrackedMessage, presentFinalizers } from "../../lifecycle/untracked";
import { createSentAnnotation } from "../../lifecycle/pending-operation";
import type { RunContext } from "../../run/context";
import { sameValue, readRecord } from "../../util/values";
import type { BindingInputs, BindingOutputs } from "./binding-state";
import type { ClaimedApi } from "./claimed-api";
import { bucketStatus } from "./status";

type BucketContent = Pick<
  BindingInputs,
  "owner" | "resource" | "kubernetes" | "claim" | "bucketClass" | "bucketFields"
>;

/**
 * Creates or updates the Bucket object of a claim and returns its UID.
 *
 * @param writers The new inputs, then the old ones.
 * @param uid The object's UID in the state.
 * @throws RejectedError if the object is foreign or terminating.
 */
export async function writeBucketObject(
  ctx: RunContext,
  client: KubernetesClient,
  api: ClaimedApi,
  name: string,
  writers: readonly [BucketContent, ...BucketContent[]],
  uid: string | null | undefined,
): Promise<string> {
  const [inputs] = writers;
  const kind = api.kinds.bucket;
  const object = objectOf(api, name, inputs);
  let conflict: KubernetesError;
  // OS1-054: creating it with the finalizer saves a write.
  const metadata = { ...object.metadata, finalizers: [api.finalizers.bucket] };
  try {
    return uidOf(await createVerified(client, kind, { ...object, metadata }));
  } catch (error) {
    if (!(error instanceof KubernetesError && error.conflict)) throw error;
    conflict = error;
  }
  await requireNameAvailable(ctx.identity, client, kind, { name }, writers, uid);
  const written = await changeObject(client, kind, { name }, (found) => {
    requireNotTerminating(kind, { name }, found);
    return patchOf(found, object);
  });
  if (written === undefined) throw conflict;
  return uidOf(written);
}

/** Deletes the binding's Bucket object and waits for the deletion. Skips a foreign object. */
export async function deleteBucketObject(
  ctx: RunContext,
  client: KubernetesClient,
  api: ClaimedApi,
  binding: BindingOutputs,
): Promise<void> {
  const kind = api.kinds.bucket;
  const reference = { name: binding.bucketName };
  const deletion = async (found: KubernetesObject): Promise<string | undefined> => {
    if (!belongsToBinding(ctx, api, found, binding)) {
      ctx.log.warn(kind.kind, reference.name, "does not belong to this stack and was not deleted.");
      return undefined;
    }
    const { uid } = found.metadata;
    if (uid === undefined) return undefined;
    const free = await releaseIfUnused(client, api, found);
    const { resourceVersion } = free.metadata;
    requireReleased(api, free);
    const isDeleted = await client.delete(kind, reference, { uid, resourceVersion });
    return isDeleted ? undefined : uid;
  };
  const own = ownFinalizers(api);
  const known = client.lastWritten(kind, reference);
  // The finalizers of a cached copy may have been removed since.
  const free = known !== undefined && presentFinalizers(known, own).length === 0 ? known : undefined;
  const deleted = await retryOnConflict(client, kind, reference, deletion, free);
  if (deleted !== undefined) await waitForDeletion(client, kind, reference, deleted, own);
}

function ownFinalizers({ finalizers }: ClaimedApi): string[] {
  return [finalizers.bucket, finalizers.bucketInUse];
}

/** A remaining finalizer means that no resource has handled the bucket or account. */
function requireReleased(api: ClaimedApi, found: KubernetesObject): void {
  const { kinds, finalizers, terms } = api;
  const present = presentFinalizers(found, ownFinalizers(api));
  if (present.length === 0) return;
  const { bucketId } = bucketStatus(api, found);
  const what = present.includes(finalizers.bucket)
    ? `its ${terms.bucket}${bucketId === "" ? "" : ` ${JSON.stringify(bucketId)}`}`
    : "an account";
  throw new RejectedError("UntrackedResource", untrackedMessage(kinds.bucket, found, present, what));
}

/** Removes the finalizer if no create was sent, because then no bucket resource exists to do it. */
async function releaseIfUnused(
  client: KubernetesClient,
  api: ClaimedApi,
  found: KubernetesObject,
): Promise<KubernetesObject> {
  const { name, resourceVersion } = found.metadata;
  // Also check the status, in case the annotation was removed.
  const isRequested = hasAnnotation(found, createSentAnnotation) || bucketStatus(api, found).bucketId !== "";
  if (isRequested || !hasFinalizer(found, api.finalizers.bucket)) return found;
  const remaining = withoutFinalizer(found, api.finalizers.bucket);
  return client.patch(api.kinds.bucket, { name }, { metadata: { finalizers: remaining, resourceVersion } });
}

/** Drift in `spec` and annotations. The bucket resource checks the status and finalizers. */
export function bucketObjectDrift(
  api: ClaimedApi,
  found: KubernetesObject | undefined,
  binding: BindingOutputs,
): string[] {
  const kind = api.kinds.bucket;
  if (found === undefined) return [`${describe(kind, { name: binding.bucketName })} is missing`];
  if (!belongsToStack(found, binding, binding.bucketUid)) {
    return [`${describe(kind, found.metadata)} no longer belongs to this stack`];
  }
  const wanted = objectOf(api, binding.bucketName, binding);
  const live = readRecord(found["spec"]);
  const changed = Object.entries(readRecord(wanted["spec"]))
    .filter(([field, value]) => field !== policyField && !sameValue(live[field], value))
    .map(([field]) => `${kind.kind}'s spec.${field} was changed`);
  return [...annotationDrift(kind, found, wanted), ...changed];
}

/** The bucket resource owns this field after creation. */
const policyField = "deletionPolicy";

/** Also recognizes an object from an interrupted run, whose UID is not in the state. */
function belongsToBinding(
  ctx: RunContext,
  api: ClaimedApi,
  found: KubernetesObject,
  binding: BindingOutputs,
): boolean {
  const claim = readRecord(readRecord(found["spec"])[api.fields.claim]);
  return isDeletableBy(ctx.identity, found, binding.bucketUid, binding) && claim["uid"] === binding.claim.uid;
}

function objectOf(api: ClaimedApi, name: string, inputs: BucketContent): KubernetesObject {
  const { claim, bucketClass, bucketFields } = inputs;
  const { driverName = "", name: className = "", parameters = null } = bucketClass ?? {};
  return {
    metadata: { name, annotations: componentAnnotations(inputs) },
    spec: {
      driverName,
      [api.fields.className]: className,
      [api.fields.claim]: claim,
      ...(parameters === null ? {} : { parameters }),
      ...bucketFields,
    },
  };
}

/** Preserves the live policy and foreign fields. */
function patchOf(found: KubernetesObject, wanted: KubernetesObject): ObjectChange | undefined {
  const live = readRecord(found["spec"]);
  const spec = Object.entries(readRecord(wanted["spec"])).filter(
    ([field, value]) =>
      !sameValue(live[field], value) && (field !== policyField || live[field] === undefined),
  );
  const { annotations: liveAnnotations = {} } = found.metadata;
  const { annotations = {} } = wanted.metadata;
  const changed = Object.entries(annotations).filter(([key, value]) => liveAnnotations[key] !== value);
  if (spec.length === 0 && changed.length === 0) return undefined;
  return {
    metadata: { annotations: Object.fromEntries(changed) },
    spec: Object.fromEntries(spec),
  };
}

function uidOf({ metadata }: KubernetesObject): string {
  return metadata.uid ?? "";
}
