import { deletionTargets, requireDeletable } from "../../kubernetes/dry-run";
import {
  isDeletableBy,
  ownedBy,
  requireNotReassigned,
  requireOwnedForDelete,
} from "../../kubernetes/foreign-object";
import { attemptAll } from "../../kubernetes/kubernetes-error";
import { changeStatus, requireNotTerminating, requireUid, missingObject } from "../../kubernetes/metadata";
import {
  describe,
  pathOf,
  type KubernetesKind,
  type KubernetesObject,
  hasAnnotation,
  hasFinalizer,
} from "../../kubernetes/object";
import type { BucketEvent, BucketHooks, BucketPlan, Preparation } from "../../lifecycle/hooks";
import { LivePolicy } from "../../lifecycle/live-policy";
import type {
  BucketObjects,
  BucketResult,
  BucketToDelete,
  CreateRequest,
  DeletePlan,
  DriftReport,
} from "../../lifecycle/model";
import { createSentAnnotation, PendingCreate } from "../../lifecycle/pending-operation";
import { blockedDeletion, terminatingNotes } from "../../lifecycle/terminating";
import { TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import { requireAccessesRevoked, requireNoForeignAccess } from "./claim-accesses";
import type { ClaimedApi } from "./claimed-api";
import { bucketStatus, claimStatus, claimStatusFields } from "./status";

/** Maintains a Bucket object and its claim. */
export class ClaimedBucketHooks implements BucketHooks {
  readonly pendingCreate: PendingCreate;
  readonly #bucket: TrackedObject;
  readonly #policy: LivePolicy;

  constructor(
    private readonly ctx: RunContext,
    private readonly api: ClaimedApi,
    private readonly objects: BucketObjects,
    request: CreateRequest,
  ) {
    this.#bucket = new TrackedObject(ctx, objects.kubernetes, api.kinds.bucket, objects.bucket, {
      isReleasable: ownedBy(ctx.identity, objects.bucket.uid, objects),
    });
    this.pendingCreate = new PendingCreate(this.#bucket, request, {
      finalizer: api.finalizers.bucket,
      accessFinalizer: api.finalizers.bucketInUse,
      isExisting: objects.claim === null,
    });
    // A static Bucket object is written by its own resource.
    this.#policy = new LivePolicy(
      ctx,
      api.kinds.bucket.kind,
      "deletionPolicy",
      objects.claim === null ? {} : request,
    );
  }

  async prepare(): Promise<BucketPlan> {
    const known = (await this.#bucket.cached()) ?? (await this.#bucket.get());
    // The Bucket of a claim is created with its finalizer, so only the annotation shows an earlier attempt.
    const wasProtected =
      this.objects.claim === null
        ? hasFinalizer(known, this.api.finalizers.bucket)
        : hasAnnotation(known, createSentAnnotation);
    return { wasProtected, protect: () => this.#protect(known) };
  }

  async #protect(known: KubernetesObject | undefined): Promise<Preparation> {
    const { bucket, claim } = this.objects;
    const { kinds, finalizers } = this.api;
    const client = await this.#bucket.connect();
    const written =
      known !== undefined && hasFinalizer(known, finalizers.bucket)
        ? known
        : await this.#bucket.protect(finalizers.bucket, known);
    const validate = (found: KubernetesObject): string | undefined => {
      requireUid(kinds.bucket, bucket, found, bucket.uid);
      return blockedDeletion(kinds.bucket, found, finalizers.bucket);
    };
    const blocked = validate(written);
    if (blocked !== undefined) return { earlierAttempt: true, blocked };
    if (claim === null) return {};
    // OS1-054: the claim names its Bucket before the RPC.
    const pending = (found: KubernetesObject): Record<string, unknown> => {
      requireUid(kinds.claim, claim, found, claim.uid);
      requireNotTerminating(kinds.claim, claim, found);
      return this.#claimStatus(false);
    };
    const updated = await changeStatus(
      client,
      kinds.claim,
      claim,
      pending,
      client.lastWritten(kinds.claim, claim),
    );
    if (updated === undefined) throw missingObject(kinds.claim, claim);
    return this.pendingCreate.record({ validate, known: written });
  }

  async writeStatus(event: BucketEvent): Promise<void> {
    if (event.type === "created") await this.#setReady(event);
    if (event.type === "createFailed") await this.#setNotReady();
  }

  async #setReady({ bucketId, bucketInfo }: BucketResult): Promise<void> {
    const { bucket, claim } = this.objects;
    const { kinds, fields, bucketProblem } = this.api;
    const client = await this.#bucket.connect();
    const ready = { [fields.ready]: true, [fields.bucketId]: bucketId };
    const written = await client.patchStatus(kinds.bucket, bucket, ready);
    if (claim !== null) await client.patchStatus(kinds.claim, claim, this.#claimStatus(true));
    const spec = this.#policy.patch(written);
    if (spec !== undefined) {
      await client.patch(kinds.bucket, bucket, { metadata: { uid: written.metadata.uid }, spec });
    }
    const problem = bucketProblem?.(written, bucketInfo);
    if (problem === undefined) return;
    this.ctx.log.warn((claim === null ? kinds.bucket : kinds.claim).kind, pathOf(claim ?? bucket), problem);
  }

  async #setNotReady(): Promise<void> {
    const { bucket, claim } = this.objects;
    const { kinds, fields } = this.api;
    const client = await this.#bucket.connect();
    const write = async (kind: KubernetesKind, reference: typeof bucket, status: Record<string, unknown>) => {
      const found = await client.get(kind, reference);
      if (found?.metadata.uid === reference.uid) await client.patchStatus(kind, reference, status);
    };
    await attemptAll([
      () => write(kinds.bucket, bucket, { [fields.ready]: false }),
      ...(claim === null ? [] : [() => write(kinds.claim, claim, this.#claimStatus(false))]),
    ]);
  }

  async planDelete({ mayExist, facts }: BucketToDelete): Promise<DeletePlan | undefined> {
    const { ctx, api, objects } = this;
    const { bucket, claim } = objects;
    const { kinds, finalizers } = api;
    const client = await this.#bucket.connect();
    const found = await this.#bucket.get();
    requireOwnedForDelete(ctx.identity, kinds.bucket, bucket, found, bucket.uid, objects);
    if (claim === null) return undefined;
    const foundClaim = await client.get(kinds.claim, claim);
    requireNotReassigned(ctx.identity, kinds.claim, claim, foundClaim, claim.uid, objects);
    const accesses = await requireNoForeignAccess(ctx, client, api, claim, objects, "bucket");
    const plan = this.#policy.decide(facts, mayExist ? found : undefined);
    if (!plan.backend) return plan;
    await requireAccessesRevoked(client, api, claim, accesses);
    if (!mayExist) return undefined;
    // Delete the data only if the cluster allows the objects to be deleted too.
    const ownsClaim = foundClaim !== undefined && isDeletableBy(ctx.identity, foundClaim, claim.uid, objects);
    await requireDeletable(client, [
      ...deletionTargets(kinds.bucket, found, [finalizers.bucket, finalizers.bucketInUse]),
      ...deletionTargets(kinds.claim, ownsClaim ? foundClaim : undefined, [finalizers.claim]),
    ]);
    return undefined;
  }

  async detectDrift(bucketId: string): Promise<DriftReport> {
    const { bucket, claim } = this.objects;
    const { kinds, fields, terms } = this.api;
    const found = await this.#bucket.get();
    const drift =
      found === undefined ? [`${this.#bucket.description} is gone`] : this.#bucketDrift(found, bucketId);
    const notes = found === undefined ? [] : terminatingNotes(kinds.bucket, found);
    if (claim === null) return { drift, notes };
    const foundClaim = await (await this.#bucket.connect()).get(kinds.claim, claim);
    if (foundClaim !== undefined) {
      const { bucketName, ready } = claimStatus(this.api, foundClaim);
      const status = `${terms.claim}'s status`;
      if (bucketName !== bucket.name)
        drift.push(`${status}.${fields.bucketName} is ${JSON.stringify(bucketName)}`);
      if (!ready) drift.push(`${status}.${fields.ready} is not true`);
    }
    if (foundClaim?.metadata.uid === claim.uid) return { drift, notes };
    return { drift, notes, lostClaim: `${describe(kinds.claim, claim)} (UID ${claim.uid})` };
  }

  #bucketDrift(found: KubernetesObject, bucketId: string): string[] {
    const { kinds, fields } = this.api;
    const { kind } = kinds.bucket;
    const status = bucketStatus(this.api, found);
    const drift = [...this.pendingCreate.drift(found), ...this.#policy.drift(found)];
    if (!status.ready) drift.push(`${kind}'s status.${fields.ready} is not true`);
    if (status.bucketId !== bucketId)
      drift.push(`${kind}'s status.${fields.bucketId} is ${JSON.stringify(status.bucketId)}`);
    return drift;
  }

  async repair({ bucketId }: BucketResult): Promise<void> {
    await this.pendingCreate.restore({
      isBlank: (found) => bucketStatus(this.api, found).bucketId === "",
      policy: this.#policy,
    });
    await this.#setReady({ bucketId });
  }

  #claimStatus(ready: boolean): Record<string, unknown> {
    return claimStatusFields(this.api, { bucketName: this.objects.bucket.name, ready });
  }
}
