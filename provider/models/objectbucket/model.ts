import type { Model } from "../../lifecycle/model";
import { ClaimAccessHooks, claimSecretHooks } from "./access-hooks";
import { ClaimBucketHooks } from "./bucket-hooks";
import { crds } from "./crds";
import { adoption } from "./empty-data";
import { finalizer, objectBucketClaimKind } from "./kinds";

export function createModel(): Model {
  return {
    requests: { bucket: objectBucketClaimKind.kind, access: objectBucketClaimKind.kind },
    // A StorageClass names the provisioner that a driver serves, not the driver.
    namesProvisioners: false,
    grantsAtCreate: "either",
    retentionAdvice: 'set reclaimPolicy of the claim to "Retain" and run pulumi up before this change',
    moveAdvice: adoption,
    advice: {
      policyInput: "reclaimPolicy",
      takesSettings: true,
      existingId: "parameters.bucketName of the StorageClass",
      isExistingIdOfClass: true,
      nameTaken: 'choose another bucketName, or set onExistingBucket to "adopt"',
      adoption,
    },
    crds,
    finalizers: [finalizer],
    bucket: (ctx, objects, request) => new ClaimBucketHooks(ctx, objects, request),
    access: (ctx, objects) => new ClaimAccessHooks(ctx, objects),
    secret: claimSecretHooks,
  };
}
