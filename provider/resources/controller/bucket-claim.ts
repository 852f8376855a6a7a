import { stringAt } from "../../kubernetes/fields";
import { describe, pathOf, type KubernetesObject } from "../../kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
  finalizers,
} from "../../models/objectstorage-v1alpha1/kinds";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { observedPolicy } from "../../deletion/decision";
import { CosiError } from "../../util/errors";
import { nonEmpty } from "../../util/values";
import { storeBucketName } from "../bucket-access/store-bucket-name";
import {
  ClaimRepair,
  hasControllerFinalizer,
  hasUnfinishedRepair,
  isBucketReady,
  repairAdvice,
  repairPending,
  staticBucketName,
} from "./claim-repair";
import { ifAllowed, type ControlledKind, type Observation } from "./kind";
import { controlledProvider } from "./lifecycle";
import type { Provisioned } from "./state";

const bucketName = (claim: KubernetesObject) => stringAt(claim, "status", "bucketName");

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

const model: ControlledKind = {
  kind: bucketClaimKind,
  bucket: {
    kind: bucketKind,
    name: bucketName,
    isReady: isBucketReady,
    // The class does not count: its policy may have changed since the Bucket was created.
    policies: ({ bucket }) => [observedPolicy(stringAt(bucket, "spec", "deletionPolicy"))],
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
      throw new CosiError(
        "ObjectConflict",
        `${prefix}: deleting the claim would delete existing data. Set the Bucket's deletionPolicy to Retain.`,
      );
    }
  },

  repair: (operation, claim, { namespace, uid, ready, repairStatus }, isResumed) =>
    new ClaimRepair(operation, {
      claim: { namespace, name: claim.metadata.name, uid },
      wasReady: ready,
      // Until the controller has written the Bucket's name, it has overwritten nothing.
      mayHaveMissedProof: isResumed && bucketName(claim) !== null,
      isEnabled: repairStatus !== false,
    }),

  inspect: ({ object }) => (hasUnfinishedRepair(object) ? ["the repair of its status is unfinished"] : []),

  // Without the claim, the sidecar cannot revoke the remaining accesses.
  async beforeDelete({ client, warnings }, { object }) {
    const { metadata } = object;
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
    const name = bucketName(object);
    if (name !== null && !hasControllerFinalizer(object))
      warnings.warn(`the claim lacks the controller's finalizer, so Bucket ${name} and its data remain.`);
    return undefined;
  },

  likelyCause({ object, bucket }) {
    const { namespace = "", name, deletionTimestamp } = object.metadata;
    if (deletionTimestamp !== undefined) {
      return "the driver cannot delete the bucket (it may not be empty), or the controller or sidecar is not running.";
    }
    if (bucketName(object) === null)
      return "no COSI controller has processed the claim yet. Unless many claims are waiting, check that it is running and that the class exists.";
    if (isBucketReady(object) && !hasControllerFinalizer(object)) {
      const patch = { metadata: { finalizers: [...(object.metadata.finalizers ?? []), finalizers.claim] } };
      return (
        "the controller has not added its finalizer yet, without which deleting the claim leaks the bucket. If it never does, run: " +
        `kubectl patch bucketclaim ${name} -n ${namespace} --type=merge -p '${JSON.stringify(patch)}'`
      );
    }
    if (hasUnfinishedRepair(object)) return repairPending;
    if (isBucketReady(bucket)) return `the Bucket is ready, but ${repairAdvice(object)}`;
    const failure = "the driver cannot create the bucket, or its sidecar is not running.";
    return bucket === null
      ? `${failure} You may not get buckets. If an administrator finds the Bucket ready, ${repairAdvice(object)}`
      : failure;
  },
};

export function createProvider(ctx: RunContext) {
  return controlledProvider(ctx, model);
}

export const provider = createProvider(processContext);
