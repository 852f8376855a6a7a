import type { Model } from "../../lifecycle/model";
import { finalizer } from "../cosi-proposals/objects";
import { ContentHooks } from "./bucket-hooks";
import { crdsFor } from "./crds";
import { kindsOf } from "./kinds";

/** The API model of the COSI proposal of 2020-02-27. */
export function createModel(group: string): Model {
  const kinds = kindsOf(group);
  return {
    requests: { bucket: kinds.bucket.kind, access: kinds.bucket.kind },
    namesProvisioners: true,
    grantsAtCreate: true,
    retentionAdvice: 'set releasePolicy of the Bucket to "Retain" and run pulumi up before this change',
    advice: {
      policyInput: "releasePolicy",
      existingId: "bucketIdentifier of the BucketClass",
      isExistingIdOfClass: true,
      nameTaken:
        "choose another bucketPrefix, or use the existing bucket through a new BucketClass that names it in bucketIdentifier",
      adoption: (id) =>
        `give the Bucket a new BucketClass whose bucketIdentifier has bucketName: ${JSON.stringify(id)}`,
    },
    crds: crdsFor(group),
    finalizers: [finalizer],
    bucket: (ctx, objects, request) => new ContentHooks(ctx, kinds, objects, request),
  };
}
