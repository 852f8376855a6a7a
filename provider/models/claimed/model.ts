import type { CustomResourceDefinition } from "../../kubernetes/crd";
import type { Model } from "../../lifecycle/model";
import { GrantedAccessObserver } from "./access-observer";
import { ClaimedBucketObserver } from "./bucket-observer";
import type { ClaimedApi } from "./claimed-api";
import { AccessSecretObserver } from "./secret-observer";

/** The API model of these names. */
export function claimedModel(api: ClaimedApi, definitions: readonly CustomResourceDefinition[]): Model {
  const { kinds, words } = api;
  const { kind } = kinds.bucket;
  return {
    requests: { bucket: kinds.claim.kind, access: kinds.access.kind },
    namesProvisioners: false,
    grantsAtCreate: false,
    wayToKeepData:
      `set the ${words.claim}'s deletionPolicy to "Retain" and run pulumi up before this change (editing the class ` +
      `changes no existing ${words.bucket})`,
    advice: {
      policyInput: "deletionPolicy",
      existingId: `existing${kind}Id of a static ${kind}`,
      nameTaken:
        `rename the ${kinds.claim.kind} to get a new ${words.bucket}, or declare a static ${kind} with ` +
        `existing${kind}Id and pass it to the ${kinds.claim.kind} as existing${kind}`,
    },
    definitions,
    finalizers: Object.values(api.finalizers),
    observeBucket: (ctx, objects, request) => new ClaimedBucketObserver(ctx, api, objects, request),
    observeAccess: (ctx, objects) => new GrantedAccessObserver(ctx, api, objects),
    observeSecret: (ctx, objects) => new AccessSecretObserver(ctx, api, objects),
  };
}
