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

/** Operators write `null` for an empty map. */
const nullableMap = (description: string): Schema => ({ ...stringMap(description), nullable: true });

/** No enum, because the two dialects differ in case. */
const status = object({ phase: string("Phase of the object: Pending, Bound, Released or Failed.") });

const storageClassName = "Name of the StorageClass, which says where buckets come from.";

const endpointFields: Readonly<Record<string, Schema>> = {
  bucketHost: string("Host of the object store, without scheme and port."),
  bucketPort: { type: "integer", description: "Port of the object store." },
  bucketName: string("Name of the bucket in the backend."),
  region: string("Region of the bucket."),
  subRegion: string("Part of the region."),
  additionalConfig: nullableMap("Further data of the provisioner."),
};

const additionalState = nullableMap("What the provisioner has to know when the bucket goes.");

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
          bucketName: string("Name of the bucket in the backend: the one that is wanted, then the real one."),
          generateBucketName: string("What the name of a new bucket begins with."),
          additionalConfig: nullableMap("Further data for the provisioner."),
          objectBucketName: string("Name of the ObjectBucket; written when it exists."),
        },
        ["storageClassName"],
      ),
      status,
    },
    required: ["spec"],
    columns: [column("Storage-Class", ".spec.storageClassName"), column("Phase", ".status.phase")],
  }),
  defineCrd(group, {
    kind: objectBucketKind,
    scope: "Cluster",
    shortNames: ["ob", "obs"],
    fields: {
      spec: object({
        storageClassName: string(storageClassName),
        reclaimPolicy: oneOf("What becomes of the bucket when its claim goes.", ["Delete", "Retain"]),
        endpoint: object(endpointFields),
        additionalState,
        connection: object({
          endpoint: object({
            ...endpointFields,
            ssl: { type: "boolean", description: "The object store is reached by TLS." },
          }),
          additionalState,
        }),
        claimRef: { ...objectReference, description: "The ObjectBucketClaim that the bucket is for." },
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
  }),
];
