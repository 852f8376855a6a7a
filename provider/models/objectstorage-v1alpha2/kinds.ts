// The kinds of COSI v0.3.0-rc1. They have the names of v1alpha1's, so a cluster has only one of the two versions.
import type { KubernetesKind } from "../../kubernetes/object";

export const apiVersion = "objectstorage.k8s.io/v1alpha2";

const kindOf = (kind: string, plural: string): KubernetesKind => ({ apiVersion, kind, plural });

export const bucketKind = kindOf("Bucket", "buckets");
export const bucketClassKind = kindOf("BucketClass", "bucketclasses");
export const bucketClaimKind = kindOf("BucketClaim", "bucketclaims");
export const bucketAccessKind = kindOf("BucketAccess", "bucketaccesses");
export const bucketAccessClassKind = kindOf("BucketAccessClass", "bucketaccessclasses");

/** OS2-025: on claims, Buckets, accesses and Secrets. */
export const finalizer = "objectstorage.k8s.io/protection";
