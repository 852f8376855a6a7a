import type { KubernetesKind } from "../../../../provider/kubernetes/object";
import {
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";

/** An object and its validation result under the CRDs of COSI v0.2.2. */
export interface ValidationCase {
  readonly what: string;
  readonly kind: KubernetesKind;
  readonly fields: Readonly<Record<string, unknown>>;
  /** Text that the server's error must contain, or `undefined` for a valid object. */
  readonly rejects?: RegExp;
}

const bucket = { driverName: "d", bucketClassName: "c", bucketClaim: {}, protocols: ["S3"] };
const access = { bucketClaimName: "c", bucketAccessClassName: "a", credentialsSecretName: "s" };

/** Omits one key. */
function without(object: Readonly<Record<string, unknown>>, key: string): Record<string, unknown> {
  return Object.fromEntries(Object.entries(object).filter(([name]) => name !== key));
}

function missing(
  kind: KubernetesKind,
  object: Readonly<Record<string, unknown>>,
  wrap: boolean,
): ValidationCase[] {
  return Object.keys(object).map((key) => ({
    what: `${kind.kind} without ${key}`,
    kind,
    fields: wrap ? { spec: without(object, key) } : without(object, key),
    rejects: new RegExp(`${key}: Required value`),
  }));
}

/** Derived from the CRDs of COSI v0.2.2, which have required keys and types but no enums, patterns or rules. */
export const validationCases: readonly ValidationCase[] = [
  {
    what: "BucketClass in full",
    kind: bucketClassKind,
    fields: { driverName: "d", deletionPolicy: "Delete", parameters: { a: "b" } },
  },
  {
    what: "BucketClass without policy, which has a default",
    kind: bucketClassKind,
    fields: { driverName: "d" },
  },
  {
    what: "BucketClass with any policy",
    kind: bucketClassKind,
    fields: { driverName: "d", deletionPolicy: "delete" },
  },
  {
    what: "BucketClass without driver",
    kind: bucketClassKind,
    fields: { deletionPolicy: "Retain" },
    rejects: /driverName: Required value/,
  },
  {
    what: "BucketClass with a number as parameter",
    kind: bucketClassKind,
    fields: { driverName: "d", parameters: { a: 1 } },
    rejects: /parameters\.a/,
  },
  {
    what: "BucketAccessClass in full",
    kind: bucketAccessClassKind,
    fields: { driverName: "d", authenticationType: "Key", parameters: {} },
  },
  {
    what: "BucketAccessClass with any authentication",
    kind: bucketAccessClassKind,
    fields: { driverName: "d", authenticationType: "KEY" },
  },
  ...missing(bucketAccessClassKind, { driverName: "d", authenticationType: "Key" }, false),
  {
    what: "BucketClaim with class and existing Bucket",
    kind: bucketClaimKind,
    fields: { spec: { bucketClassName: "c", existingBucketName: "b", protocols: [] } },
  },
  { what: "BucketClaim with neither", kind: bucketClaimKind, fields: { spec: { protocols: ["NFS"] } } },
  { what: "BucketClaim without spec", kind: bucketClaimKind, fields: {} },
  {
    what: "BucketClaim without protocols",
    kind: bucketClaimKind,
    fields: { spec: { bucketClassName: "c" } },
    rejects: /protocols: Required value/,
  },
  {
    what: "BucketClaim with one protocol as text",
    kind: bucketClaimKind,
    fields: { spec: { protocols: "S3" } },
    rejects: /protocols/,
  },
  {
    what: "Bucket in full",
    kind: bucketKind,
    fields: {
      spec: {
        ...bucket,
        bucketClaim: {
          kind: "k",
          apiVersion: "v",
          namespace: "n",
          name: "c",
          uid: "u",
          resourceVersion: "1",
          fieldPath: "f",
        },
        deletionPolicy: "Keep",
        existingBucketID: "id:/%",
        parameters: { a: "b" },
      },
    },
  },
  { what: "Bucket with the required keys", kind: bucketKind, fields: { spec: bucket } },
  {
    what: "Bucket whose claim is a text",
    kind: bucketKind,
    fields: { spec: { ...bucket, bucketClaim: "photos" } },
    rejects: /bucketClaim/,
  },
  ...missing(bucketKind, bucket, true),
  {
    what: "BucketAccess in full",
    kind: bucketAccessKind,
    fields: { spec: { ...access, protocol: "Any", serviceAccountName: "s" } },
  },
  {
    what: "BucketAccess with a number as protocol",
    kind: bucketAccessKind,
    fields: { spec: { ...access, protocol: 1 } },
    rejects: /protocol/,
  },
  ...missing(bucketAccessKind, access, true),
];
