import type { CustomResourceDefinition } from "../../kubernetes/crd";
import type { Model } from "../../lifecycle/model";
import { ClaimedAccessHooks } from "./access-hooks";
import { ClaimedBucketHooks } from "./bucket-hooks";
import type { ClaimedApi } from "./claimed-api";
import { claimedSecretHooks } from "./secret-hooks";

export function claimedModel(api: ClaimedApi, crds: readonly CustomResourceDefinition[]): Model {
  const { kinds, terms } = api;
  const { kind } = kinds.bucket;
  const { nameInput } = api;
  const claim = kinds.claim.kind;
  const binding = `pass it to the ${claim} as existing${kind}, without the class`;
  const isCosi = kind === "Bucket";
  const classMove =
    `Move the ${terms.claim}'s class or class name, and any driver, to the static ${kind}` +
    (isCosi
      ? ", and repeat its protocols there. Move any settings there too, and remove any deletionPolicy, bucketName " +
        "and bucketNamePrefix from the claim"
      : `. Remove any deletionPolicy, waitUntilReady and readyTimeoutSeconds from the ${terms.claim}`);
  // Until the claim is replaced, its own Bucket object has the chosen name, also after a rejected create. A static
  // Bucket therefore needs another name, which BucketInfo would hand to the workloads.
  const nameTaken =
    nameInput === undefined
      ? `rename the ${claim} to get a new ${terms.bucket}, or declare a static ${kind} with existing${kind}Id and ${binding}`
      : `set another ${nameInput} to get a new ${terms.bucket}, or declare a static ${kind} with existing${kind}Id, ` +
        `whose own name must differ from the ${terms.bucket}'s. Then ${binding} and ${nameInput}, and set ` +
        `bucketInfoName: "id" on the ${terms.claim}'s accesses`;
  return {
    requests: { bucket: kinds.claim.kind, access: kinds.access.kind },
    namesProvisioners: false,
    grantsAtCreate: false,
    retentionAdvice: `set the ${terms.claim}'s deletionPolicy to "Retain" and run pulumi up before this change`,
    // During the move, the old claim's Bucket object still has the bucket's name.
    moveAdvice: (id) =>
      `declare a static ${kind} with existing${kind}Id: ${JSON.stringify(id)}, whose own name must differ from the ` +
      `${terms.bucket}'s. Then ${binding}${isCosi ? `, and set bucketInfoName: "id" on the claim's accesses` : ""}. ${classMove}`,
    otherClaimChanges: `a change to the ${terms.claim}'s ${isCosi ? "bucketClass, existingBucket or protocols" : "deploymentClass or existingDeployment"}`,
    advice: {
      policyInput: "deletionPolicy",
      takesSettings: isCosi,
      existingId: `existing${kind}Id of a static ${kind}`,
      nameTaken: `${nameTaken}. ${classMove}`,
      adoption: (id) =>
        `declare a static ${kind} with name: ${JSON.stringify(id)} and existing${kind}Id: ${JSON.stringify(id)}, and ${binding}. ${classMove}`,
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
