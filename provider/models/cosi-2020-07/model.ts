import type { Model } from "../../lifecycle/model";
import { finalizer } from "../cosi-proposals/objects";
import { RequestedAccessHooks } from "./access-hooks";
import { RequestedBucketHooks } from "./bucket-hooks";
import { crdsFor } from "./crds";
import { kindsOf } from "./kinds";
import { requestedSecretHooks } from "./secret-hooks";

/** The API model of the COSI proposal of 2020-07-08. */
export function createModel(group: string): Model {
  const kinds = kindsOf(group);
  return {
    requests: { bucket: kinds.bucketRequest.kind, access: kinds.bucketAccessRequest.kind },
    namesProvisioners: true,
    grantsAtCreate: false,
    retentionAdvice: "revert the change and add a BucketRequest with a new name",
    advice: {
      policyInput: "releasePolicy",
      existingId: "the bucket name in the protocol of a static Bucket",
      nameTaken:
        "rename the BucketRequest to get a new bucket, or declare a static Bucket for the existing one and name it in " +
        "bucketInstanceName of a new BucketRequest",
      adoption: (id) =>
        `declare a static Bucket whose protocol has bucketName: ${JSON.stringify(id)}, and name it in ` +
        "bucketInstanceName of a new BucketRequest",
    },
    crds: crdsFor(group),
    finalizers: [finalizer],
    bucket: (ctx, objects, request) => new RequestedBucketHooks(ctx, kinds, objects, request),
    access: (ctx, objects) => new RequestedAccessHooks(ctx, kinds, objects),
    secret: (ctx, objects) => requestedSecretHooks(ctx, kinds, objects),
  };
}
