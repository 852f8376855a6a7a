import { select } from "../util/select";
import type { CustomResourceDefinition, CrdVersion, ConflictingCrd } from "./crd";
import type { KubernetesKind } from "./object";

/** The subset of OpenAPI v3 that the CRDs use. */
export interface Schema {
  readonly type: "object" | "string" | "boolean" | "array" | "integer";
  readonly description?: string;
  readonly nullable?: boolean;
  readonly format?: "date-time" | "int64";
  readonly default?: string | boolean;
  readonly enum?: readonly string[];
  readonly pattern?: string;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
  readonly required?: readonly string[];
  readonly "x-kubernetes-map-type"?: "atomic";
  readonly "x-kubernetes-list-type"?: "atomic" | "set" | "map";
  readonly "x-kubernetes-list-map-keys"?: readonly string[];
  readonly "x-kubernetes-validations"?: readonly Rule[];
}

/** A CEL validation rule, enforced by Kubernetes 1.25 and later. */
export interface Rule {
  readonly rule: string;
  readonly message: string;
}

export const string = (description: string, limits: Partial<Schema> = {}): Schema => ({
  type: "string",
  description,
  ...limits,
});

export const oneOf = (description: string, values: readonly string[], preset?: string): Schema =>
  string(description, { enum: values, ...(preset === undefined ? {} : { default: preset }) });

export const stringList = (description: string, more: Partial<Schema> = {}): Schema => ({
  type: "array",
  description,
  items: { type: "string" },
  ...more,
});

export const stringMap = (description: string): Schema => ({
  type: "object",
  description,
  additionalProperties: { type: "string" },
});

export const object = (
  properties: Readonly<Record<string, Schema>>,
  required: readonly string[] = [],
  more: Partial<Schema> = {},
): Schema => ({
  type: "object",
  properties,
  ...(required.length === 0 ? {} : { required }),
  ...more,
});

/** A non-empty string. */
export const notEmpty = { minLength: 1 } as const;

export const flag = (description: string): Schema => ({ type: "boolean", description });

/** ObjectReference of the core API. */
export const objectReference: Schema = {
  ...object({
    apiVersion: { type: "string" },
    fieldPath: { type: "string" },
    kind: { type: "string" },
    name: { type: "string" },
    namespace: { type: "string" },
    resourceVersion: { type: "string" },
    uid: { type: "string" },
  }),
  "x-kubernetes-map-type": "atomic",
};

export type PrinterColumn = NonNullable<CrdVersion["additionalPrinterColumns"]>[number];

const age: PrinterColumn = { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" };

/** A column of `kubectl get`. */
export const column = (name: string, jsonPath: string, type = "string"): PrinterColumn => ({
  name,
  type,
  jsonPath,
});

/** Describes a kind. `fields` has `spec` and `status`, or the top-level fields of a class. */
export interface Layout {
  readonly kind: KubernetesKind;
  readonly scope: "Cluster" | "Namespaced";
  readonly shortNames?: readonly string[];
  readonly fields: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly annotations?: Record<string, string>;
  /** The Age column is added automatically. */
  readonly columns: readonly PrinterColumn[];
  /** Fields that `listByField` searches. Kubernetes before 1.31 ignores them. */
  readonly selectable?: readonly string[];
  /** Validation rules for the whole object. */
  readonly rules?: readonly Rule[];
  readonly conflictingCrd?: ConflictingCrd;
}

/** Builds a CRD. A kind with a `status` field gets the status subresource. */
export function defineCrd(group: string, layout: Layout): CustomResourceDefinition {
  const {
    kind,
    scope,
    shortNames,
    fields,
    required,
    columns,
    selectable,
    rules = [],
    conflictingCrd,
  } = layout;
  const meta = {
    apiVersion: { type: "string" },
    kind: { type: "string" },
    metadata: { type: "object" },
  } as const;
  const more = rules.length === 0 ? {} : { "x-kubernetes-validations": rules };
  return {
    metadata: { name: `${kind.plural}.${group}`, ...select(layout, ["annotations"]) },
    spec: {
      group,
      scope,
      names: {
        kind: kind.kind,
        listKind: `${kind.kind}List`,
        plural: kind.plural,
        singular: kind.kind.toLowerCase(),
        ...(shortNames === undefined ? {} : { shortNames: [...shortNames] }),
      },
      versions: [
        {
          name: versionOf(kind),
          served: true,
          storage: true,
          schema: { openAPIV3Schema: object({ ...meta, ...fields }, required, more) },
          ...("status" in fields ? { subresources: { status: {} } } : {}),
          additionalPrinterColumns: [...columns, age],
          ...(selectable && { selectableFields: selectable.map((path) => ({ jsonPath: `.${path}` })) }),
        },
      ],
    },
    ...(conflictingCrd === undefined ? {} : { conflictingCrd }),
  };
}

function versionOf({ apiVersion }: KubernetesKind): string {
  return apiVersion.slice(apiVersion.indexOf("/") + 1);
}
