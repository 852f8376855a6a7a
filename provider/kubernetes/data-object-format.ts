import { isRecord, mapValues } from "../util/values";
import { isAdopted } from "./adoption";
import { type KubernetesKind, type KubernetesObject, type OwnerReference, secretKind } from "./object";
import type { KubernetesTarget } from "./target";

/** The differences between a Secret and a ConfigMap. */
export interface DataFormat {
  readonly kind: KubernetesKind;
  /** Top-level fields besides `metadata` and `data`. */
  readonly fields: Readonly<Record<string, unknown>>;
  readonly encode: (value: string) => string;
  readonly decode: (value: string) => string;
}

export interface DataObject extends KubernetesObject {
  data: Record<string, string>;
}

export function objectOf(format: DataFormat, inputs: DataObjectContent): DataObject {
  const { namespace, name, owner, data, labels, annotations } = inputs;
  return {
    ...format.fields,
    metadata: {
      namespace,
      name,
      ...(isRecord(labels) ? { labels } : {}),
      ...(isRecord(annotations) ? { annotations } : {}),
      ...(owner === undefined ? {} : { ownerReferences: [ownerReference(owner)] }),
      ...(typeof inputs.finalizer === "string" ? { finalizers: [inputs.finalizer] } : {}),
    },
    data: mapValues(data, format.encode),
  };
}

function ownerReference({ blockOwnerDeletion, ...reference }: DataOwner): OwnerReference {
  return { ...reference, controller: true, ...(blockOwnerDeletion === true ? { blockOwnerDeletion } : {}) };
}

/** Describes how the live object differs from the inputs. Never includes data values. */
export function driftOf(
  format: DataFormat,
  found: KubernetesObject,
  inputs: DataObjectContent & { readonly drift?: readonly string[] | null | undefined },
): string[] {
  const { finalizers = [], deletionTimestamp, labels, annotations } = found.metadata;
  const drift: string[] = [];
  if (deletionTimestamp !== undefined) drift.push("is being deleted");
  if (typeof inputs.finalizer === "string" && !finalizers.includes(inputs.finalizer)) {
    drift.push(`finalizer ${inputs.finalizer} is missing`);
  }
  const changedKeys = keyDrift("data key", decoded(format, found), inputs.data);
  // An earlier refresh has copied these values into the state, so only its notes show that they are not the program's.
  // It copies none from an adopted Secret.
  const copied = (isAdopted(found) ? [] : (inputs.drift ?? [])).filter(
    (note) => (/^data key (\S+) was/.exec(note)?.[1] ?? "") in inputs.data,
  );
  return [
    ...drift,
    ...(inputs.owner === undefined ? [] : ownerDrift(found, inputs.owner)),
    ...mapDrift("label", inputs.labels, labels),
    ...mapDrift("annotation", inputs.annotations, annotations),
    // Some clusters make every Secret immutable. That only matters if the data is wrong.
    ...(isImmutable(found) && changedKeys.length > 0 ? ["is immutable"] : []),
    ...new Set([...copied, ...changedKeys]),
  ];
}

/** True if the data must change but the object is immutable. */
export function isLocked(
  format: DataFormat,
  found: KubernetesObject,
  { data }: Pick<DataObjectInputs, "data">,
): boolean {
  return isImmutable(found) && keyDrift("data key", decoded(format, found), data).length > 0;
}

/** Neither the data of an immutable object nor the flag itself can be changed. */
export function isImmutable(object: KubernetesObject): boolean {
  return object["immutable"] === true;
}

function ownerDrift({ metadata }: KubernetesObject, owner: DataOwner): string[] {
  const owned = metadata.ownerReferences?.find(({ uid }) => uid === owner.uid);
  if (owned?.controller !== true) return ["ownerReference is not the controller's"];
  if (owner.blockOwnerDeletion === true && owned.blockOwnerDeletion !== true) {
    return ["ownerReference does not block its owner's deletion"];
  }
  return [];
}

/** Ignores entries that others have added. */
function mapDrift(
  what: string,
  written: Readonly<Record<string, string>> | null | undefined,
  live: Readonly<Record<string, string>> = {},
): string[] {
  return Object.entries(written ?? {})
    .filter(([key, value]) => live[key] !== value)
    .map(([key]) => `${what} ${key} is ${live[key] ?? "missing"}`);
}

/** Names the changed keys, which Pulumi's diff would hide behind `[secret]`. Values may be secret and are omitted. */
export function keyDrift(
  subject: string,
  live: Readonly<Record<string, string>>,
  written: Readonly<Record<string, string>>,
): string[] {
  const keys = [...new Set([...Object.keys(written), ...Object.keys(live)])];
  return keys
    .filter((key) => live[key] !== written[key])
    .map((key) => {
      if (live[key] === undefined) return `${subject} ${key} is missing`;
      return `${subject} ${key} was ${written[key] === undefined ? "added" : "changed"}`;
    });
}

/** The key that others have added, if this line of {@link driftOf} reports one. */
export function addedKeyIn(drift: string): string | undefined {
  return /^data key (\S+) was added$/.exec(drift)?.[1];
}

export function decoded({ decode }: DataFormat, { data }: KubernetesObject): Record<string, string> {
  return mapValues(isRecord(data) ? data : {}, (value) => decode(String(value)));
}

/** The object that a Secret or ConfigMap belongs to. */
export interface DataOwner {
  apiVersion: string;
  kind: string;
  name: string;
  uid: string;
  /** Foreground deletion of the owner waits for this object. @default false */
  blockOwnerDeletion?: boolean | null | undefined;
}

/** Inputs of a Secret or ConfigMap that belongs to another object. */
export interface DataObjectInputs extends DataObjectContent {
  kubernetes?: KubernetesTarget | null | undefined;
  owner: DataOwner;
}

/** The parts of a Secret or ConfigMap that are written. */
export interface DataObjectContent {
  namespace: string;
  name: string;
  owner?: DataOwner;
  /** Unencoded values. */
  data: Record<string, string>;
  labels?: Record<string, string> | null;
  annotations?: Record<string, string> | null;
  finalizer?: string | null;
  /** Only for a bucket's Secret; see keyless-entries.ts. It is written with the next change, and causes none. */
  __customEntries?: string | undefined;
}

export const secretFormat: DataFormat = {
  kind: secretKind,
  fields: { type: "Opaque" },
  encode: (value) => Buffer.from(value).toString("base64"),
  decode: (value) => Buffer.from(value, "base64").toString(),
};
