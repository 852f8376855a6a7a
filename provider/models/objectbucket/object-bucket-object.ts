import type { KubernetesClient } from "../../kubernetes/client";
import {
  createOrGet,
  createVerified,
  removeFinalizers,
  waitForDeletion,
  withFinalizer,
  finalizerDrift,
} from "../../kubernetes/finalizers";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { changeObject, requireNotTerminating, type ObjectChange, withNulls } from "../../kubernetes/metadata";
import { describe, type KubernetesObject, hasAnnotation, type ObjectIdentity } from "../../kubernetes/object";
import { isWrittenBy } from "../../kubernetes/ownership";
import type { KubernetesTarget } from "../../kubernetes/target";
import { LivePolicy } from "../../lifecycle/live-policy";
import type { RunContext } from "../../run/context";
import type { Message } from "../../util/errors";
import { isRecord, mapValues, readRecord, sameValue } from "../../util/values";
import { annotationsOf, labelsOf } from "./claim-object";
import { apiVersion, claimRefAnnotation, finalizer, objectBucketClaimKind, objectBucketKind } from "./kinds";
import { objectBucketAdvice } from "./claim-conflicts";
import { belongsToClaim, readObjectBucket, type ObjectBucketRecord } from "./records";
import type { Dialect } from "./status";

/** OBC-027: the endpoint that an ObjectBucket records. */
export interface BucketEndpointRecord {
  host: string;
  port: number;
  ssl: boolean;
  bucketName: string;
  region: string;
  subRegion: string;
  /** Copied from the claim. */
  additionalConfig: Record<string, string>;
}

export interface ObjectBucketContent {
  kubernetes?: KubernetesTarget | null | undefined;
  owner: string;
  resource: string;
  claim: ObjectIdentity;
  name: string;
  labels?: Record<string, string> | null;
  annotations?: Record<string, string> | null;
  provisioner: string;
  storageClassName: string;
  reclaimPolicy: string;
  endpoint: BucketEndpointRecord;
  additionalState: Record<string, string>;
  dialect: Dialect;
}

/** Creates or updates a claim's ObjectBucket. Throws if it belongs to another claim. */
export async function writeObjectBucket(
  ctx: RunContext,
  client: KubernetesClient,
  content: ObjectBucketContent,
  olds: Partial<ObjectBucketContent>,
): Promise<ObjectBucketRecord> {
  const reference = { name: content.name };
  let found = await client.get(objectBucketKind, reference);
  if (found?.metadata.deletionTimestamp !== undefined && isOwn(content, found)) {
    // OBC-081: recreate a terminating ObjectBucket.
    const { uid } = found.metadata;
    await removeFinalizers(client, objectBucketKind, reference, uid, [finalizer]);
    await waitForDeletion(client, objectBucketKind, reference, uid, [finalizer]);
    found = undefined;
  }
  if (found === undefined) {
    const created = await createOrGet(client, objectBucketKind, objectOf(content));
    if (!created.existed) return ensureClaimRef(ctx, client, content, created.found);
    found = created.found;
  }
  if (!isOwn(content, found))
    throw foreignError(content, await objectBucketAdvice(client, found, content.claim));
  const change = (object: KubernetesObject): ObjectChange | undefined => {
    if (!isOwn(content, object)) throw foreignError(content, "It has just changed. Run the command again.");
    requireNotTerminating(objectBucketKind, reference, object);
    const wanted = olds.reclaimPolicy === "Retain" ? content : withLiveRetain(ctx, object, content);
    const isSame =
      objectBucketDrift(object, wanted).filter(isContentDrift).length === 0 &&
      sameValue(metadataOf(olds), metadataOf(content));
    return isSame ? undefined : changeOf(object, wanted, olds);
  };
  const written = await changeObject(client, objectBucketKind, reference, change, found);
  return ensureClaimRef(
    ctx,
    client,
    content,
    written ?? (await createVerified(client, objectBucketKind, objectOf(content))),
  );
}

/** Keeps a `Retain` that was set on the live ObjectBucket. */
export function withLiveRetain(
  ctx: RunContext,
  found: KubernetesObject | undefined,
  content: ObjectBucketContent,
): ObjectBucketContent {
  const policy = new LivePolicy(ctx, objectBucketKind.kind, "reclaimPolicy", {
    deletionPolicy: content.reclaimPolicy,
  });
  return policy.retains(found) ? { ...content, reclaimPolicy: "Retain" } : content;
}

function changeOf(
  found: KubernetesObject,
  content: ObjectBucketContent,
  olds: Partial<ObjectBucketContent>,
): ObjectChange {
  const { metadata, spec } = objectOf(content);
  return {
    metadata: {
      labels: { ...withNulls(olds.labels), ...metadata.labels },
      annotations: { ...withNulls(olds.annotations), ...metadata.annotations },
      finalizers: withFinalizer(found, finalizer),
    },
    spec: replacingPatch(found["spec"], spec),
  };
}

