// What holds for a BucketClaim in both versions of COSI.
import { observedPolicy } from "../../deletion/decision";
import type { KubernetesClient } from "../../kubernetes/client";
import { stringAt } from "../../kubernetes/fields";
import { describe, type KubernetesKind, type KubernetesObject } from "../../kubernetes/object";
import { bucketClaimKind, bucketKind } from "../../models/objectstorage-v1alpha1/kinds";
import { claimNamesOf } from "../../models/objectstorage-v1alpha2/access-spec";
import { CosiError, step } from "../../util/errors";
import { ifAllowed, type ControlledBucket, type Operation } from "./kind";
import { existingBucketOf, rejectKeptBucket, retainCommand } from "./static-bucket";

export const bucketRules: Omit<ControlledBucket, "kind" | "name" | "isReady"> = {
  // The class does not count: its policy may have changed since the Bucket was created.
  policies: ({ bucket }) => [observedPolicy(stringAt(bucket, "spec", "deletionPolicy"))],
  // No claim reuses a bucket by itself: a Bucket object cannot be bound a second time.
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
};

/** The controller would apply the policy of a static Bucket to data that the claim has not created. */
export function requireRetained(claim: KubernetesObject, bucket: KubernetesObject): void {
  if (stringAt(bucket, "spec", "deletionPolicy") !== "Delete") return;
  throw new CosiError("ObjectConflict", [
    `${describe(bucketClaimKind, claim.metadata)} cannot bind ${describe(bucketKind, bucket.metadata)}: deleting the claim would delete existing data.`,
    step("Set the Bucket's deletionPolicy to Retain.", { do: "retain" }),
  ]);
}

/** The names of the accesses that use a claim, or `null` if they may not be listed. */
export async function accessesOf(
  client: KubernetesClient,
  accessKind: KubernetesKind,
  { metadata: { namespace = "", name } }: KubernetesObject,
): Promise<string[] | null> {
  const fields = [
    ["spec", "bucketClaimName"],
    ["spec", "bucketClaims"],
  ];
  const accesses = await ifAllowed(client.list(accessKind, { namespace, fields }));
  return accesses?.filter((one) => claimNamesOf(one).includes(name)).map((one) => one.metadata.name) ?? null;
}

/** Call before a claim is deleted. @param risk What happens to an access that could not be listed. */
export async function requireNoAccesses(
  { client, warnings }: Operation,
  accessKind: KubernetesKind,
  claim: KubernetesObject,
  risk: string,
): Promise<void> {
  const users = await accessesOf(client, accessKind, claim);
  if (users === null) {
    const check = "that no BucketAccess still uses a deleted claim";
    warnings.skipped({ check, needs: ["list", accessKind], risk, isGeneral: true });
  } else if (users.length > 0) {
    throw new CosiError(
      "ObjectConflict",
      `${describe(bucketClaimKind, claim.metadata)} is still used by BucketAccess ${users.join(", ")}. Delete these first.`,
    );
  }
}
