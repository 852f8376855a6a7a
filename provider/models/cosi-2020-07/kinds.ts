import { groupedModel, kindsIn } from "../../lifecycle/group-of-model";

export const defaultGroup = "cosi.io";

/** Source: COSI proposal of 2020-07-08, APIs. */
export function kindsOf(group: string) {
  return kindsIn(group, [
    "Bucket",
    "BucketClass",
    "BucketRequest",
    "BucketAccess",
    "BucketAccessClass",
    "BucketAccessRequest",
  ]);
}

export type Kinds = ReturnType<typeof kindsOf>;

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