export function objectBucketDrift(
  found: KubernetesObject | undefined,
  content: ObjectBucketContent,
): string[] {
  const what = describe(objectBucketKind, { name: content.name });
  if (found === undefined) return [`${what} is gone`];
  const record = readObjectBucket(found);
  if (!isOwn(content, found)) return [`${what} does not belong to the claim`];
  const drift: string[] = [];
  const { metadata } = found;
  if (record.deletionTimestamp !== undefined) drift.push(`${what} is being deleted`);
  if (record.phase !== "Bound") drift.push(`${phaseDrift} ${JSON.stringify(record.phaseText)}`);
  drift.push(...finalizerDrift("ObjectBucket", found, finalizer));
  const wanted = objectOf(content);
  for (const [key, value] of Object.entries(wanted.metadata.labels ?? {})) {
    if (metadata.labels?.[key] !== value)
      drift.push(`ObjectBucket's label ${key} is ${metadata.labels?.[key] ?? "missing"}`);
  }
  for (const [key, value] of Object.entries(wanted.metadata.annotations ?? {})) {
    if (metadata.annotations?.[key] !== value) drift.push(`ObjectBucket's annotation ${key} was changed`);
  }
  return [...drift, ...specDrift(found, wanted)];
}

const phaseDrift = "ObjectBucket's phase is";

/** The phase is written separately, through the status subresource. */
function isContentDrift(difference: string): boolean {
  return !difference.startsWith(phaseDrift);
}

/** A `claimRef` that the CRD prunes is not drift. */
function specDrift(found: KubernetesObject, wanted: WantedObject): string[] {
  const live = readRecord(found["spec"]);
  return Object.entries(wanted.spec)
    .filter(([key, value]) => !sameValue(live[key], value))
    .filter(([key]) => key !== "claimRef" || !hasAnnotation(found, claimRefAnnotation))
    .map(([key]) => `ObjectBucket's spec.${key} was changed`);
}

function metadataOf({ labels, annotations }: Partial<ObjectBucketContent>): unknown {
  return [labels ?? {}, annotations ?? {}];
}

interface WantedObject extends KubernetesObject {
  readonly spec: Readonly<Record<string, unknown>>;
}

/** Source: OBC-027 to OBC-031, OBC-058, OBC-059. */
function objectOf(content: ObjectBucketContent): WantedObject {
  const { claim, name, storageClassName, reclaimPolicy, additionalState, dialect } = content;
  const { host, port, ssl, ...rest } = content.endpoint;
  const endpoint = {
    bucketHost: host,
    bucketPort: port,
    bucketName: rest.bucketName,
    region: rest.region,
    subRegion: rest.subRegion,
    additionalConfig: rest.additionalConfig,
  };
  return {
    metadata: {
      name,
      labels: labelsOf(content.labels, content.provisioner),
      annotations: annotationsOf(content),
      finalizers: [finalizer],
    },
    spec: {
      storageClassName,
      reclaimPolicy,
      claimRef: referenceOf(claim),
      endpoint,
      additionalState,
      ...(dialect === "seed" ? { connection: { endpoint: { ...endpoint, ssl }, additionalState } } : {}),
    },
  };
}

function referenceOf({ namespace, name, uid }: ObjectIdentity): Record<string, string> {
  return { apiVersion, kind: objectBucketClaimKind.kind, namespace, name, uid };
}

/** OBC-018: a foreign CRD may prune `claimRef`, which identifies the owner. */
async function ensureClaimRef(
  ctx: RunContext,
  client: KubernetesClient,
  { claim, name }: ObjectBucketContent,
  written: KubernetesObject,
): Promise<ObjectBucketRecord> {
  const record = readObjectBucket(written);
  if (belongsToClaim(record, claim.uid)) return record;
  ctx.log.warn(
    objectBucketKind.kind,
    name,
    `the installed CRD drops spec.claimRef, so it is stored in the annotation ${claimRefAnnotation}.`,
  );
  const patched = await client.patch(
    objectBucketKind,
    { name },
    {
      metadata: {
        uid: record.uid,
        annotations: { [claimRefAnnotation]: JSON.stringify(referenceOf(claim)) },
      },
    },
  );
  return readObjectBucket(patched);
}

/** Also recognizes this component's ObjectBucket after its `claimRef` was removed. */
function isOwn(content: ObjectBucketContent, found: KubernetesObject): boolean {
  const record = readObjectBucket(found);
  return (
    belongsToClaim(record, content.claim.uid) ||
    (record.claimRef === undefined && isWrittenBy(found, content))
  );
}

function foreignError({ claim, name }: ObjectBucketContent, advice: Message): RejectedError {
  return new RejectedError("ForeignObject", [
    `${describe(objectBucketKind, { name })} exists and does not belong to ` +
      `${describe(objectBucketClaimKind, claim)} (UID ${claim.uid}).`,
    advice,
  ]);
}

/** A merge patch that replaces nested maps instead of merging them. */
function replacingPatch(live: unknown, wanted: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return mapValues(wanted, (value, key) => {
    const before = isRecord(live) ? live[key] : undefined;
    return isRecord(value) && isRecord(before)
      ? { ...withNulls(before), ...replacingPatch(before, value) }
      : value;
  });
}
