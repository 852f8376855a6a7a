import type { CustomResourceDefinition } from "../../kubernetes/crd";
import {
  type Schema,
  string,
  stringList,
  defineCrd,
  object,
  objectReference,
  stringMap,
  flag,
  column,
} from "../../kubernetes/crd-schema";
import {
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
  group,
} from "./kinds";

/** Required for CRDs in k8s.io groups. The value is upstream's. */
const approval = {
  "api-approved.kubernetes.io":
    "https://github.com/kubernetes/enhancements/tree/master/keps/sig-storage/1979-object-storage-support",
};

const deletionPolicy: Schema = {
  ...string("What becomes of the backend's bucket: Retain or Delete."),
  default: "Retain",
};
const driverName = string("Name of the driver, as it reports it.");
const protocols = stringList("Protocols by which the bucket is reached: S3, Azure or GCP.");

/**
 * The CRDs of objectstorage.k8s.io/v1alpha1. They validate exactly like those of COSI v0.2.2 and add printer
 * columns.
 */
export const crds: readonly CustomResourceDefinition[] = [
  defineCrd(group, {
    kind: bucketKind,
    scope: "Cluster",
    annotations: approval,
    fields: {
      spec: object(
        {
          bucketClaim: { ...objectReference, description: "The BucketClaim that the bucket is for." },
          bucketClassName: string("Name of the BucketClass that the bucket was made from."),
          deletionPolicy,
          driverName,
          existingBucketID: string(
            "Id of a bucket that the backend had before; empty for one made by the driver.",
          ),
          parameters: stringMap("Parameters of the BucketClass, copied when the bucket was made."),
          protocols,
        },
        ["bucketClaim", "bucketClassName", "driverName", "protocols"],
      ),
      status: object({
        bucketID: string("Id of the bucket in the backend, as the driver gave it."),
        bucketReady: flag("The bucket exists in the backend."),
      }),
    },
    columns: [
      column("Driver", ".spec.driverName"),
      column("Policy", ".spec.deletionPolicy"),
      column("Ready", ".status.bucketReady", "boolean"),
    ],
  }),
  defineCrd(group, {
    kind: bucketClassKind,
    scope: "Cluster",
    annotations: approval,
    fields: { deletionPolicy, driverName, parameters: stringMap("Parameters for the driver's create call.") },
    required: ["deletionPolicy", "driverName"],
    columns: [column("Driver", ".driverName"), column("Policy", ".deletionPolicy")],
  }),
  defineCrd(group, {
    kind: bucketClaimKind,
    scope: "Namespaced",
    annotations: approval,
    fields: {
      spec: object(
        {
          bucketClassName: string("Name of the BucketClass to make a bucket from."),
          existingBucketName: string(
            "Name of a Bucket object that stands for a bucket the backend has already.",
          ),
          protocols,
        },
        ["protocols"],
      ),
      status: object(
        {
          bucketName: string("Name of the Bucket object."),
          bucketReady: flag("The bucket may be used."),
        },
        ["bucketReady"],
      ),
    },
    columns: [
      column("Class", ".spec.bucketClassName"),
      column("Bucket", ".status.bucketName"),
      column("Ready", ".status.bucketReady", "boolean"),
    ],
  }),
  defineCrd(group, {
    kind: bucketAccessKind,
    scope: "Namespaced",
    annotations: approval,
    fields: {
      spec: object(
        {
          bucketAccessClassName: string("Name of the BucketAccessClass."),
          bucketClaimName: string("Name of the BucketClaim in the same namespace."),
          credentialsSecretName: string("Name of the Secret that the credentials are written to."),
          protocol: string(
            "Protocol of the credentials; empty: the one of the credentials that the driver gives.",
          ),
          serviceAccountName: string("ServiceAccount that is given access, with authentication type IAM."),
        },
        ["bucketAccessClassName", "bucketClaimName", "credentialsSecretName"],
      ),
      status: object({
        accessGranted: flag("The Secret holds credentials that work."),
        accountID: string("Id of the account in the backend, as the driver gave it."),
      }),
    },
    columns: [
      column("Claim", ".spec.bucketClaimName"),
      column("Secret", ".spec.credentialsSecretName"),
      column("Granted", ".status.accessGranted", "boolean"),
    ],
  }),
  defineCrd(group, {
    kind: bucketAccessClassKind,
    scope: "Cluster",
    annotations: approval,
    fields: {
      authenticationType: string("How workloads authenticate: Key or IAM."),
      driverName,
      parameters: stringMap("Parameters for the driver's grant call."),
    },
    required: ["authenticationType", "driverName"],
    columns: [column("Driver", ".driverName"), column("Authentication", ".authenticationType")],
  }),
];
