import { keyDrift } from "../../kubernetes/data-object-format";
import { withNulls } from "../../kubernetes/metadata";
import { componentAnnotations } from "../../kubernetes/ownership";
import { sameValue } from "../../util/values";
import type { KubernetesObject } from "../../kubernetes/object";
import type { AdminBucketInputs, AdminBucketOutputs } from "./admin-bucket-state";
import { readBucket, type BucketRecord } from "./records";
import { protocolFields, type PermittedNamespace } from "./specs";
import { apiProtocols } from "../cosi-proposals/protocols";

/** K07-087: the declared Bucket, without the fields that binding writes. */
export function objectOf(
  inputs: AdminBucketInputs,
  permitted: readonly PermittedNamespace[],
): KubernetesObject {
  const { name, labels, protocol, protocolFields: fields, parameters } = inputs;
  const { provisioner, anonymousAccessMode } = inputs;
  return {
    metadata: { name, labels: { ...labels }, annotations: annotationsOf(inputs) },
    spec: {
      provisioner,
      releasePolicy: "Retain",
      anonymousAccessMode,
      permittedNamespaces: permitted,
      protocol: { protocolSignature: protocol, [protocol]: fields },
      ...(parameters === undefined || parameters === null ? {} : { parameters }),
    },
  };
}

/**
 * The merge patch that updates the declared fields.
 *
 * @param olds The previous inputs, used to remove labels and annotations that are no longer declared.
 */
export function patchOf(
  inputs: AdminBucketInputs,
  permitted: readonly PermittedNamespace[],
  olds: AdminBucketInputs | undefined,
  found: KubernetesObject,
): unknown {
  const { labels, protocol, protocolFields: fields, parameters } = inputs;
  const { provisioner, anonymousAccessMode } = inputs;
  const members = Object.fromEntries(apiProtocols.map((member) => [member, null]));
  const absent = Object.fromEntries(protocolFields[protocol].map((field) => [field, null]));
  return {
    metadata: {
      // Rejects a recreated object.
      uid: found.metadata.uid,
      labels: { ...withNulls(olds?.labels), ...labels },
      annotations: { ...withNulls(olds?.annotations), ...annotationsOf(inputs) },
    },
    spec: {
      provisioner,
      releasePolicy: "Retain",
      anonymousAccessMode,
      permittedNamespaces: permitted,
      protocol: { protocolSignature: protocol, ...members, [protocol]: { ...absent, ...fields } },
      parameters: { ...withNulls(readBucket(found).parameters), ...parameters },
    },
  };
}

function annotationsOf(inputs: AdminBucketInputs): Record<string, string> {
  return { ...inputs.annotations, ...componentAnnotations(inputs) };
}

/** Ignores the fields that binding writes. */
export function driftOf(found: KubernetesObject, written: AdminBucketOutputs): string[] {
  const live = readBucket(found);
  const { labels = {}, annotations = {} } = found.metadata;
  return [
    ...fieldDrift("provisioner", live, written.provisioner),
    ...fieldDrift("releasePolicy", live, "Retain"),
    ...fieldDrift("anonymousAccessMode", live, written.anonymousAccessMode),
    ...fieldDrift("protocol", live, written.protocol),
    ...keyDrift("protocol field", live.protocolFields, written.protocolFields),
    ...keyDrift("parameter", live.parameters, written.parameters ?? {}),
    ...(sameValue(live.permittedNamespaces, written.permitted)
      ? []
      : ["spec.permittedNamespaces has changed"]),
    ...keyDrift("label", select(labels, written.labels), written.labels ?? {}),
    ...keyDrift("annotation", select(annotations, annotationsOf(written)), annotationsOf(written)),
  ];
}

function fieldDrift(
  field: "provisioner" | "releasePolicy" | "anonymousAccessMode" | "protocol",
  live: BucketRecord,
  written: string,
): string[] {
  const now = live[field] ?? "absent";
  return now === written
    ? []
    : [`spec.${field} is ${JSON.stringify(now)}, expected ${JSON.stringify(written)}`];
}

/** The entries of `map` whose keys are in `own`. */
function select(
  map: Readonly<Record<string, string>>,
  own: Readonly<Record<string, string>> | null | undefined,
): Record<string, string> {
  return Object.fromEntries(Object.entries(map).filter(([key]) => own?.[key] !== undefined));
}
