import { requireNotReassigned } from "../../kubernetes/foreign-object";
import type { KubernetesObject } from "../../kubernetes/object";
import { requireValidCredentials } from "../../lifecycle/account-secret";
import type { SecretHooks } from "../../lifecycle/hooks";
import type { SecretObjects } from "../../lifecycle/model";
import { TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import type { ClaimedApi } from "./claimed-api";
import { accessStatus } from "./status";

/** Keeps `status.accessGranted` of an access true while its Secret exists. */
export function claimedSecretHooks(
  ctx: RunContext,
  { kinds }: ClaimedApi,
  objects: SecretObjects,
): SecretHooks {
  const { owner, stack, kubernetes } = objects;
  const access = new TrackedObject(ctx, kubernetes, kinds.access, owner);
  let prepared: KubernetesObject | undefined;
  return {
    async prepare() {
      prepared = await access.cachedOrOwn();
      if (prepared !== undefined) requireValidCredentials(kinds.access, prepared);
    },

    async writeStatus(event) {
      const known = prepared ?? (await access.getOwn());
      if (known === undefined) return;
      if (event === "deleting") {
        requireNotReassigned(ctx.identity, kinds.access, owner, known, owner.uid, {
          owner: stack,
          kubernetes,
        });
      }
      const accessGranted = event === "written";
      const change = (found: KubernetesObject) =>
        accessStatus(found).accessGranted !== accessGranted ? { accessGranted } : undefined;
      await access.updateStatus(change, known);
    },

    async detectDrift() {
      const found = await access.getOwn();
      if (found === undefined || accessStatus(found).accessGranted) return [];
      return [`${kinds.access.kind}'s status.accessGranted is not true`];
    },
  };
}
