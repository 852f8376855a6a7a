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
import { observedPolicy } from "../../deletion/decision";
import { CosiError, step } from "../../util/errors";
import { nonEmpty } from "../../util/values";
import { storeBucketName } from "../bucket-access/planning/store-bucket-name";
import { requireAppAccessReplaceable } from "./bucket-access";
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
import { ifAllowed, type ControlledKind, type Observation, type Operation } from "./kind";
import { controlledProvider } from "./lifecycle";
import { remainingObjects, requireClaimNotTerminating } from "./pending-deletion";
import type { ControlledOutputs, Provisioned } from "./state";
import {
  existingBucketOf,
  rejectKeptBucket,
  requireBucketOutlivesClaim,
  retainCommand,
} from "./static-bucket";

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
  const manual = 'See "What a deletion can leave" in docs/controller-mode.md.';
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
  bucket: {
    kind: bucketKind,
    name: bucketName,
    isReady: isBucketReady,
    // The class does not count: its policy may have changed since the Bucket was created.
    policies: ({ bucket }) => [observedPolicy(stringAt(bucket, "spec", "deletionPolicy"))],
    // No claim reuses a bucket by itself: the controller deletes even a static Bucket object along with its claim.
    namesExistingData: (inputs) => existingBucketOf(inputs) !== null,
    adoption: (id, order) =>
      (order === "createFirst" ? "make sure that the old claim's policy in force is Retain, " : "") +
      `remove the claim from the program, ask your platform team to create a claim for bucket ${id}, and adopt that ` +
      "claim (docs/teams.md#give-a-team-retained-data)",
    moveAdvice: ({ bucketName: name = "", bucketId = name }, news) => ({
      retain: `run \`${retainCommand(name)}\``,
      reuse: [null, name].includes(existingBucketOf(news))
        ? `wait until the old claim is deleted, ask your platform team to create a claim for bucket ${bucketId}, ` +
          "and adopt that claim (docs/teams.md#give-a-team-retained-data)"
        : `check that the Bucket object in existingBucketName has the status.bucketID of ${name} as its existingBucketID`,
    }),
    checkReplacement: rejectKeptBucket,
  },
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
  beforeCreate({ warnings }, { metadata, spec }, bucket) {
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
    if (stringAt(bucket, "spec", "deletionPolicy") === "Delete") {
      throw new CosiError("ObjectConflict", [
        `${prefix}: deleting the claim would delete existing data.`,
        step("Set the Bucket's deletionPolicy to Retain.", { do: "retain" }),
      ]);
    }
  },

  async beforeReplace(operation, claim, source, replacement) {
    await requireBucketOutlivesClaim(operation, replacement);
    await model.beforeCreate(operation, claim, source, replacement.news);
    await requireAppAccessReplaceable(operation, source, replacement);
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
    const { client, warnings } = operation;
    const { metadata } = observation.object;
    const accesses = await ifAllowed(
      client.list(bucketAccessKind, {
        namespace: metadata.namespace ?? "",
        fields: [["spec", "bucketClaimName"]],
      }),
    );
    if (accesses === null) {
      warnings.skipped({
        check: "that no BucketAccess still uses a deleted claim",
        needs: ["list", bucketAccessKind],
        risk: "The key of such an access can no longer be revoked.",
        isGeneral: true,
      });
    }
    const users = (accesses ?? []).filter(({ spec }) => stringAt(spec, "bucketClaimName") === metadata.name);
    if (users.length > 0) {
      throw new CosiError(
        "ObjectConflict",
        `${describe(bucketClaimKind, metadata)} is still used by BucketAccess ${users.map((access) => access.metadata.name).join(", ")}. Delete these first.`,
      );
    }
    await warnOfRemains(operation, observation, state);
    return undefined;
  },

  likelyCause: (observation, operation) =>
    observation.object.metadata.deletionTimestamp === undefined
      ? whyUnready(observation, operation)
      : whyUndeleted(observation),
};

export function createProvider(ctx: RunContext) {
  return controlledProvider(ctx, model);
}

export const provider = createProvider(processContext);
