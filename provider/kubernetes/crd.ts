import { isRecord, readRecord } from "../util/values";
import type { KubernetesKind, KubernetesObject, ObjectMetadata } from "./object";
import { sentence } from "../util/error-text";

/** The parts of a CustomResourceDefinition (apiextensions.k8s.io/v1) that this package writes. */
export interface CustomResourceDefinition extends KubernetesObject {
  metadata: ObjectMetadata;
  spec: {
    group: string;
    scope: "Cluster" | "Namespaced";
    names: { kind: string; listKind: string; plural: string; singular: string; shortNames?: string[] };
    versions: CrdVersion[];
  };
  /** Another API model's CRD with the same name. Never sent to the server. */
  conflictingCrd?: ConflictingCrd;
}

/**
 * Describes how to recognize another model's CRD of the same name, whose schema would reject or prune this
 * model's fields.
 */
export interface ConflictingCrd {
  /** Display names of the two models. */
  readonly model: string;
  readonly otherModel: string;
  /** Paths of a field that only this model has, and of one that only the other has. */
  readonly field: readonly string[];
  readonly otherField: readonly string[];
  readonly otherScope: "Cluster" | "Namespaced";
  /** How to use both models in one cluster. */
  readonly remedy: string;
}

export interface CrdVersion {
  name: string;
  served: boolean;
  storage: boolean;
  schema: { openAPIV3Schema: object };
  subresources?: { status: object };
  additionalPrinterColumns?: { name: string; type: string; jsonPath: string; description?: string }[];
  selectableFields?: { jsonPath: string }[];
}

/** The kind that a CRD defines, at its first version. */
export function kindOf({ spec }: CustomResourceDefinition): KubernetesKind {
  const version = spec.versions[0]?.name ?? "";
  return { apiVersion: `${spec.group}/${version}`, kind: spec.names.kind, plural: spec.names.plural };
}

/** Explains why an installed CRD cannot be used: wrong scope, missing version, or another model's schema. */
export function problemOf(wanted: CustomResourceDefinition, found: KubernetesObject): string | undefined {
  const conflictingCrd = conflictProblem(wanted, found);
  if (conflictingCrd !== undefined) return conflictingCrd;
  const spec = specOf(found);
  const scope = spec["scope"];
  const other =
    scope === wanted.spec.scope
      ? versionProblem(wanted, spec)
      : `its scope is ${String(scope)}, but ${wanted.spec.scope} is needed`;
  if (other === undefined) return undefined;
  const withoutCrds =
    wanted.spec.group === "objectstorage.k8s.io"
      ? " An AppBucket with a driver needs no CRDs, and works with any version of COSI."
      : "";
  return `${other}. Install the required version or use another cluster.${withoutCrds}`;
}

function versionProblem(
  wanted: CustomResourceDefinition,
  spec: Readonly<Record<string, unknown>>,
): string | undefined {
  const served = versionsOf(spec)
    .filter((version) => version["served"] === true)
    .map(({ name }) => String(name));
  const missing = wanted.spec.versions.find(({ name }) => !served.includes(name));
  if (missing === undefined) return undefined;
  return `it serves ${served.join(", ") || "no version"}, but ${missing.name} is needed`;
}

/** Detects the other model's CRD by its scope or field, and any CRD that would prune this model's field. */
function conflictProblem(wanted: CustomResourceDefinition, found: KubernetesObject): string | undefined {
  const { conflictingCrd } = wanted;
  if (conflictingCrd === undefined) return undefined;
  const { model, otherModel, field, otherField, otherScope, remedy } = conflictingCrd;
  const spec = specOf(found);
  const schemas = versionsOf(spec)
    .filter(({ name }) => wanted.spec.versions.some((version) => version.name === name))
    .map(schemaOf);
  const evidence = [
    ...(spec["scope"] === otherScope && otherScope !== wanted.spec.scope ? [`the scope ${otherScope}`] : []),
    ...(schemas.some((schema) => has(schema, otherField)) ? [`the field ${otherField.join(".")}`] : []),
  ];
  if (evidence.length > 0) {
    return (
      `has ${evidence.join(" and ")}, so it belongs to ${otherModel}. This program needs the CRD of ${model}. ` +
      sentence(remedy)
    );
  }
  if (schemas.every((schema) => keeps(schema, field))) return undefined;
  return (
    `has no field ${field.join(".")}, which the API server would drop. It matches neither ${model} nor ` +
    `${otherModel}. ${sentence(remedy)}`
  );
}

/** Returns `undefined` if the CRD does not have this version. */
export function schemaOfVersion(crd: KubernetesObject, version: string): unknown {
  const found = versionsOf(specOf(crd)).find(({ name }) => name === version);
  return found === undefined ? undefined : schemaOf(found);
}

function specOf(crd: KubernetesObject): Record<string, unknown> {
  return readRecord(crd["spec"]);
}

function versionsOf(spec: Readonly<Record<string, unknown>>): Record<string, unknown>[] {
  return Array.isArray(spec["versions"]) ? spec["versions"].filter(isRecord) : [];
}

function schemaOf(version: Readonly<Record<string, unknown>>): unknown {
  return isRecord(version["schema"]) ? version["schema"]["openAPIV3Schema"] : undefined;
}

function has(schema: unknown, [first, ...rest]: readonly string[]): boolean {
  if (first === undefined) return true;
  return isRecord(schema) && isRecord(schema["properties"]) && first in schema["properties"]
    ? has(schema["properties"][first], rest)
    : false;
}

/** True if the server would not prune the field. */
export function keeps(schema: unknown, [first, ...rest]: readonly string[]): boolean {
  if (first === undefined) return true;
  if (!isRecord(schema)) return false;
  const { properties } = schema;
  if (isRecord(properties) && first in properties) return keeps(properties[first], rest);
  return schema["x-kubernetes-preserve-unknown-fields"] === true;
}
