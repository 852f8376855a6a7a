import type { KubernetesClient } from "../../kubernetes/client";
import { deletionTargets, requireDeletable } from "../../kubernetes/dry-run";
import { isDeletableBy, requireNotReassigned } from "../../kubernetes/foreign-object";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { requireNotTerminating, retryOnConflict } from "../../kubernetes/metadata";
import {
  describe,
  secretKind,
  type KubernetesObject,
  identityString,
  type ObjectIdentity,
} from "../../kubernetes/object";
import type { BucketEvent, BucketHooks, Plan } from "../../lifecycle/hooks";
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
import { finalizer } from "../cosi-proposals/objects";
import {
  awaitingAccess,
  isProvisioning,
  isDeleting,
  requestDeletedAnnotation,
  releaseIfUnbound,
  removeFinalizerIfUnbound,
  requireUnbound,
} from "./bindings";
import { contextAnnotation, type Kinds, requestAnnotation } from "./kinds";
import { fieldsOf, writeContext } from "./protocol-data";
import { provisionerSecrets } from "./provisioner-secrets";
import { readBucket, usersOf, type BucketRecord } from "./records";
import { setPhase } from "./status";
import { deletesData } from "../../deletion/decision";

/** The plan for a Bucket that is missing, retained, or still bound. */
const notReleased: DeletePlan = { backend: false, skipsRelease: true };
const cleared = { [createSentAnnotation]: null };

/** Updates the Bucket and its BucketRequest around driver calls. */
export class RequestedBucketHooks implements BucketHooks {
  readonly #parameters: Readonly<Record<string, string>>;
  readonly pendingCreate: PendingCreate;
  readonly #bucket: TrackedObject;
  readonly #policy: LivePolicy;

