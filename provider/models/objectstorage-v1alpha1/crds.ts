import type { CustomResourceDefinition } from "../../kubernetes/crd";
import {
  type Schema,
  text,
  texts,
  definition,
  object,
  objectReference,
  textMap,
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
  ...text("What becomes of the backend's bucket: Retain or Delete."),
  default: "Retain",
};
const driverName = text("Name of the driver, as it reports it.");
const protocols = texts("Protocols by which the bucket is reached: S3, Azure or GCP.");

/**
 * The CRDs of objectstorage.k8s.io/v1alpha1. They validate exactly like those of COSI v0.2.2 and add printer
 * columns.
 */
export const definitions: readonly CustomResourceDefinition[] = [
  definition(group, {
    kind: bucketKind,
    scope: "Cluster",
    annotations: approval,
    fields: {
      spec: object(
        {
          bucketClaim: { ...objectReference, description: "The BucketClaim that the bucket is for." },
          bucketClassName: text("Name of the BucketClass that the bucket was made from."),
          deletionPolicy,
          driverName,
          existingBucketID: text(
            "Id of a bucket that the backend had before; empty for one made by the driver.",
          ),
          parameters: textMap("Parameters of the BucketClass, copied when the bucket was made."),
          protocols,
        },
        ["bucketClaim", "bucketClassName", "driverName", "protocols"],
      ),
      status: object({
        bucketID: text("Id of the bucket in the backend, as the driver gave it."),
        bucketReady: flag("The bucket exists in the backend."),
      }),
    },
    columns: [
      column("Driver", ".spec.driverName"),
      column("Policy", ".spec.deletionPolicy"),
      column("Ready", ".status.bucketReady", "boolean"),
    ],
  }),
  definition(group, {
    kind: bucketClassKind,
    scope: "Cluster",
    annotations: approval,
    fields: { deletionPolicy, driverName, parameters: textMap("Parameters for the driver's create call.") },
    required: ["deletionPolicy", "driverName"],
    columns: [column("Driver", ".driverName"), column("Policy", ".deletionPolicy")],
  }),
  definition(group, {
    kind: bucketClaimKind,
    scope: "Namespaced",
    annotations: approval,
    fields: {
      spec: object(
        {
          bucketClassName: text("Name of the BucketClass to make a bucket from."),
          existingBucketName: text(
            "Name of a Bucket object that stands for a bucket the backend has already.",
          ),
          protocols,
        },
        ["protocols"],
      ),
      status: object(
        {
          bucketName: text("Name of the Bucket object."),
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
  definition(group, {
    kind: bucketAccessKind,
    scope: "Namespaced",
    annotations: approval,
    fields: {
      spec: object(
        {
          bucketAccessClassName: text("Name of the BucketAccessClass."),
          bucketClaimName: text("Name of the BucketClaim in the same namespace."),
          credentialsSecretName: text("Name of the Secret that the credentials are written to."),
          protocol: text(
            "Protocol of the credentials; empty: the one of the credentials that the driver gives.",
          ),
          serviceAccountName: text("ServiceAccount that is given access, with authentication type IAM."),
        },
        ["bucketAccessClassName", "bucketClaimName", "credentialsSecretName"],
      ),
      status: object({
        accessGranted: flag("The Secret holds credentials that work."),
        accountID: text("Id of the account in the backend, as the driver gave it."),
      }),
    },
    columns: [
      column("Claim", ".spec.bucketClaimName"),
      column("Secret", ".spec.credentialsSecretName"),
      column("Granted", ".status.accessGranted", "boolean"),
    ],
  }),
  definition(group, {
    kind: bucketAccessClassKind,
    scope: "Cluster",
    annotations: approval,
    fields: {
      authenticationType: text("How workloads authenticate: Key or IAM."),
      driverName,
      parameters: textMap("Parameters for the driver's grant call."),
    },
    required: ["authenticationType", "driverName"],
    columns: [column("Driver", ".driverName"), column("Authentication", ".authenticationType")],
  }),
];
