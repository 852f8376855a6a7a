// The kinds of COSI v0.3.0-rc1. They have the names of v1alpha1's, so a cluster has only one of the two versions.
import type { KubernetesKind } from "../../kubernetes/object";
import * as v1alpha1 from "../objectstorage-v1alpha1/kinds";

export const apiVersion = `${v1alpha1.group}/v1alpha2`;

export const bucketKind: KubernetesKind = { ...v1alpha1.bucketKind, apiVersion };
export const bucketClassKind: KubernetesKind = { ...v1alpha1.bucketClassKind, apiVersion };
export const bucketClaimKind: KubernetesKind = { ...v1alpha1.bucketClaimKind, apiVersion };
export const bucketAccessKind: KubernetesKind = { ...v1alpha1.bucketAccessKind, apiVersion };
export const bucketAccessClassKind: KubernetesKind = { ...v1alpha1.bucketAccessClassKind, apiVersion };

/** OS2-025: on claims, Buckets, accesses and Secrets. */
export const finalizer = `${v1alpha1.group}/protection`;
