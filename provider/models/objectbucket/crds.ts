import type { CustomResourceDefinition } from "../../kubernetes/crd";
import {
  notEmpty,
  column,
  defineCrd,
  object,
  oneOf,
  string,
  stringMap,
  type Schema,
  objectReference,
} from "../../kubernetes/crd-schema";
import { group, objectBucketClaimKind, objectBucketKind } from "./kinds";

/** The fields that name the backend bucket. An ObjectBucket has one for each dialect. */
export const claimBucketFields = ["spec.bucketName"];
export const objectBucketFields = ["spec.endpoint.bucketName", "spec.connection.endpoint.bucketName"];

/** Operators write `null` for an empty map. */
const nullableMap = (description: string): Schema => ({ ...stringMap(description), nullable: true });

/** No enum, because the two dialects differ in case. */
const status = object({ phase: string("Phase of the object: Pending, Bound, Released or Failed.") });

const storageClassName = "Name of the StorageClass that selects the provisioner.";

const endpointFields: Readonly<Record<string, Schema>> = {
  bucketHost: string("Host of the object store, without scheme and port."),
  bucketPort: { type: "integer", description: "Port of the object store." },
  bucketName: string("Name of the bucket in the backend."),
  region: string("Region of the bucket."),
  subRegion: string("Subregion of the bucket."),
  additionalConfig: nullableMap("Provisioner-specific endpoint settings."),
};

const additionalState = nullableMap("Provisioner state that is needed to delete the bucket.");

/**
 * The CRDs of objectbucket.io/v1alpha1, with the fields of both dialects. Columns and short names follow
 * lib-bucket-provisioner.
 */
export const crds: readonly CustomResourceDefinition[] = [
  defineCrd(group, {
    kind: objectBucketClaimKind,
    // The design's CRD says Cluster, but its text and all operators use namespaced claims.
    scope: "Namespaced",
    shortNames: ["obc", "obcs"],
    fields: {
      spec: object(
        {
          storageClassName: string(storageClassName, notEmpty),
          bucketName: string("Name of the bucket in the backend. Set during provisioning if it is empty."),
          generateBucketName: string("Name prefix of a new bucket."),
          additionalConfig: nullableMap("Provisioner-specific bucket settings."),
          objectBucketName: string("Name of the bound ObjectBucket."),
        },
        ["storageClassName"],
      ),
      status,
    },
    required: ["spec"],
    columns: [column("Storage-Class", ".spec.storageClassName"), column("Phase", ".status.phase")],
    selectable: claimBucketFields,
  }),
  defineCrd(group, {
    kind: objectBucketKind,
    scope: "Cluster",
    shortNames: ["ob", "obs"],
    fields: {
      spec: object({
        storageClassName: string(storageClassName),
        reclaimPolicy: oneOf("Whether the bucket is retained or deleted with its claim.", [
          "Delete",
          "Retain",
        ]),
        endpoint: object(endpointFields),
        additionalState,
        connection: object({
          endpoint: object({
            ...endpointFields,
            ssl: { type: "boolean", description: "The endpoint uses TLS." },
          }),
          additionalState,
        }),
        claimRef: { ...objectReference, description: "The bound ObjectBucketClaim." },
      }),
      status,
    },
    required: ["spec"],
    columns: [
      column("Storage-Class", ".spec.storageClassName"),
      column("Claim-Namespace", ".spec.claimRef.namespace"),
      column("Claim-Name", ".spec.claimRef.name"),
      column("Reclaim-Policy", ".spec.reclaimPolicy"),
      column("Phase", ".status.phase"),
    ],
    selectable: objectBucketFields,
  }),
];
