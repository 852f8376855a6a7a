import { fieldAt, stringAt } from "../../kubernetes/fields";
import { describe, pathOf } from "../../kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
} from "../../models/objectstorage-v1alpha1/kinds";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { CosiError } from "../../util/errors";
import { nonEmpty } from "../../util/values";
import { storeBucketName } from "../bucket-access/planning/store-bucket-name";
import { requireAppAccessReplaceable } from "./access-checks";
import { model as accessModel } from "./bucket-access";
import { whyUndeleted, whyUnready } from "./claim-diagnosis";
import {
  bucketName,
  ClaimRepair,
  findBucket,
  hasControllerFinalizer,
  hasUnfinishedRepair,
  isBucketReady,
  possibleBucketNames,
  staticBucketName,
} from "./claim-repair";
import { bucketRules, requireNoAccesses, requireRetained } from "./claim-rules";
import type { ControlledKind, Observation, Operation } from "./kind";
import { controlledProvider } from "./lifecycle";
import { withMovedClaims } from "./move/kinds";
import { remainingObjects, requireClaimNotTerminating } from "./pending-deletion";
import type { ControlledOutputs, Provisioned } from "./state";
import { requireBucketOutlivesClaim } from "./static-bucket";
import { claimModel } from "./v1alpha2/bucket-claim";

/** Release 0.3.0 wrote the ID to Secrets. Where that can be a name, they must not change. */
function recordedName({
  storeBucketName: name,
  bucketId = "",
  bucketName: requestedName = "",
}: Provisioned): string {
  return name ?? storeBucketName({ bucketId, requestedName });
}

/** The sidecar requests the Bucket object's name and gives that name to workloads. Only a static Bucket has another. */
function nameAtStore({ object, bucket }: Observation): string {
  const requestedName = bucketName(object) ?? "";
  if (staticBucketName(object) === null) return requestedName;
  return storeBucketName({ bucketId: stringAt(bucket, "status", "bucketID") ?? "", requestedName });
}

/** The controller and the sidecar clean up only after a claim and a Bucket that they have finished. */
async function warnOfRemains(
  { client, warnings }: Operation,
  { object: claim, bucket: observed }: Observation,
  state: ControlledOutputs,
): Promise<void> {
  const bucket = bucketName(claim) === null ? await findBucket(client, claim) : observed;
  if (bucket === undefined) return;
  const name = bucket?.metadata.name ?? possibleBucketNames(claim).join(" or ");
  const manual = 'See "What a deletion can leave" in docs/claims-reference.md.';
  if (!hasControllerFinalizer(claim)) {
    const verb = bucket === null && fieldAt(claim, "status") === undefined ? "may remain" : "remain";
    warnings.warn(
      `the claim lacks the controller's finalizer, so Bucket ${name} and its data ${verb}. ${manual}`,
    );
  } else if (bucket === null ? !state.ready : !isBucketReady(bucket)) {
    warnings.warn(
      `Bucket ${name} was not seen ready. If the driver has created its bucket, that may remain at the store. ${manual}`,
    );
  }
}

const model: ControlledKind = {
  kind: bucketClaimKind,
  bucket: { ...bucketRules, kind: bucketKind, name: bucketName, isReady: isBucketReady },
  generated: () => [],
  // Deleting a claim without the finalizer leaks its bucket. An adopted claim is never deleted.
  isReady: (claim, { ready, adopted }) =>
    isBucketReady(claim) && bucketName(claim) !== null && (ready || adopted || hasControllerFinalizer(claim)),

  source(claim) {
    const name = staticBucketName(claim);
    return name === null
      ? { kind: bucketClassKind, name: stringAt(claim, "spec", "bucketClassName") ?? "" }
      : { kind: bucketKind, name };
  },

  read(observation, state) {
    const { object, bucket } = observation;
    const name = bucketName(object) ?? "";
    // A user who may not read the Bucket keeps what others have read.
    const known = state.bucketName === name ? state : undefined;
    return {
      bucketName: name,
      bucketId: stringAt(bucket, "status", "bucketID") ?? known?.bucketId ?? name,
      storeBucketName: nonEmpty(known && recordedName(known)) ?? nameAtStore(observation),
      driverName: stringAt(bucket, "spec", "driverName"),
    };
  },

  // The controller rebinds any Bucket that a claim names, and later deletes it with that claim.
  beforeCreate({ warnings }, claim, bucket) {
    const { metadata, spec } = claim;
    const existing = stringAt(spec, "existingBucketName");
    if (existing === null) return;
    if (bucket === undefined) {
      warnings.skipped({
        check: `that Bucket ${existing} is unbound and has the policy Retain`,
        needs: ["get", bucketKind],
        risk: "The controller takes it from any other claim, and under the policy Delete deletes its data with this claim.",
      });
      return;
    }
    const name = stringAt(bucket, "spec", "bucketClaim", "name");
    const bound =
      name === null
        ? null
        : pathOf({ namespace: stringAt(bucket, "spec", "bucketClaim", "namespace"), name });
    const prefix = `${describe(bucketClaimKind, metadata)} cannot bind ${describe(bucketKind, bucket.metadata)}`;
    if (bound !== null && bound !== pathOf(metadata)) {
      throw new CosiError("ForeignObject", `${prefix}, which belongs to claim ${bound}. Use another Bucket.`);
    }
    requireRetained(claim, bucket);
  },

  async beforeReplace(operation, claim, source, replacement) {
    await requireBucketOutlivesClaim(operation, replacement);
    await model.beforeCreate(operation, claim, source, replacement.news);
    await requireAppAccessReplaceable(operation, accessModel, source, replacement);
  },

  requireNotTerminating: requireClaimNotTerminating,
  deletionObstacle: remainingObjects,

  repair: (operation, claim, { namespace, uid, ready }, origin) =>
    new ClaimRepair(operation, {
      claim: { namespace, name: claim.metadata.name, uid },
      wasReady: ready,
      // Until the controller has written the Bucket's name, it has overwritten nothing.
      mayHaveMissedProof: origin === "resumed" && bucketName(claim) !== null,
      origin,
    }),

  inspect: ({ object }) => (hasUnfinishedRepair(object) ? ["the repair of its status is unfinished"] : []),

  // Without the claim, the sidecar cannot revoke the remaining accesses.
  async beforeDelete(operation, observation, state) {
    const risk = "The key of such an access can no longer be revoked.";
    await requireNoAccesses(operation, bucketAccessKind, observation.object, risk);
    await warnOfRemains(operation, observation, state);
    return undefined;
  },

  likelyCause: (observation, operation) =>
    observation.object.metadata.deletionTimestamp === undefined
      ? whyUnready(observation, operation)
      : whyUndeleted(observation),
};

export function createProvider(ctx: RunContext) {
  return controlledProvider(ctx, [model, withMovedClaims(claimModel)]);
}

export const provider = createProvider(processContext);