  constructor(
    private readonly ctx: RunContext,
    private readonly kinds: Kinds,
    private readonly objects: BucketObjects,
    request: CreateRequest,
  ) {
    this.#parameters = request.parameters ?? {};
    this.#bucket = new TrackedObject(ctx, objects.kubernetes, kinds.bucket, this.#reference, {
      isOwn: (object) => this.#isOwn(readBucket(object)),
    });
    this.pendingCreate = new PendingCreate(this.#bucket, request, {
      finalizer,
      isInUse: (object) => usersOf(readBucket(object)).length > 0,
    });
    this.#policy = new LivePolicy(ctx, kinds.bucket.kind, "releasePolicy", request);
  }

  async prepare(): Promise<Plan> {
    const kinds = this.kinds;
    const request = new TrackedObject(this.ctx, this.objects.kubernetes, kinds.bucketRequest, this.#request);
    requireNotTerminating(kinds.bucketRequest, this.#request, await request.require());
    return this.pendingCreate.record({
      annotations: { [requestDeletedAnnotation]: null },
      validate: (object) => {
        const bucket = this.#requireOwn(object);
        const blocked = blockedDeletion(kinds.bucket, object, finalizer);
        if (blocked !== undefined || !isDeleting(bucket)) return blocked;
        throw new RejectedError("ObjectTerminating", `${describe(kinds.bucket, bucket)} is being deleted`);
      },
    });
  }

  async writeStatus(event: BucketEvent): Promise<void> {
    if (event.type === "created") await this.#created(event);
    if (event.type === "createFailed") await this.#createFailed(event.reason);
    if (event.type === "deleted") await this.#deleted();
    if (event.type === "deleteFailed" && !event.outcomeUnknown) await this.#deleteRejected();
  }

  async #created({ bucketId, bucketInfo }: BucketResult): Promise<void> {
    const client = await this.#bucket.connect();
    const context = writeContext(bucketInfo?.providerContext);
    await this.#bucket.change((object) => {
      const { protocol, ...bucket } = this.#requireOwn(object);
      if (protocol === undefined) return undefined;
      const fields = fieldsOf(protocol, bucketId, bucketInfo, this.#parameters);
      const isCurrent = Object.entries(fields).every(([key, value]) => bucket.protocolFields[key] === value);
      const policy = this.#policy.patch(object);
      if (isCurrent && policy === undefined && (bucket.providerContext ?? null) === context) return undefined;
      return {
        metadata: { annotations: { [contextAnnotation]: context } },
        spec: { ...policy, protocol: { [protocol]: fields } },
      };
    });
    await releaseIfUnbound(client, this.kinds, this.#reference.name);
  }

  async #createFailed(message: string): Promise<void> {
    await this.#bucket.updateStatus((object) => {
      const bucket = readBucket(object);
      const isUnused = bucket.deletionTimestamp === undefined && usersOf(bucket).length === 0;
      return isUnused ? { phase: "Creating", message } : undefined;
    });
  }

  async planDelete(bucket: BucketToDelete): Promise<DeletePlan> {
    const client = await this.#bucket.connect();
    const kind = this.kinds.bucketRequest;
    const request = await client.get(kind, this.#request);
    requireNotReassigned(this.ctx.identity, kind, this.#request, request, this.#request.uid, this.objects);
    const plan = await retryOnConflict(client, this.kinds.bucket, this.#reference, (object) =>
      this.#plan(client, object, bucket),
    );
    if (plan !== undefined) return plan;
    return this.#planMissing(bucket);
  }

  async #deleted(): Promise<void> {
    const client = await this.#bucket.connect();
    await this.#bucket.updateStatus((object) => {
      if (readBucket(object).phase === "Deleted") return undefined;
      return { phase: "Deleted", message: "the backend's bucket is deleted" };
    });
    await setPhase(client, this.kinds.bucketRequest, this.#request, { phase: "Deleted" });
  }

  async #deleteRejected(): Promise<void> {
    const client = await this.#bucket.connect();
    await this.#bucket.updateStatus((object) => {
      const bucket = readBucket(object);
      const canRestore = bucket.phase === "Deleting" && bucket.deletionTimestamp === undefined;
      return canRestore ? { phase: "Creating", message: awaitingAccess } : undefined;
    });
    await setPhase(client, this.kinds.bucketRequest, this.#request, { phase: "Creating" });
  }

  async detectDrift(bucketId: string): Promise<DriftReport> {
    const client = await this.#bucket.connect();
    const drift: string[] = [];
    const notes: DriftReport["notes"] = [];
    const found = await this.#bucket.get();
    if (found === undefined) drift.push(`${describe(this.kinds.bucket, this.#reference)} is missing`);
    else {
      notes.push(...terminatingNotes(this.kinds.bucket, found));
      drift.push(...this.#driftOf(found, bucketId), ...this.#policy.drift(found));
    }
    const request = await client.get(this.kinds.bucketRequest, this.#request);
    if (request?.metadata.uid === this.#request.uid) return { drift, notes };
    return { drift, notes, lostClaim: `${this.#describeRequest()} (UID ${this.#request.uid})` };
  }

  async repair({ bucketId, bucketInfo }: BucketResult): Promise<void> {
    await this.pendingCreate.restore({
      validate: (object) => this.#requireOwn(object),
      isBlank: (object) => isProvisioning(readBucket(object)),
      policy: this.#policy,
      annotations: { [requestDeletedAnnotation]: null },
    });
    await this.#created({ bucketId, bucketInfo: bucketInfo ?? null });
  }

  async driverSecrets(verb: "create" | "delete"): Promise<Record<string, string>> {
    const client = await this.#bucket.connect();
    const { namespace } = this.#request;
    const { name: bucketName } = this.#reference;
    const { secretName = null } = this.objects;
    const found = await this.#bucket.get();
    const parameters = found === undefined ? this.#parameters : readBucket(found).parameters;
    const own = secretName === null ? undefined : { namespace, name: secretName };
    // K07-118: the request's Secret may have been deleted before the bucket.
    const isMissing =
      verb === "delete" && own !== undefined && (await client.get(secretKind, own)) === undefined;
    return provisionerSecrets(
      this.ctx,
      client,
      [{ parameters, bucketName, namespace }],
      isMissing ? undefined : own,
    );
  }

  /** Decides from the live object. All writes use compare-and-swap, so a concurrent change repeats the decision. */
  async #plan(
    client: KubernetesClient,
    object: KubernetesObject,
    target: BucketToDelete,
  ): Promise<DeletePlan> {
    const bucket = readBucket(object);
    if (!this.#isOwn(bucket)) return this.#planMissing(target);
    requireUnbound(this.kinds, this.#request, bucket.bindings);
    if (bucket.phase === "Deleted") return { backend: false, annotations: cleared };
    const { backend, live } = this.#policy.decide(target.facts, object);
    if (target.mayExist && !backend && bucket.releasePolicy === "Delete") {
      this.ctx.log.warn(
        this.kinds.bucket.kind,
        bucket.name,
        'spec.releasePolicy is "Delete" in the cluster, but this stack retains the bucket. "Retain" wins: the data is not deleted.',
      );
      // Other stacks that are bound to the bucket read the policy from the object.
      const retained = await client.patch(this.kinds.bucket, this.#reference, {
        metadata: { resourceVersion: object.metadata.resourceVersion },
        spec: { releasePolicy: "Retain" },
      });
      return { live, ...(await this.#planBy(false, client, retained, target)) };
    }
    // A bucket that was never created has no data, so its object's policy decides what happens to the object.
    const deletes = target.mayExist ? backend : deletesData({ state: bucket.releasePolicy });
    return { live, ...(await this.#planBy(deletes, client, object, target)) };
  }

  async #planBy(
    deletes: boolean,
    client: KubernetesClient,
    object: KubernetesObject,
    target: BucketToDelete,
  ): Promise<DeletePlan> {
    const bucket = readBucket(object);
    const { uid = "", resourceVersion } = object.metadata;
    const users = usersOf(bucket);
    const handOver = { metadata: { annotations: { [requestDeletedAnnotation]: "true" }, resourceVersion } };
    if (users.length > 0) {
      if (deletes && bucket.deletionTimestamp === undefined) {
        await client.delete(this.kinds.bucket, this.#reference, { uid, resourceVersion });
        // The last binding may be removed before the annotation below is written, so decide again.
        const terminating = await this.#bucket.get();
        return terminating === undefined ? notReleased : this.#plan(client, terminating, target);
      }
      await client.patch(this.kinds.bucket, this.#reference, handOver);
      this.ctx.log.warn(
        this.kinds.bucket.kind,
        bucket.name,
        `is still bound: ${users.join(", ")}. ` +
          (deletes ? "It will be deleted with the last binding." : "Its data is retained."),
      );
      return notReleased;
    }
    if (target.mayExist && !deletes) {
      // Annotate first, so that a concurrent unbind does not wait for this request.
      const annotated = await client.patch(this.kinds.bucket, this.#reference, handOver);
      await client.patchStatus(
        this.kinds.bucket,
        this.#reference,
        { phase: "Released", message: "the bucket is retained and can be bound again" },
        annotated.metadata.resourceVersion,
      );
      await removeFinalizerIfUnbound(client, this.kinds, bucket.name);
      await setPhase(client, this.kinds.bucketRequest, this.#request, { phase: "Deleting" });
      return notReleased;
    }
    if (target.mayExist) {
      const owned = { kind: this.kinds.bucket, reference: this.#reference, uid };
      await requireDeletable(client, [
        { ...owned, finalizers: [finalizer], known: object },
        ...deletionTargets(this.kinds.bucketRequest, await this.#ownRequest(client), [finalizer]),
      ]);
    }
    await client.patchStatus(
      this.kinds.bucket,
      this.#reference,
      { phase: "Deleting", message: "the backend's bucket is being deleted" },
      resourceVersion,
    );
    await setPhase(client, this.kinds.bucketRequest, this.#request, { phase: "Deleting" });
    return { backend: target.mayExist, annotations: cleared };
  }

  /** K07-039: without the Bucket object, other stacks' bindings are unknown, so the data is kept. */
  #planMissing({ facts, driverName, name, bucketId }: BucketToDelete): DeletePlan {
    if (deletesData(facts)) {
      this.ctx.log.warn(
        this.kinds.bucket.kind,
        this.#reference.name,
        `is missing, so its bindings are unknown and the bucket ${bucketId ?? name} of provisioner ${driverName} is not deleted. ` +
          "Delete it in the backend if it is unused.",
      );
    }
    return { ...notReleased, live: ["unknown"] };
  }

  #driftOf(found: KubernetesObject, bucketId: string): string[] {
    const bucket = readBucket(found);
    if (!this.#isOwn(bucket)) return [`Bucket ${bucket.name} belongs to another request`];
    if (bucket.deletionTimestamp !== undefined) return [];
    const drift = this.pendingCreate.drift(found);
    if (bucket.bucketName !== bucketId) {
      drift.push(`Bucket's bucketName is ${JSON.stringify(bucket.bucketName)}`);
    }
    return drift;
  }

  #isOwn({ request }: BucketRecord): boolean {
    return request === identityString(this.#request);
  }

  #requireOwn(object: KubernetesObject): BucketRecord {
    const bucket = readBucket(object);
    if (this.#isOwn(bucket)) return bucket;
    throw new RejectedError(
      "ForeignObject",
      `${describe(this.kinds.bucket, bucket)} does not belong to ${this.#describeRequest()} (UID ${this.#request.uid}), ` +
        `according to its annotation ${requestAnnotation}. Run \`pulumi refresh\`.`,
    );
  }

  #describeRequest(): string {
    return describe(this.kinds.bucketRequest, this.#request);
  }

  get #reference(): { name: string } {
    return { name: this.objects.bucket.name };
  }

  /** Also matches a request restored from a backup, because @pulumi/kubernetes deletes by name. */
  async #ownRequest(client: KubernetesClient): Promise<KubernetesObject | undefined> {
    const found = await client.get(this.kinds.bucketRequest, this.#request);
    return found !== undefined && isDeletableBy(this.ctx.identity, found, this.#request.uid, this.objects)
      ? found
      : undefined;
  }

  get #request(): ObjectIdentity {
    const { claim } = this.objects;
    if (claim !== null) return claim;
    throw new Error(`Bucket ${this.objects.bucket.name} has no BucketRequest reference`);
  }
}
