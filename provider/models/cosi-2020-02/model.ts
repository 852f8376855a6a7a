import type { Model } from "../../lifecycle/model";
import { ContentHooks } from "./bucket-hooks";
import { definitionsFor } from "./crds";
import { finalizer, kindsOf } from "./kinds";

/** The API of the COSI proposal of 2020-02-27, in a group. */
export function cosi202002Model(group: string): Model {
  const kinds = kindsOf(group);
  return {
    requests: { bucket: kinds.bucket.kind, access: kinds.bucket.kind },
    namesProvisioners: true,
    grantsAtCreate: true,
    wayToKeepData: 'set releasePolicy of the Bucket to "Retain" and run pulumi up before this change',
    advice: {
      policyInput: "releasePolicy",
      existingId: "bucketIdentifier of the BucketClass",
      nameTaken:
        "choose another bucketPrefix, or use the existing bucket through a BucketClass that names it in bucketIdentifier",
    },
    definitions: definitionsFor(group),
    finalizers: [finalizer],
    bucket: (ctx, objects, request) => new ContentHooks(ctx, kinds, objects, request),
  };
}
