import type { KubernetesKind } from "../../kubernetes/object";

export const group = "objectstorage.k8s.io";
export const apiVersion = `${group}/v1alpha1`;

/** Stored in the state. */
export const modelName = apiVersion;

export const bucketKind: KubernetesKind = { apiVersion, kind: "Bucket", plural: "buckets" };
export const bucketClassKind: KubernetesKind = { apiVersion, kind: "BucketClass", plural: "bucketclasses" };
export const bucketClaimKind: KubernetesKind = { apiVersion, kind: "BucketClaim", plural: "bucketclaims" };
export const bucketAccessKind: KubernetesKind = {
  apiVersion,
  kind: "BucketAccess",
  plural: "bucketaccesses",
};
export const bucketAccessClassKind: KubernetesKind = {
  apiVersion,
  kind: "BucketAccessClass",
  plural: "bucketaccessclasses",
};

/** Finalizers of COSI v0.2.2. */
export const finalizers = {
  claim: "cosi.objectstorage.k8s.io/bucketclaim-protection",
  bucket: "cosi.objectstorage.k8s.io/bucket-protection",
  bucketInUse: "cosi.objectstorage.k8s.io/bucketaccess-bucket-protection",
  access: "cosi.objectstorage.k8s.io/bucketaccess-protection",
  secret: "cosi.objectstorage.k8s.io/secret-protection",
} as const;

/** The Deployment of the upstream COSI controller. */
export const controllerDeployment = "container-object-storage-controller";
