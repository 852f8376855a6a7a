import { listAt, stringAt } from "../../../kubernetes/fields";
import { hasFinalizer, type KubernetesObject } from "../../../kubernetes/object";
import {
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
  finalizer,
} from "../../../models/objectstorage-v1alpha2/kinds";
import { ownProtocol, servedProtocol } from "../../../models/objectstorage-v1alpha2/protocols";
import { nonEmpty, readRecord } from "../../../util/values";
import { storeBucketName } from "../../bucket-access/planning/store-bucket-name";
import { requireAppAccessReplaceable } from "../access-checks";
import { accessesOf, bucketRules, requireNoAccesses } from "../claim-rules";
import type { ControlledKind, Observation, Operation } from "../kind";
import { bucketNameOf, pendingDeletionSteps, requireClaimNotTerminating } from "../pending-deletion";
import { requireBucketOutlivesClaim } from "../static-bucket";
import { accessModel } from "./bucket-access";
import {
  askForSidecarLog,
  finalDriverError,
  isProvisioned,
  kubectl,
  recreateAdvice,
  reportedProblem,
} from "./conditions";
import { requireTaggedApi } from "./dialect";
import { requireBindable, staticBucketName } from "./static-binding";

/** OS2-026: the controller keeps a deleted claim while it has this annotation. */
const inUseAnnotation = "objectstorage.k8s.io/has-bucketaccess-references";

function withProtocols(spec: Record<string, unknown>, convert: (protocol: unknown) => unknown) {
  const protocols = listAt(spec, "protocols").map(convert);
  return { ...spec, ...(protocols.length > 0 && { protocols }) };
}

/** OS2-054, OS2-059: under the policy Delete, deleting the claim deletes a bucket that it has never provisioned. */
function retryAdvice(claim: KubernetesObject): string {
  if (staticBucketName(claim) !== null) return "Then have the sidecar restarted, and run the command again.";
  return (
    `If the driver reports an existing bucket, also have the policy of Bucket ${bucketNameOf(claim) ?? ""} set to Retain. ` +
    `To try again, ${recreateAdvice(bucketClaimKind, claim)}`
  );
}

function whyUnready({ object: claim }: Observation): string {
  const problem = reportedProblem(claim);
  if (problem !== undefined) return `the claim was rejected with ${problem}`;
  const name = bucketNameOf(claim);
  return name === null
    ? "no COSI controller has bound the claim yet. Check that it is running, and that the class or the Bucket exists."
    : `the driver cannot ${staticBucketName(claim) === null ? "create" : "find"} the bucket, or its sidecar is not running. ${askForSidecarLog(name)}`;
}

async function whyUndeleted({ object: claim }: Observation, { client }: Operation): Promise<string> {
  const { name, annotations = {} } = claim.metadata;
  if (!hasFinalizer(claim, finalizer)) return "another finalizer holds the claim.";
  if (inUseAnnotation in annotations) {
    const users = await accessesOf(client, accessModel.kind, claim);
    if (users !== null && users.length > 0)
      return `the claim waits for the deletion of BucketAccess ${users.join(", ")}.`;
    // OS2-056: accesses that are deleted at the same time can leave it behind.
    const patch = { metadata: { annotations: { [inUseAnnotation]: null } } };
    return (
      `the controller still marks the claim as used. If it is running and no BucketAccess names the claim, run: ` +
      `${kubectl("patch", bucketClaimKind, claim)} --type=merge -p '${JSON.stringify(patch)}'`
    );
  }
  return (
    "the driver cannot delete the bucket (it may not be empty), or the controller or sidecar is not running. " +
    `${askForSidecarLog(bucketNameOf(claim) ?? name)} For a bucket that has objects, see ${pendingDeletionSteps}.`
  );
}

export const claimModel: ControlledKind = {
  kind: bucketClaimKind,
  writesNoEvents: true,
  // OS2-032: a claim is provisioned only after its Bucket.
  bucket: { ...bucketRules, kind: bucketKind, name: bucketNameOf, isReady: () => true },
  toSpec: (spec) => withProtocols(spec, servedProtocol),
  ownSpec: ({ spec }) => withProtocols(readRecord(spec), ownProtocol),
  generated: () => [],
  isReady: (claim) => isProvisioned(claim) && bucketNameOf(claim) !== null,
  failure: (claim) => finalDriverError(bucketClaimKind, claim, retryAdvice(claim)),

  source(claim) {
    const name = staticBucketName(claim);
    return name === null
      ? { kind: bucketClassKind, name: stringAt(claim, "spec", "bucketClassName") ?? "" }
      : { kind: bucketKind, name };
  },

  read({ object, bucket }, state) {
    const name = bucketNameOf(object) ?? "";
    // A user who may not read the Bucket keeps what others have read.
    const known = state.bucketName === name ? state : undefined;
    const bucketId = stringAt(bucket, "status", "bucketID") ?? known?.bucketId;
    const guessedId = staticBucketName(object) === null ? name : "";
    return {
      bucketName: name,
      bucketId: bucketId ?? name,
      storeBucketName:
        stringAt(bucket, "status", "bucketInfo", "BUCKET_NAME") ??
        (known === undefined ? undefined : (nonEmpty(known.storeBucketName) ?? "")) ??
        storeBucketName({ bucketId: bucketId ?? guessedId, requestedName: name }),
      driverName: stringAt(bucket, "spec", "driverName"),
    };
  },

  requireUsable: requireTaggedApi,
  beforeCreate: requireBindable,

  async beforeReplace(operation, claim, source, replacement) {
    await requireBucketOutlivesClaim(operation, replacement);
    requireBindable(operation, claim, source);
    await requireAppAccessReplaceable(operation, accessModel, source, replacement);
  },

  requireNotTerminating: requireClaimNotTerminating,

  // OS2-044: the claim stays provisioned. No update could repair this, so it is no drift.
  inspect({ object, bucket }, warnings) {
    const name = bucketNameOf(object);
    if (name !== null && bucket === undefined)
      warnings.warn(
        `its Bucket object ${name} no longer exists, so no new key can be granted. Ask your platform team to restore it.`,
      );
    return [];
  },

  // OS2-048: the deletion would wait for those accesses, and could not be cancelled.
  async beforeDelete(operation, { object }) {
    await requireNoAccesses(operation, accessModel.kind, object, "The deletion then waits for that access.");
    return undefined;
  },

  likelyCause: (observation, operation) =>
    observation.object.metadata.deletionTimestamp === undefined
      ? whyUnready(observation)
      : whyUndeleted(observation, operation),
};
