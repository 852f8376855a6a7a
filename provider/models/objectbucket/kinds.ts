import type { KubernetesKind } from "../../kubernetes/object";

/** Group and version of object bucket claims. Source: Rook, object bucket provisioning design. */
export const group = "objectbucket.io";
export const apiVersion = `${group}/v1alpha1`;

/** Stored in the state. */
export const modelName = apiVersion;

export const objectBucketClaimKind: KubernetesKind = {
  apiVersion,
  kind: "ObjectBucketClaim",
  plural: "objectbucketclaims",
};
export const objectBucketKind: KubernetesKind = {
  apiVersion,
  kind: "ObjectBucket",
  plural: "objectbuckets",
};
export const storageClassKind: KubernetesKind = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  plural: "storageclasses",
};

/** OBC-059: set on the claim, ObjectBucket, Secret and ConfigMap. */
export const finalizer = "objectbucket.io/finalizer";

/** On a claim: the id of its account. Empty while the grant is pending. */
export const accountAnnotation = "pulumi-cosi/account";

/** On a claim: the id of the last revoked account, until the next grant. */
export const accountRevokedAnnotation = "pulumi-cosi/account-ended";

/** On a claim: the error of the last run. */
export const lastErrorAnnotation = "pulumi-cosi/last-error";

/** On an ObjectBucket: `claimRef` as JSON, if the installed CRD prunes that field. */
export const claimRefAnnotation = "pulumi-cosi/claim-ref";

/** The default provisioner is this prefix and the driver's name. */
export const provisionerPrefix = "cosi.objectbucket.io/";
