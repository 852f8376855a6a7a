import { finalizerDrift } from "../../kubernetes/finalizers";
import { type ObjectChange, withNulls } from "../../kubernetes/metadata";
import { labelValue } from "../../kubernetes/names";
import type { KubernetesObject } from "../../kubernetes/object";
import { componentAnnotations } from "../../kubernetes/ownership";
import { sameConfig } from "./additional-config";
import type { ClaimInputs } from "./claim-state";
import { brownfieldBucketOf, type ClaimClass } from "./class-parameters";
import { finalizer } from "./kinds";
import { provisionerLabel } from "./names";
import { readClaim } from "./records";

/** OBC-058: the user's labels and the provisioner label. */
export function labelsOf(
  labels: Readonly<Record<string, string>> | null | undefined,
  provisioner: string,
): Record<string, string> {
  return { ...labels, [provisionerLabel]: labelValue(provisioner) };
}

/** The user's annotations and the ownership annotations. */
export function annotationsOf(
  inputs: Pick<ClaimInputs, "annotations" | "owner" | "kubernetes" | "resource">,
): Record<string, string> {
  return { ...inputs.annotations, ...componentAnnotations(inputs) };
}

/** OBC-023, OBC-026: omits unset fields and fields that the class overrides. */
export function newClaim(inputs: ClaimInputs, { parameters }: ClaimClass): KubernetesObject {
  const { namespace, name, storageClassName, bucketName, generateBucketName, additionalConfig } = inputs;
  const isNamed = brownfieldBucketOf(parameters) === undefined;
  return {
    metadata: {
      namespace,
      name,
      labels: labelsOf(inputs.labels, inputs.provisioner),
      annotations: annotationsOf(inputs),
      finalizers: [finalizer],
    },
    spec: {
      storageClassName,
      ...(isNamed && isSet(bucketName) ? { bucketName } : {}),
      ...(isNamed && isSet(generateBucketName) ? { generateBucketName } : {}),
      ...(additionalConfig === undefined || additionalConfig === null ? {} : { additionalConfig }),
    },
  };
}

/**
 * The patch that brings a claim to its desired state, if it differs.
 *
 * @param bucket The bucket's name in the backend.
 */
export function claimChange(
  object: KubernetesObject,
  inputs: ClaimInputs,
  bucket: string,
  olds: Pick<ClaimInputs, "labels" | "annotations">,
): ObjectChange | undefined {
  const { metadata } = object;
  const labels = changes(metadata.labels, labelsOf(inputs.labels, inputs.provisioner), olds.labels);
  const annotations = changes(metadata.annotations, annotationsOf(inputs), olds.annotations);
  const spec = specChanges(object, inputs, bucket);
  const finalizers = metadata.finalizers ?? [];
  const isProtected = finalizers.includes(finalizer);
  if (isProtected && [labels, annotations, spec].every((part) => Object.keys(part).length === 0))
    return undefined;
  return {
    metadata: {
      labels,
      annotations,
      ...(isProtected ? {} : { finalizers: [...finalizers, finalizer] }),
    },
    spec,
  };
}

export function claimDrift(object: KubernetesObject, inputs: ClaimInputs, bucket: string): string[] {
  const { metadata } = object;
  const drift = finalizerDrift("claim", object, finalizer);
  for (const key of Object.keys(
    changes(metadata.labels, labelsOf(inputs.labels, inputs.provisioner), null),
  )) {
    drift.push(`claim's label ${key} is ${metadata.labels?.[key] ?? "missing"}`);
  }
  for (const key of Object.keys(changes(metadata.annotations, annotationsOf(inputs), null))) {
    drift.push(`claim's annotation ${key} is ${metadata.annotations?.[key] ?? "missing"}`);
  }
  const { storageClassName, bucketName, additionalConfig } = readClaim(object);
  if (storageClassName !== inputs.storageClassName)
    drift.push(`claim's spec.storageClassName is ${storageClassName}`);
  if (bucketName !== bucket) drift.push(`claim's spec.bucketName is ${JSON.stringify(bucketName)}`);
  if (!sameConfig(additionalConfig, inputs.additionalConfig))
    drift.push("claim's spec.additionalConfig was changed");
  return drift;
}

function specChanges(object: KubernetesObject, inputs: ClaimInputs, bucket: string): Record<string, unknown> {
  const { storageClassName, bucketName, additionalConfig } = readClaim(object);
  const wanted = inputs.additionalConfig ?? {};
  return {
    ...(storageClassName === inputs.storageClassName ? {} : { storageClassName: inputs.storageClassName }),
    ...(bucketName === bucket ? {} : { bucketName: bucket }),
    ...(sameConfig(additionalConfig, wanted) && sameKeys(additionalConfig, wanted)
      ? {}
      : { additionalConfig: { ...withNulls(additionalConfig), ...wanted } }),
  };
}

/** A merge patch that sets changed entries and removes obsolete ones. */
function changes(
  live: Readonly<Record<string, string>> | undefined,
  wanted: Readonly<Record<string, string>>,
  olds: Readonly<Record<string, string>> | null | undefined,
): Record<string, string | null> {
  const obsolete = Object.keys(olds ?? {}).filter((key) => !(key in wanted) && live?.[key] !== undefined);
  const changed = Object.entries(wanted).filter(([key, value]) => live?.[key] !== value);
  return { ...Object.fromEntries(obsolete.map((key) => [key, null])), ...Object.fromEntries(changed) };
}

function sameKeys(left: object, right: object): boolean {
  return Object.keys(left).sort().join() === Object.keys(right).sort().join();
}

function isSet(text: string | null | undefined): text is string {
  return typeof text === "string" && text !== "";
}
