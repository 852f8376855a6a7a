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
import { bucketIdFields } from "../claimed/named-bucket";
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
  ...string("Whether the backend bucket is retained or deleted: Retain or Delete."),
  default: "Retain",
};
const driverName = string("Name that the driver reports.");
const protocols = stringList("Protocols that the bucket must support: S3, Azure or GCP.");

/**
 * The CRDs of objectstorage.k8s.io/v1alpha1. They validate exactly like those of COSI v0.2.2 and add printer
 * columns and selectable fields.
 */
export const crds: readonly CustomResourceDefinition[] = [
  defineCrd(group, {
    kind: bucketKind,
    scope: "Cluster",
    annotations: approval,
    fields: {
      spec: object(
        {
          bucketClaim: { ...objectReference, description: "The bound BucketClaim." },
          bucketClassName: string("Name of the BucketClass that the bucket was created from."),
          deletionPolicy,
          driverName,
          existingBucketID: string("ID of an existing bucket. Empty if the driver created the bucket."),
          parameters: stringMap("Parameters of the BucketClass, copied at creation."),
          protocols,
        },
        ["bucketClaim", "bucketClassName", "driverName", "protocols"],
      ),
      status: object({
        bucketID: string("Bucket ID that the driver returned."),
        bucketReady: flag("The bucket exists in the backend."),
      }),
    },
    columns: [
      column("Driver", ".spec.driverName"),
      column("Policy", ".spec.deletionPolicy"),
      column("Ready", ".status.bucketReady", "boolean"),
    ],
    selectable: bucketIdFields,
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
          bucketClassName: string("Name of the BucketClass for a new bucket."),
          existingBucketName: string("Name of the Bucket object of an existing bucket."),
          protocols,
        },
        ["protocols"],
      ),
      status: object(
        {
          bucketName: string("Name of the Bucket object."),
          bucketReady: flag("The bucket is ready for use."),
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
          protocol: string("Protocol of the credentials. Defaults to the one that the driver returns."),
          serviceAccountName: string("ServiceAccount that is given access, with authentication type IAM."),
        },
        ["bucketAccessClassName", "bucketClaimName", "credentialsSecretName"],
      ),
      status: object({
        accessGranted: flag("The Secret contains valid credentials."),
        accountID: string("Account ID that the driver returned."),
      }),
    },
    columns: [
      column("Claim", ".spec.bucketClaimName"),
      column("Secret", ".spec.credentialsSecretName"),
      column("Granted", ".status.accessGranted", "boolean"),
    ],
    selectable: ["spec.bucketClaimName"],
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
