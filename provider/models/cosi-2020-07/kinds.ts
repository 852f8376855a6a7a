import type { KubernetesKind } from "../../kubernetes/object";
import { groupedModel } from "../../lifecycle/group-of-model";

export const defaultGroup = "cosi.io";
const version = "v1alpha1";

/** Source: COSI proposal of 2020-07-08, APIs. */
export interface Kinds {
  readonly group: string;
  readonly apiVersion: string;
  readonly bucket: KubernetesKind;
  readonly bucketClass: KubernetesKind;
  readonly bucketRequest: KubernetesKind;
  readonly bucketAccess: KubernetesKind;
  readonly bucketAccessClass: KubernetesKind;
  readonly bucketAccessRequest: KubernetesKind;
}

export function kindsOf(group: string): Kinds {
  const apiVersion = `${group}/${version}`;
  const kind = (name: string, plural: string): KubernetesKind => ({ apiVersion, kind: name, plural });
  return {
    group,
    apiVersion,
    bucket: kind("Bucket", "buckets"),
    bucketClass: kind("BucketClass", "bucketclasses"),
    bucketRequest: kind("BucketRequest", "bucketrequests"),
    bucketAccess: kind("BucketAccess", "bucketaccesses"),
    bucketAccessClass: kind("BucketAccessClass", "bucketaccessclasses"),
    bucketAccessRequest: kind("BucketAccessRequest", "bucketaccessrequests"),
  };
}

export const { modelNameOf, groupOfModel, kindsOfModel } = groupedModel("cosi-2020-07:", kindsOf);

/** On a Bucket: `<namespace>/<name>/<uid>` of the BucketRequest that created it. */
export const requestAnnotation = "pulumi-cosi/bucket-request";

/** On a BucketAccess: `<namespace>/<name>/<uid>` of its BucketAccessRequest. */
export const accessRequestAnnotation = "pulumi-cosi/bucket-access-request";

/** On a Bucket: the driver's provider context as JSON, which is sent back in every call. */
export const contextAnnotation = "pulumi-cosi/provider-context";

/**
 * Prefix of the annotations that record pending grants on a Bucket. The value is the future binding. It already
 * counts as a binding, so that the bucket is not deleted during a grant.
 */
export const grantingAnnotation = "pulumi-cosi/granting-";

/** On a BucketAccess: the indexes of the revoked credentials, as JSON. */
export const revokedAnnotation = "pulumi-cosi/revoked";
