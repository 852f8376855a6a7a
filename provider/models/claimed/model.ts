import type { CustomResourceDefinition } from "../../kubernetes/crd";
import type { Model } from "../../lifecycle/model";
import { ClaimedAccessHooks } from "./access-hooks";
import { ClaimedBucketHooks } from "./bucket-hooks";
import type { ClaimedApi } from "./claimed-api";
import { claimedSecretHooks } from "./secret-hooks";

export function claimedModel(api: ClaimedApi, crds: readonly CustomResourceDefinition[]): Model {
  const { kinds, terms } = api;
  const { kind } = kinds.bucket;
  const renaming =
    api.nameInput === undefined ? `rename the ${kinds.claim.kind}` : `set another ${api.nameInput}`;
  return {
    requests: { bucket: kinds.claim.kind, access: kinds.access.kind },
    namesProvisioners: false,
    grantsAtCreate: false,
    retentionAdvice:
      `set the ${terms.claim}'s deletionPolicy to "Retain" and run pulumi up before this change (editing the class ` +
      `changes no existing ${terms.bucket})`,
    advice: {
      policyInput: "deletionPolicy",
      existingId: `existing${kind}Id of a static ${kind}`,
      nameTaken:
        `${renaming} to get a new ${terms.bucket}, or declare a static ${kind} with ` +
        `existing${kind}Id and pass it to the ${kinds.claim.kind} as existing${kind}`,
    },
    crds,
    finalizers: Object.values(api.finalizers),
    // The guard of a chosen name is checked before the claim. If the name is new to it, a failed change is being
    // reverted, and the bucket is already released.
    requestsName: (ctx, { kubernetes, claim, bucket: { name } }, resource) =>
      api.nameInput !== undefined &&
      claim !== null &&
      ctx.objectWriters.writerOf({ kubernetes, kind: kinds.bucket, name }) !== undefined &&
      !ctx.objectWriters.isNewName({ resource, kind: kinds.bucket, name }),
    bucket: (ctx, objects, request) => new ClaimedBucketHooks(ctx, api, objects, request),
    access: (ctx, objects) => new ClaimedAccessHooks(ctx, api, objects),
    secret: (ctx, objects) => claimedSecretHooks(ctx, api, objects),
  };
}
