import type { KubernetesClient } from "../../kubernetes/client";
import { requireDeletable } from "../../kubernetes/dry-run";
import { addFinalizers, removeFinalizers, finalizerDrift } from "../../kubernetes/finalizers";
import { ownedBy } from "../../kubernetes/foreign-object";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { requireNotTerminating, missingObject } from "../../kubernetes/metadata";
import {
  describe,
  pathOf,
  secretKind,
  type KubernetesObject,
  hasAnnotation,
  hasFinalizer,
} from "../../kubernetes/object";
import { isOwnedByUid } from "../../kubernetes/ownership";
import { requireSecretName } from "../../lifecycle/account-secret";
import type { AccessEvent, AccessHooks, AccessTracking, Plan, RevokedAccount } from "../../lifecycle/hooks";
import type { AccessObjects, DriftReport } from "../../lifecycle/model";
import { revokeSentAnnotation } from "../../lifecycle/pending-operation";
import { blockedDeletion, terminatingNotes } from "../../lifecycle/terminating";
import { TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import { listAccesses } from "./claim-accesses";
import type { ClaimedApi } from "./claimed-api";
import { accessStatus, bucketStatus } from "./status";

/** Maintains an access object and the in-use finalizer of its Bucket. */
export class ClaimedAccessHooks implements AccessHooks {
  readonly tracking: AccessTracking;
  readonly #access: TrackedObject;
  readonly #bucket: TrackedObject;

  constructor(
    private readonly ctx: RunContext,
    private readonly api: ClaimedApi,
    private readonly objects: AccessObjects,
  ) {
    this.#access = new TrackedObject(ctx, objects.kubernetes, api.kinds.access, objects.access);
    this.#bucket = new TrackedObject(ctx, objects.kubernetes, api.kinds.bucket, objects.bucket);
    this.tracking = {
      object: this.#access,
      accountId: (found) => accessStatus(found).accountId,
      isPublished: (found) => accessStatus(found).accessGranted,
    };
  }

  async prepare(): Promise<Plan & { found: KubernetesObject }> {
    const { access, bucket } = this.objects;
    const { kinds, finalizers } = this.api;
    const client = await this.#access.connect();
    const found = await this.#access.require();
    const blocked = blockedDeletion(kinds.access, found, finalizers.access);
    if (blocked !== undefined) return { found, blocked };
    requireNotTerminating(kinds.access, access, found);
    // OS1-046, DEP-094: a foreign Secret fails the update before the grant.
    await requireSecretName(this.ctx, client, kinds.access, this.objects);
    await this.#requireReady(client, "claim");
    const foundBucket = await this.#requireReady(client, "bucket");
    // A copy that has the finalizer may be stale, and no write would reveal that, so read the object again.
    const ifUnprotected = (known: KubernetesObject, finalizer: string) =>
      hasFinalizer(known, finalizer) ? undefined : known;
    const protect = async (): Promise<undefined> => {
      const knownBucket = client.lastWritten(kinds.bucket, bucket) ?? foundBucket;
      await this.#access.protect(finalizers.access, ifUnprotected(found, finalizers.access));
      await this.#bucket.protect(finalizers.bucketInUse, ifUnprotected(knownBucket, finalizers.bucketInUse));
    };
    return {
      found,
      wasProtected: hasFinalizer(found, finalizers.access),
      protect: () => this.ctx.objectLocks.run(bucket.name, protect),
    };
  }

  async #requireReady(client: KubernetesClient, role: "claim" | "bucket"): Promise<KubernetesObject> {
    const [kind, reference] = [this.api.kinds[role], this.objects[role]];
    // An object that this run wrote still exists, because it has a finalizer.
    const found = client.lastWritten(kind, reference) ?? (await client.get(kind, reference));
    if (found === undefined) throw missingObject(kind, reference);
    const { ready, bucketId } = bucketStatus(this.api, found);
    if (ready && (role === "claim" || bucketId !== "")) return found;
    const { fields } = this.api;
    throw new RejectedError(
      "BucketNotReady",
      `Cannot grant ${this.#access.description}: ${describe(kind, reference)} is not ready ` +
        `(status.${ready ? fields.bucketId : fields.ready}). Run \`pulumi up --refresh\` to restore its status.`,
    );
  }

  async rollBack(): Promise<boolean> {
    await this.#clearPendingRevoke();
    await this.#removeFinalizers();
    return true;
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
    if (isLast) {
      // A killed run can leave a Secret that is not in the state. Its finalizer would block garbage collection.
      const secret = (await this.#ownSecret())?.metadata;
      if (secret !== undefined) {
        await removeFinalizers(await this.#access.connect(), secretKind, secret, secret.uid, [
          this.api.finalizers.secret,
        ]);
      }
      await this.#removeFinalizers();
    }
    // Last, so that a run that resumes before this point knows about the revoke.
    if (hasAnnotation(found, revokeSentAnnotation)) await this.#clearPendingRevoke();
  }

  async detectDrift(
    found: KubernetesObject | undefined,
    accountId: string,
    isSuperseded: boolean,
  ): Promise<DriftReport> {
    const { kinds, finalizers } = this.api;
    const { kind } = kinds.access;
    const drift: string[] = [];
    if (found === undefined) drift.push(`${this.#access.description} is gone`);
    else {
      const status = accessStatus(found);
      if (status.accountId !== accountId && !(isSuperseded && status.accessGranted)) {
        drift.push(`${kind}'s status.accountID is ${JSON.stringify(status.accountId)}`);
      }
      drift.push(...finalizerDrift(kind, found, finalizers.access));
    }
    const bucket = await this.#bucket.get();
    if (bucket !== undefined)
      drift.push(...finalizerDrift(kinds.bucket.kind, bucket, finalizers.bucketInUse));
    return { drift, notes: found === undefined ? [] : terminatingNotes(kinds.access, found) };
  }

  async repair(accountId: string): Promise<void> {
    const { bucket } = this.objects;
    const { kinds, finalizers } = this.api;
    const client = await this.#access.connect();
    const status = await this.ctx.objectLocks.run(bucket.name, async () => {
      const found = await this.#access.protect(finalizers.access);
      await addFinalizers(client, kinds.bucket, bucket, undefined, [finalizers.bucketInUse]);
      return accessStatus(found);
    });
    if (status.accountId === accountId) return;
    await this.#patchStatus({ accountID: accountId, accessGranted: status.accessGranted });
  }

  /** Removes the finalizer of the access and, if no other access uses the claim, the Bucket's in-use finalizer. */
  async #removeFinalizers(): Promise<void> {
    const { access, bucket, claim } = this.objects;
    const { kinds, finalizers } = this.api;
    const client = await this.#access.connect();
    const isOwn = ownedBy(this.ctx.identity, access.uid, this.objects);
    await this.ctx.objectLocks.run(bucket.name, async () => {
      await this.#access.release([finalizers.access], isOwn, await this.#access.cached());
      const isInUse = (await listAccesses(client, this.api, claim)).some(
        (other) =>
          !(other.metadata.name === access.name && isOwn(other)) && hasFinalizer(other, finalizers.access),
      );
      if (!isInUse) await removeFinalizers(client, kinds.bucket, bucket, undefined, [finalizers.bucketInUse]);
    });
  }

  async #clearPendingRevoke(): Promise<void> {
    await this.#access.annotate({ [revokeSentAnnotation]: null }, await this.#access.cached());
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
