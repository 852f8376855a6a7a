import { requireOwnedForDelete } from "../../kubernetes/foreign-object";
import { attemptAll } from "../../kubernetes/kubernetes-error";
import { requireUid } from "../../kubernetes/metadata";
import { hasAnnotation, type ObjectIdentity } from "../../kubernetes/object";
import type { BucketEvent, BucketHooks, Plan } from "../../lifecycle/hooks";
import { LivePolicy } from "../../lifecycle/live-policy";
import type {
  BucketObjects,
  BucketToDelete,
  CreateRequest,
  DeletePlan,
  DriftReport,
} from "../../lifecycle/model";
import { createSentAnnotation, deleteSentAnnotation, PendingCreate } from "../../lifecycle/pending-operation";
import { blockedDeletion } from "../../lifecycle/terminating";
import { TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import { requireNothingUntracked, requireRemovable, requireUnsharedBucket } from "./claim-removal";
import {
  accountAnnotation,
  finalizer,
  lastErrorAnnotation,
  objectBucketClaimKind,
  objectBucketKind,
} from "./kinds";
import { requireNoPendingDelete, writeFailure, writeLastError, writePhase, writeReleased } from "./status";
import { deletesData } from "../../deletion/decision";

/** Records the progress of a bucket on its ObjectBucketClaim. */
export class ClaimBucketHooks implements BucketHooks {
  readonly pendingCreate: PendingCreate;
  readonly #reference: ObjectIdentity;
  readonly #claim: TrackedObject;
  readonly #hasAccount: boolean;
  readonly #sendsCreate: boolean;

  constructor(
    private readonly ctx: RunContext,
    private readonly objects: BucketObjects,
    private readonly request: CreateRequest,
  ) {
    if (objects.claim === null) throw new Error(`ObjectBucket ${objects.bucket.name} has no claim.`);
    this.#reference = objects.claim;
    this.#claim = new TrackedObject(ctx, objects.kubernetes, objectBucketClaimKind, objects.claim);
    this.#hasAccount = request.grantsAtCreate === true;
    this.#sendsCreate = request.isSent !== false;
    this.pendingCreate = new PendingCreate(this.#claim, request, { isExisting: !this.#sendsCreate });
  }

  async prepare(): Promise<Plan> {
    const claim = this.#reference;
    const prepared = await this.pendingCreate.record({
      validate(found, earlierAttempt) {
        requireUid(objectBucketClaimKind, claim, found, claim.uid);
        return earlierAttempt ? blockedDeletion(objectBucketClaimKind, found, finalizer) : undefined;
      },
    });
    try {
      const known = await this.#claim.cached();
      await writePhase(await this.#claim.connect(), objectBucketClaimKind, claim, "Pending", { known });
    } catch (error) {
      if (prepared.earlierAttempt !== true) await attemptAll([() => this.pendingCreate.rollBack()]);
      throw error;
    }
    return prepared;
  }

  async writeStatus(event: BucketEvent): Promise<void> {
    if (event.type === "created") {
      // The ObjectBucketBinding sets the phase once all objects exist.
      const sent = this.#sendsCreate ? { [createSentAnnotation]: this.pendingCreate.hash } : {};
      await this.#claim.annotate({ [deleteSentAnnotation]: null, [lastErrorAnnotation]: null, ...sent });
    } else if (event.type === "createFailed") {
      await writeFailure(await this.#claim.connect(), this.#reference, event);
    } else if (event.type === "deleteFailed" || event.type === "updateFailed") {
      await writeLastError(await this.#claim.connect(), this.#reference, event.reason);
    }
  }

  async planDelete(bucket: BucketToDelete): Promise<DeletePlan> {
    const { ctx, objects } = this;
    const claim = this.#reference;
    const client = await this.#claim.connect();
    const found = await this.#claim.get();
    requireOwnedForDelete(ctx.identity, objectBucketClaimKind, claim, found, claim.uid, objects);
    // OBC-083: accounts in the state are revoked before this point.
    if (found?.metadata.uid === claim.uid) requireNothingUntracked(found, [accountAnnotation]);
    const policy = new LivePolicy(ctx, objectBucketKind.kind, "reclaimPolicy", this.request);
    const object = deletesData(bucket.facts) ? await client.get(objectBucketKind, objects.bucket) : undefined;
    const plan = policy.decide(bucket.facts, object);
    const { backend } = plan;
    if (bucket.mayExist) {
      if (backend) await requireUnsharedBucket(client, claim, objects.bucket.name, bucket);
      if (backend || this.#hasAccount) await requireRemovable(client, objects.bucket, claim, found);
    }
    await writeReleased(client, claim, objects.bucket.name);
    // An older checkpoint may still list a deleted bucket, so the claim keeps a record of the delete.
    const deleteSent = backend || this.#hasAccount ? "true" : null;
    return { ...plan, annotations: { [createSentAnnotation]: null, [deleteSentAnnotation]: deleteSent } };
  }

  async detectDrift(): Promise<DriftReport> {
    const found = await this.#claim.getOwn();
    if (found === undefined) {
      return { drift: [], notes: [], lostClaim: `${this.#claim.description} (UID ${this.#reference.uid})` };
    }
    const drift = this.pendingCreate.drift(found, "claim");
    if (hasAnnotation(found, deleteSentAnnotation))
      drift.push("the bucket or its account may have been deleted");
    return { drift, notes: [] };
  }

  async repair(): Promise<void> {
    const found = await this.#claim.get();
    if (found === undefined) return;
    requireUid(objectBucketClaimKind, this.#reference, found, this.#reference.uid);
    requireNoPendingDelete(found);
    const sent = this.pendingCreate.lacksAnnotation(found)
      ? { [createSentAnnotation]: this.pendingCreate.hash }
      : {};
    await this.#claim.annotate({ ...sent, [lastErrorAnnotation]: null }, found);
  }
}
