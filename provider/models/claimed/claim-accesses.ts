import type { KubernetesClient } from "../../kubernetes/client";
import { forceDeleteCommand } from "../../kubernetes/delete-advice";
import { isDeletableBy } from "../../kubernetes/foreign-object";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, type KubernetesObject } from "../../kubernetes/object";
import { ownerAnnotation, stackIdAnnotation, type StackOwner } from "../../kubernetes/ownership";
import { untrackedCauses } from "../../lifecycle/untracked";
import type { RunContext } from "../../run/context";
import { step } from "../../util/errors";
import type { ClaimedApi } from "./claimed-api";
import { accessStatus } from "./status";

/** Lists the accesses of a claim. Only a few fields are kept, in case the server cannot filter the list. */
export function listAccesses(
  client: KubernetesClient,
  { kinds, fields }: ClaimedApi,
  claim: { readonly namespace: string; readonly name: string },
): Promise<readonly KubernetesObject[]> {
  return client.listByField(kinds.access, [`spec.${fields.claimName}`], claim.name, {
    namespace: claim.namespace,
    fields: [
      ["metadata", "namespace"],
      ["metadata", "uid"],
      ["metadata", "finalizers"],
      ["metadata", "annotations", ownerAnnotation],
      ["metadata", "annotations", stackIdAnnotation],
      ["spec", fields.claimName],
    ],
  });
}

/**
 * OS1-072, DEP-093: prevents deleting a claim or bucket that another stack uses.
 *
 * @returns The claim's accesses.
 */
export async function requireNoForeignAccess(
  ctx: RunContext,
  client: KubernetesClient,
  api: ClaimedApi,
  claim: { readonly namespace: string; readonly name: string },
  stack: StackOwner,
  subject: keyof ClaimedApi["terms"],
): Promise<readonly KubernetesObject[]> {
  const { kinds, terms } = api;
  const accesses = await listAccesses(client, api, claim);
  const foreign = accesses.filter((access) => !isDeletableBy(ctx.identity, access, undefined, stack));
  if (foreign.length === 0) return accesses;
  const names = foreign.map(({ metadata }) => describe(kinds.access, metadata));
  throw new RejectedError(
    "BucketInUse",
    `The ${terms[subject]} was not deleted: ${describe(kinds.claim, claim)} is used by ${names.join(", ")}, ` +
      "which this stack does not own. Have the owner remove the access, then run the command again.",
  );
}

/**
 * Prevents deleting a bucket that still has accounts. Accesses in the state are revoked before this check, so any
 * remaining one left the state without a revoke.
 */
export async function requireAccessesRevoked(
  client: KubernetesClient,
  api: ClaimedApi,
  claim: { readonly namespace: string; readonly name: string },
  accesses: readonly KubernetesObject[],
): Promise<void> {
  const { kinds, terms } = api;
  const granted: KubernetesObject[] = [];
  for (const { metadata } of accesses) {
    // The list omits the status to save memory.
    const access = await client.get(kinds.access, metadata);
    if (access === undefined || access.metadata.uid !== metadata.uid) continue;
    const { accessGranted, accountId } = accessStatus(access);
    if (accessGranted || accountId !== "") granted.push(access);
  }
  if (granted.length === 0) return;
  const names = granted.map(({ metadata }) => describe(kinds.access, metadata));
  const own = [api.finalizers.access];
  const command = granted.map((access) => forceDeleteCommand(kinds.access, access, own)).join(" && ");
  throw new RejectedError("UntrackedResource", [
    `The ${terms.bucket} was not deleted: ${describe(kinds.claim, claim)} is used by ${names.join(", ")}, ` +
      `whose account was not revoked (${untrackedCauses}). Run \`pulumi up\` with the access declared, then remove ` +
      "it from the program.",
    step(`To leave the account in the backend instead, run: ${command}`, { do: "kubectl", command }),
  ]);
}
