import type { KubernetesClient } from "../../kubernetes/client";
import { requireDeletable } from "../../kubernetes/dry-run";
import { removeFinalizers } from "../../kubernetes/finalizers";
import { ownedBy } from "../../kubernetes/foreign-object";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { requireNotTerminating, missingObject } from "../../kubernetes/metadata";
import { describe, pathOf, secretKind, type KubernetesObject, hasFinalizer } from "../../kubernetes/object";
import { isOwnedByUid } from "../../kubernetes/ownership";
import { requireSecretName } from "../../lifecycle/account-secret";
import type { AccessEvent, AccessHooks, AccessTracking, Plan, RevokedAccount } from "../../lifecycle/hooks";
import type { AccessObjects, DriftReport } from "../../lifecycle/model";
import { blockedDeletion, terminatingNotes } from "../../lifecycle/terminating";
import { TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import { listAccesses } from "./claim-accesses";
import type { ClaimedApi } from "./claimed-api";
import { accessStatus, bucketStatus } from "./status";

/** Maintains the status of an access object. */
export class ClaimedAccessHooks implements AccessHooks {
  readonly tracking: AccessTracking;
  readonly #access: TrackedObject;

  constructor(
    private readonly ctx: RunContext,
    private readonly api: ClaimedApi,
    private readonly objects: AccessObjects,
  ) {
    const { kinds, finalizers } = api;
    const { kubernetes, access, bucket, claim } = objects;
    const isReleasable = ownedBy(ctx.identity, access.uid, objects);
    this.#access = new TrackedObject(ctx, kubernetes, kinds.access, access, { isReleasable });
    const isOther = (other: KubernetesObject) =>
      !(other.metadata.name === access.name && isReleasable(other));
    this.tracking = {
      object: this.#access,
      finalizer: finalizers.access,
      shared: {
        object: new TrackedObject(ctx, kubernetes, kinds.bucket, bucket, { isReleasable: () => true }),
        finalizer: finalizers.bucketInUse,
        isInUse: async () =>
          (await listAccesses(await this.#access.connect(), api, claim)).some(
            (other) => isOther(other) && hasFinalizer(other, finalizers.access),
          ),
      },
      accountId: (found) => accessStatus(found).accountId,
      isPublished: (found) => accessStatus(found).accessGranted,
    };
  }

  async prepare(): Promise<Plan & { found: KubernetesObject }> {
    const { access } = this.objects;
    const { kinds, finalizers } = this.api;
    const client = await this.#access.connect();
    const found = await this.#access.require();
    const blocked = blockedDeletion(kinds.access, found, finalizers.access);
    if (blocked !== undefined) return { found, blocked };
    requireNotTerminating(kinds.access, access, found);
    // OS1-046, DEP-094: a foreign Secret fails the update before the grant.
    await requireSecretName(this.ctx, client, kinds.access, this.objects);
    await this.#requireReady(client, "claim");
    await this.#requireReady(client, "bucket");
    return { found, wasProtected: hasFinalizer(found, finalizers.access) };
  }

  async #requireReady(client: KubernetesClient, role: "claim" | "bucket"): Promise<void> {
    const [kind, reference] = [this.api.kinds[role], this.objects[role]];
    // An object that this run wrote still exists, because it has a finalizer.
    const found = client.lastWritten(kind, reference) ?? (await client.get(kind, reference));
    if (found === undefined) throw missingObject(kind, reference);
    const { ready, bucketId } = bucketStatus(this.api, found);
    if (ready && (role === "claim" || bucketId !== "")) return;
    const { fields } = this.api;
    throw new RejectedError(
      "BucketNotReady",
      `Cannot grant ${this.#access.description}: ${describe(kind, reference)} is not ready ` +
        `(status.${ready ? fields.bucketId : fields.ready}). Run \`pulumi up --refresh\` to restore its status.`,
    );
  }

  async writeStatus(event: AccessEvent): Promise<void> {
    if (event.type === "granted") {
      for (const warning of this.api.grantWarnings?.(this.objects, event.bucketId) ?? []) {
        this.ctx.log.warn(this.api.kinds.access.kind, pathOf(this.objects.access), warning);
      }
      // The Secret's hooks set accessGranted.
      await this.#patchStatus({ accountID: event.accountId, accessGranted: false });
    } else if (event.type === "grantFailed" && !event.isRotating) {
      if ((await this.#access.cachedOrOwn()) !== undefined) await this.#patchStatus({ accessGranted: false });
    } else if (event.type === "rotationCancelled") {
      await this.#patchStatus({ accountID: event.accountId, accessGranted: true });
    } else if (event.type === "secretUnchanged" && (await this.#ownSecret()) !== undefined) {
      const found = await this.#access.getOwn();
      if (found !== undefined && !accessStatus(found).accessGranted)
        await this.#patchStatus({ accessGranted: true });
    }
  }

  async planDelete(
    found: KubernetesObject | undefined,
    deletesObjects: boolean,
  ): ReturnType<AccessHooks["planDelete"]> {
    if (found === undefined) return { found };
    const { kind, reference } = this.#access;
    const finalizers = [this.api.finalizers.access];
    // The Bucket is not checked: a stuck in-use finalizer is no reason to leave a key valid.
    await requireDeletable(await this.#access.connect(), [
      { kind, reference, uid: found.metadata.uid, finalizers, known: found, isDeleted: deletesObjects },
    ]);
    if (!this.#access.isOwn(found)) return { found: undefined };
    return {
      found: accessStatus(found).accessGranted ? await this.#patchStatus({ accessGranted: false }) : found,
    };
  }

  async release({ found, isLast }: RevokedAccount): Promise<undefined> {
    if (found !== undefined && accessStatus(found).accountId !== "") {
      await this.#patchStatus({ accountID: null, accessGranted: false });
    }
    // A killed run can leave a Secret that is not in the state. Its finalizer would block garbage collection.
    const secret = isLast ? (await this.#ownSecret())?.metadata : undefined;
    if (secret === undefined) return;
    const client = await this.#access.connect();
    await removeFinalizers(client, secretKind, secret, secret.uid, [this.api.finalizers.secret]);
  }

  detectDrift(found: KubernetesObject | undefined, accountId: string, isReplaced: boolean): DriftReport {
    if (found === undefined) return { drift: [`${this.#access.description} is gone`], notes: [] };
    const { kind } = this.#access;
    const status = accessStatus(found);
    const isCurrent = status.accountId === accountId || (isReplaced && status.accessGranted);
    return {
      drift: isCurrent ? [] : [`${kind.kind}'s status.accountID is ${JSON.stringify(status.accountId)}`],
      notes: terminatingNotes(kind, found),
    };
  }

  async repair(accountId: string): Promise<void> {
    const status = accessStatus(await this.#access.require());
    if (status.accountId === accountId) return;
    await this.#patchStatus({ accountID: accountId, accessGranted: status.accessGranted });
  }

  async #patchStatus(status: Record<string, unknown>): Promise<KubernetesObject> {
    return (await this.#access.connect()).patchStatus(this.api.kinds.access, this.objects.access, status);
  }

  async #ownSecret(): Promise<KubernetesObject | undefined> {
    const { access, secretName: name } = this.objects;
    const found = await (await this.#access.connect()).get(secretKind, { namespace: access.namespace, name });
    return found !== undefined && isOwnedByUid(found, access.uid) ? found : undefined;
  }
}
