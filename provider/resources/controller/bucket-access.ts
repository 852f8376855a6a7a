import { decoded, secretFormat } from "../../kubernetes/data-object-format";
import { fieldAt, stringAt } from "../../kubernetes/fields";
import { hasFinalizer, secretKind, type KubernetesObject } from "../../kubernetes/object";
import {
  bucketAccessClassKind,
  bucketAccessKind,
  bucketKind,
  finalizers,
} from "../../models/objectstorage-v1alpha1/kinds";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { getClaim, requireGrantable } from "./access-checks";
import { parseBucketInfo } from "./bucket-info";
import { overwrittenStatus } from "./claim-diagnosis";
import { ClaimRepair, isBucketReady } from "./claim-repair";
import { ifAllowed, type ControlledKind, type Observation } from "./kind";
import { releaseCommand } from "./kubectl";
import { controlledProvider } from "./lifecycle";
import { withMovedAccesses } from "./move/kinds";
import { accessModel } from "./v1alpha2/bucket-access";

const secretName = (access: KubernetesObject) => stringAt(access, "spec", "credentialsSecretName") ?? "";

const isGranted = (access: KubernetesObject) => fieldAt(access, "status", "accessGranted") === true;

/** A grant that takes longer from its Secret to its status was probably interrupted. */
const maxGrantSeconds = 30;

/** The name that the sidecar sends to the driver. The driver chooses the account's ID. */
const accountName = ({ metadata: { uid = "" } }: KubernetesObject) => `ba-${uid}`;

/**
 * The sidecar calls the driver, creates the Secret, adds its finalizer, and only then records the account. It cannot
 * revoke the key of an access that is deleted in between.
 */
function isHalfGranted({ object, generated: [secret] }: Observation): boolean {
  const isProtected =
    hasFinalizer(object, finalizers.access) ||
    (secret !== undefined && hasFinalizer(secret, finalizers.secret));
  return isProtected && !isGranted(object);
}

function unrecordedKey({ object, generated: [secret] }: Observation): string {
  const cause =
    object.metadata.deletionTimestamp === undefined
      ? "the sidecar has issued a key but not recorded it, and cannot revoke it before it has. Check that the sidecar is running. If it cannot finish,"
      : "the access was deleted before the sidecar had recorded its key. To finish the deletion,";
  return [
    `${cause} revoke the account that was requested as ${accountName(object)} at the store, and run:`,
    ...(secret === undefined
      ? []
      : [
          releaseCommand(secretKind, secret, finalizers.secret),
          `kubectl delete secret ${secretName(object)} -n ${object.metadata.namespace ?? ""}`,
        ]),
    releaseCommand(bucketAccessKind, object, finalizers.access),
  ].join("\n  ");
}

export const model: ControlledKind = {
  kind: bucketAccessKind,
  source: ({ spec }) => ({
    kind: bucketAccessClassKind,
    name: stringAt(spec, "bucketAccessClassName") ?? "",
  }),
  generated: (access) => [
    { kind: secretKind, namespace: access.metadata.namespace, name: secretName(access) },
  ],
  isReady: isGranted,

  read: ({ object, generated: [secret] }) => ({
    ...parseBucketInfo(secretName(object), secret && decoded(secretFormat, secret)["BucketInfo"]),
    accountId: stringAt(object, "status", "accountID") ?? "",
    grantedAt: stringAt(secret, "metadata", "creationTimestamp"),
    secretName: secretName(object),
  }),

  beforeCreate: (operation, access, accessClass) => requireGrantable(operation, model, access, accessClass),
  beforeReplace: (operation, access, accessClass) => requireGrantable(operation, model, access, accessClass),

  // The controller can overwrite the status of a claim that was already ready, and the sidecar then grants nothing.
  repair(operation, access, { namespace, claimUid: uid = "" }) {
    if (!operation.repairsStatus) return undefined;
    const name = stringAt(access, "spec", "bucketClaimName") ?? "";
    return new ClaimRepair(operation, { claim: { namespace, name, uid }, wasReady: true });
  },

  // A sidecar that repeats a grant keeps the first Secret, although many drivers then replace the key. The cluster
  // has no record of that except the times, and a busy sidecar is slow too, so this cannot be an error.
  async afterProvisioning({ client, warnings }, { object, generated: [secret] }) {
    const { namespace = "", name } = object.metadata;
    const createdAt = stringAt(secret, "metadata", "creationTimestamp");
    const status = await client.getWithWriteTime(bucketAccessKind, object.metadata, "status");
    if (createdAt === null || status?.writtenAt === undefined) return;
    const seconds = (status.writtenAt - Date.parse(createdAt)) / 1000;
    if (seconds <= maxGrantSeconds) return;
    warnings.warn(
      `the sidecar recorded the grant ${seconds} s after it had written Secret ${secretName(object)}. If it repeated ` +
        "the grant, the driver may have replaced that key. If the store rejects the key, run this and then " +
        `\`pulumi up --refresh\`: kubectl delete bucketaccess ${name} -n ${namespace}`,
    );
  },

  isHalfProvisioned: isHalfGranted,

  // A sidecar that stopped right after the driver's response has left no trace in the cluster.
  beforeDelete({ warnings }, { object }) {
    const message = `the access was never granted. If the sidecar was interrupted, an account that was requested as ${accountName(object)} may remain at the store.`;
    warnings.warn(message, object.metadata.name);
    return Promise.resolve(undefined);
  },

  async likelyCause(observation, operation) {
    const {
      object,
      generated: [secret],
    } = observation;
    const { client } = operation;
    const claim = await getClaim(client, model, object);
    if (claim === undefined) {
      return "the claim was deleted before its access. Revoke the account at the store, then remove the finalizers of the access and its Secret.";
    }
    const action = object.metadata.deletionTimestamp === undefined ? "grant" : "revoke";
    if (secret === undefined && isGranted(object)) {
      const name = secretName(object);
      return action === "grant"
        ? `Secret ${name} was deleted. The sidecar neither recreates it nor deletes the access without it. Create an empty Secret with that name, then replace or delete the access.`
        : `Secret ${name} was deleted, possibly by a sidecar that was then interrupted. The sidecar does not release the access without it. ` +
            `Check that the sidecar is running, and run: kubectl create secret generic ${name} -n ${object.metadata.namespace ?? ""}`;
    }
    // The claim was ready when the access was created.
    if (action === "grant" && !isBucketReady(claim)) return overwrittenStatus(claim, operation);
    if (isHalfGranted(observation)) return unrecordedKey(observation);
    // See `mayHaveMissedProof`.
    const name = action === "grant" ? stringAt(claim, "status", "bucketName") : null;
    const bucket = name === null ? undefined : await ifAllowed(client.get(bucketKind, { name }));
    const failure = name === null || isBucketReady(bucket) ? action : "create the bucket or grant";
    return `the driver cannot ${failure} the access, or its sidecar is not running.`;
  },
};

export function createProvider(ctx: RunContext) {
  return controlledProvider(ctx, [model, withMovedAccesses(accessModel)]);
}

export const provider = createProvider(processContext);
