import type { KubernetesKind, KubernetesObject } from "../../../../../provider/kubernetes/object";

export const group = "objectstorage.k8s.io";
const version = "v1alpha2";
const kind = (name: string, plural: string): KubernetesKind => ({
  apiVersion: `${group}/${version}`,
  kind: name,
  plural,
});

/** Stated apart from the product's kinds, so that a mistake in those fails a test. */
export const kinds = {
  bucketClass: kind("BucketClass", "bucketclasses"),
  accessClass: kind("BucketAccessClass", "bucketaccessclasses"),
  bucket: kind("Bucket", "buckets"),
  claim: kind("BucketClaim", "bucketclaims"),
  access: kind("BucketAccess", "bucketaccesses"),
} as const;

type Schema = Readonly<Record<string, unknown>>;
type Fields = Readonly<Record<string, Schema>>;
type Rule = readonly [rule: string, message: string];

const withRules = (schema: Schema, ...rules: Rule[]): Schema => ({
  ...schema,
  "x-kubernetes-validations": rules.map(([rule, message]) => ({ rule, message })),
});
const object = (required: Fields, optional: Fields = {}): Schema => ({
  type: "object",
  properties: { ...required, ...optional },
  ...(Object.keys(required).length === 0 ? {} : { required: Object.keys(required) }),
});
const text = (maxLength: number, pattern?: string): Schema => ({
  type: "string",
  minLength: 1,
  maxLength,
  pattern,
});
const oneOf = (...values: string[]): Schema => ({ type: "string", enum: values });
const map = (maxProperties: number): Schema => ({
  type: "object",
  additionalProperties: { type: "string" },
  minProperties: 1,
  maxProperties,
});
const set = (items: Schema): Schema => ({
  type: "array",
  items,
  minItems: 1,
  maxItems: 3,
  "x-kubernetes-list-type": "set",
});
const listBy = (key: string, items: Schema): Schema => ({
  type: "array",
  items,
  minItems: 1,
  maxItems: 128,
  "x-kubernetes-list-type": "map",
  "x-kubernetes-list-map-keys": [key],
});

const constant = (field: string): Rule => [
  `has(self.${field}) == has(oldSelf.${field}) && (!has(self.${field}) || self.${field} == oldSelf.${field})`,
  `${field} is immutable`,
];
const setOnce = (field: string): Rule => [
  `!has(oldSelf.${field}) || (has(self.${field}) && self.${field} == oldSelf.${field})`,
  `${field} is immutable once set`,
];
const keptProtocols: Rule = ["!has(oldSelf.protocols) || has(self.protocols)", "protocols cannot be removed"];
const immutable = (spec: Schema, ...rules: Rule[]) =>
  withRules(spec, ["self == oldSelf", "spec is immutable"], ...rules);

// OS2-022
const label = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";
const name = text(253, `^${label}(\\.${label})*$`);
const id = text(2048, "^[a-zA-Z0-9/._-]+$");
const driverName = text(63, "^[a-zA-Z0-9]([a-zA-Z0-9.-]{0,61}[a-zA-Z0-9])?$");
const parameters = map(512);
const protocol = oneOf("S3", "Azure", "GCS");
const protocols = set(protocol);
const deletionPolicy = oneOf("Retain", "Delete");
const authenticationType = oneOf("Key", "ServiceAccount");
const mode = oneOf("ReadWrite", "ReadOnly", "WriteOnly");
const byCategory = (value: Schema): Schema => ({
  ...object({}, { objectData: value, objectMetadata: value, bucketMetadata: value }),
  minProperties: 1,
});

// OS2-023
const conditions = listBy(
  "type",
  object(
    {
      type: oneOf("Provisioned", "ProvisionFailed", "ResourcesValidated"),
      status: oneOf("True", "False", "Unknown"),
      reason: text(1024),
      message: { type: "string", maxLength: 32_768 },
      lastTransitionTime: { type: "string", format: "date-time" },
    },
    { observedGeneration: { type: "integer" } },
  ),
);

function definition(
  { kind: kindName, plural }: KubernetesKind,
  scope: "Cluster" | "Namespaced",
  spec: Schema,
  status?: Schema,
): KubernetesObject {
  return {
    metadata: {
      name: `${plural}.${group}`,
      annotations: { "api-approved.kubernetes.io": "unapproved, for tests only" },
    },
    spec: {
      group,
      scope,
      names: { kind: kindName, plural },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema: object({ spec }, status && { status }) },
          subresources: status && { status: {} },
        },
      ],
    },
  };
}

const storedByController = {
  accountID: id,
  accessedBuckets: listBy("bucketName", object({ bucketName: name, bucketID: id, bucketClaimName: name })),
  driverName,
  authenticationType,
  parameters,
};

/** Test CRDs, written from OS2-013 to OS2-023. The texts of their errors are not upstream's. */
export const definitions: readonly KubernetesObject[] = [
  definition(kinds.bucketClass, "Cluster", immutable(object({ driverName, deletionPolicy }, { parameters }))),
  definition(
    kinds.accessClass,
    "Cluster",
    immutable(
      object(
        { driverName, authenticationType },
        {
          parameters,
          multiBucketAccess: oneOf("SingleBucket", "MultipleBuckets"),
          disallowedBucketAccessModes: byCategory(set(mode)),
        },
      ),
    ),
  ),
  definition(
    kinds.bucket,
    "Cluster",
    withRules(
      object(
        {
          driverName,
          deletionPolicy,
          bucketClaimRef: withRules(
            object(
              { name, namespace: text(63, `^${label}$`) },
              { uid: text(36, "^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$") },
            ),
            constant("name"),
            constant("__namespace__"),
            setOnce("uid"),
          ),
        },
        { parameters, protocols, existingBucketID: id },
      ),
      ...["driverName", "parameters", "protocols", "existingBucketID"].map(constant),
    ),
    withRules(
      object({}, { bucketID: id, protocols, bucketInfo: map(128), conditions }),
      setOnce("bucketID"),
      keptProtocols,
    ),
  ),
  definition(
    kinds.claim,
    "Namespaced",
    immutable(object({}, { bucketClassName: name, existingBucketName: name, protocols }), [
      "has(self.bucketClassName) != has(self.existingBucketName)",
      "exactly one of bucketClassName and existingBucketName must be set",
    ]),
    withRules(
      object({}, { boundBucketName: name, protocols, conditions }),
      setOnce("boundBucketName"),
      keptProtocols,
    ),
  ),
  definition(
    kinds.access,
    "Namespaced",
    immutable(
      object(
        {
          bucketAccessClassName: text(253),
          protocol,
          bucketClaims: listBy(
            "bucketClaimName",
            object({ bucketClaimName: name, accessSecretName: name, accessModes: byCategory(mode) }),
          ),
        },
        { serviceAccountName: text(253) },
      ),
    ),
    withRules(
      object({}, { ...storedByController, conditions }),
      ...Object.keys(storedByController).map(setOnce),
    ),
  ),
];
