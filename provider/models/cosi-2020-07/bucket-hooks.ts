import type { KubernetesClient } from "../../kubernetes/client";
import { deletionTargets, requireDeletable } from "../../kubernetes/dry-run";
import { isDeletableBy, requireNotReassigned } from "../../kubernetes/foreign-object";
import { RefusedError } from "../../kubernetes/kubernetes-error";
import {
  changeObject,
  changeStatus,
  requireNotTerminating,
  retryOnConflict,
} from "../../kubernetes/metadata";
import { describe, secretKind, type KubernetesObject } from "../../kubernetes/object";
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
import { PendingCreate } from "../../lifecycle/pending-operation";
import { heldDeletion, terminatingNotes } from "../../lifecycle/terminating";
import { TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import { awaitingAccess, isBeingMade, isGoing, requestGoneAnnotation, rest, unprotect } from "./bindings";
import { contextAnnotation, createSentAnnotation, finalizer, type Kinds } from "./kinds";
import { requestMark, type Request } from "./names";
import { fieldsOf, writeContext } from "./protocol-data";
import { provisionerSecrets } from "./provisioner-secrets";
import { readBucket, usersOf, type BucketRecord } from "./records";
import { refuseBound } from "./request-bound";
import { setPhase } from "./status";

/** The objects around a bucket that was made for a request: its Bucket, and the BucketRequest. */
export class RequestedBucketHooks implements BucketHooks {
  readonly #objects: BucketObjects;
  readonly #kinds: Kinds;
  readonly #parameters: Readonly<Record<string, string>>;
  readonly pendingCreate: PendingCreate;
  readonly #policy: LivePolicy;

  constructor(
    private readonly ctx: RunContext,
    kinds: Kinds,
    objects: BucketObjects,
    request: CreateRequest,
  ) {
    this.#kinds = kinds;
    this.#objects = objects;
    this.#parameters = request.parameters ?? {};
    const bucket = new TrackedObject(ctx, objects.kubernetes, kinds.bucket, this.#reference, (object) =>
      this.#isOwn(readBucket(object)),
    );
    this.pendingCreate = new PendingCreate(bucket, request, {
      otherRequest: "overwrite",
      finalizer,
      isInUse: (object) => usersOf(readBucket(object)).length > 0,
    });
    this.#policy = new LivePolicy(ctx, kinds.bucket.kind, "releasePolicy", request);
  }

  async prepare(): Promise<Plan> {
    const kinds = this.#kinds;
    const request = new TrackedObject(this.ctx, this.#objects.kubernetes, kinds.bucketRequest, this.#request);
    requireNotTerminating(kinds.bucketRequest, this.#request, await request.require());
    return this.pendingCreate.record({
      finalizer,
      annotations: { [requestGoneAnnotation]: null },
      validate: (object) => {
        const bucket = this.#requireOwn(object);
        const held = heldDeletion(kinds.bucket, object, finalizer);
        if (held !== undefined || !isGoing(bucket)) return held;
        throw new RefusedError("ObjectTerminating", `${describe(kinds.bucket, bucket)} is being deleted`);
      },
    });
  }

  async writeStatus(event: BucketEvent): Promise<void> {
    if (event.type === "created") await this.#created(event);
    if (event.type === "createFailed") await this.#createFailed(event.reason);
    if (event.type === "deleteFailed" && !event.outcomeUnknown) await this.#deleteRejected();
  }

  async #created({ bucketId, bucketInfo }: BucketResult): Promise<void> {
    const client = await this.#connect();
    const context = writeContext(bucketInfo?.providerContext);
    await changeObject(client, this.#kinds.bucket, this.#reference, (object) => {
      const { protocol, ...bucket } = this.#requireOwn(object);
      if (protocol === undefined) return undefined;
      const fields = fieldsOf(protocol, bucketId, bucketInfo, this.#parameters);
      const told = Object.entries(fields).every(([key, value]) => bucket.protocolFields[key] === value);
      const policy = this.#policy.patch(object);
      if (told && policy === undefined && (bucket.providerContext ?? null) === context) return undefined;
      return {
        metadata: { annotations: { [contextAnnotation]: context } },
        spec: { ...policy, protocol: { [protocol]: fields } },
      };
    });
    await rest(client, this.#kinds, this.#reference.name);
  }

  async #createFailed(message: string): Promise<void> {
    await changeStatus(await this.#connect(), this.#kinds.bucket, this.#reference, (object) => {
      const bucket = readBucket(object);
      const isUnused = bucket.deletionTimestamp === undefined && usersOf(bucket).length === 0;
      return this.#isOwn(bucket) && isUnused ? { phase: "Creating", message } : undefined;
    });
  }

  async planDelete(bucket: BucketToDelete): Promise<DeletePlan> {
    const client = await this.#connect();
    const kind = this.#kinds.bucketRequest;
    const request = await client.get(kind, this.#request);
    requireNotReassigned(this.ctx.identity, kind, this.#request, request, this.#request.uid, this.#objects);
    const plan = await retryOnConflict(client, this.#kinds.bucket, this.#reference, (object) =>
      this.#plan(client, object, bucket),
    );
    if (plan !== undefined) return plan;
    this.#warnOfAbsence(bucket);
    return { backend: false };
  }

  async release({ deletesObject = false }: DeletePlan = { backend: false }): Promise<void> {
    if (!deletesObject) return;
    const client = await this.#connect();
    await changeStatus(client, this.#kinds.bucket, this.#reference, (object) => {
      const bucket = readBucket(object);
      if (!this.#isOwn(bucket) || bucket.phase === "Deleted") return undefined;
      return { phase: "Deleted", message: "the backend's bucket is deleted" };
    });
    await setPhase(client, this.#kinds.bucketRequest, this.#request, { phase: "Deleted" });
    await this.pendingCreate.rollBack();
  }

  async #deleteRejected(): Promise<void> {
    const client = await this.#connect();
    await changeStatus(client, this.#kinds.bucket, this.#reference, (object) => {
      const bucket = readBucket(object);
      const isBack =
        this.#isOwn(bucket) && bucket.phase === "Deleting" && bucket.deletionTimestamp === undefined;
      return isBack ? { phase: "Creating", message: awaitingAccess } : undefined;
    });
    await setPhase(client, this.#kinds.bucketRequest, this.#request, { phase: "Creating" });
  }

  async detectDrift(bucketId: string): Promise<DriftReport> {
    const client = await this.#connect();
    const drift: string[] = [];
    const notes: DriftReport["notes"] = [];
    const found = await client.get(this.#kinds.bucket, this.#reference);
    if (found === undefined) drift.push(`${describe(this.#kinds.bucket, this.#reference)} is gone`);
    else {
      notes.push(...terminatingNotes(this.#kinds.bucket, found));
      drift.push(...this.#driftOf(readBucket(found), bucketId), ...this.#policy.drift(found));
    }
    const request = await client.get(this.#kinds.bucketRequest, this.#request);
    if (request?.metadata.uid === this.#request.uid) return { drift, notes };
    return { drift, notes, lostClaim: `${this.#describeRequest()} (UID ${this.#request.uid})` };
  }

  async repair({ bucketId, bucketInfo }: BucketResult): Promise<void> {
    const client = await this.#connect();
    await changeObject(client, this.#kinds.bucket, this.#reference, (object) => {
      const bucket = this.#requireOwn(object);
      const isAwaited = object.metadata.annotations?.[requestGoneAnnotation] === undefined;
      if (bucket.isProtected && bucket.createSent && isAwaited) return undefined;
      requireNotTerminating(this.#kinds.bucket, this.#reference, object);
      const metadata = {
        finalizers: [...new Set([...(object.metadata.finalizers ?? []), finalizer])],
        annotations: { [createSentAnnotation]: this.pendingCreate.hash, [requestGoneAnnotation]: null },
      };
      const isRecreated = !bucket.createSent && isBeingMade(bucket);
      return isRecreated ? { metadata, spec: this.#policy.reset() } : { metadata };
    });
    await this.#created({ bucketId, bucketInfo: bucketInfo ?? null });
  }

  async driverSecrets(verb: "create" | "delete"): Promise<Record<string, string>> {
    const client = await this.#connect();
    const { namespace } = this.#request;
    const { name: bucketName } = this.#reference;
    const { secretName = null } = this.#objects;
    const found = await client.get(this.#kinds.bucket, this.#reference);
    const parameters = found === undefined ? this.#parameters : readBucket(found).parameters;
    const own = secretName === null ? undefined : { namespace, name: secretName };
    // K07-118: what the request names may have gone before its bucket.
    const isGone =
      verb === "delete" && own !== undefined && (await client.get(secretKind, own)) === undefined;
    return provisionerSecrets(
      this.ctx,
      client,
      [{ parameters, bucketName, namespace }],
      isGone ? undefined : own,
    );
  }

  /** What becomes of the bucket, by its object as it is now: it is done if nobody has written meanwhile. */
  async #plan(
    client: KubernetesClient,
    object: KubernetesObject,
    asked: BucketToDelete,
  ): Promise<DeletePlan> {
    const bucket = readBucket(object);
    if (!this.#isOwn(bucket)) {
      this.#warnOfAbsence(asked);
      return { backend: false };
    }
    refuseBound(this.#kinds, this.#request, bucket.bindings);
    if (bucket.phase === "Deleted") return { backend: false, deletesObject: true };
    if (asked.mayExist && !asked.deletes && bucket.releasePolicy === "Delete") {
      this.ctx.log.warn(
        this.#kinds.bucket.kind,
        bucket.name,
        'spec.releasePolicy is "Delete" in the cluster, but this stack retains the bucket. "Retain" wins: the data is not deleted.',
      );
      // Other stacks that are bound to the bucket read the policy from the object.
      const retained = await client.patch(this.#kinds.bucket, this.#reference, {
        metadata: { resourceVersion: object.metadata.resourceVersion },
        spec: { releasePolicy: "Retain" },
      });
      return this.#planBy("Retain", client, retained, asked);
    }
    return this.#planBy(
      this.#policy.retains(object) ? "Retain" : bucket.releasePolicy,
      client,
      object,
      asked,
    );
  }

  async #planBy(
    policy: BucketRecord["releasePolicy"],
    client: KubernetesClient,
    object: KubernetesObject,
    asked: BucketToDelete,
  ): Promise<DeletePlan> {
    const bucket = readBucket(object);
    const { uid = "", resourceVersion } = object.metadata;
    const users = usersOf(bucket);
    if (users.length > 0) {
      this.ctx.log.warn(
        this.#kinds.bucket.kind,
        bucket.name,
        `stays, with its data, as it is still bound: ${users.join(", ")}; ` +
          (policy === "Delete" ? "it is deleted with the last of these" : "its releasePolicy is Retain"),
      );
      if (policy === "Delete") {
        if (bucket.deletionTimestamp === undefined)
          await client.delete(this.#kinds.bucket, this.#reference, { uid, resourceVersion });
      } else {
        const annotations = { [requestGoneAnnotation]: "true" };
        await client.patch(this.#kinds.bucket, this.#reference, {
          metadata: { annotations, resourceVersion },
        });
      }
      return { backend: false };
    }
    if (asked.mayExist && policy === "Retain") {
      // First: whoever takes a binding out from now on does not wait for this request.
      const annotations = { [requestGoneAnnotation]: "true" };
      const marked = await client.patch(this.#kinds.bucket, this.#reference, {
        metadata: { annotations, resourceVersion },
      });
      await client.patchStatus(
        this.#kinds.bucket,
        this.#reference,
        { phase: "Released", message: "the bucket and its data are kept, and may be bound anew" },
        marked.metadata.resourceVersion,
      );
      await unprotect(client, this.#kinds, bucket.name);
      await setPhase(client, this.#kinds.bucketRequest, this.#request, { phase: "Deleting" });
      return { backend: false };
    }
    if (asked.mayExist) {
      const ours = { kind: this.#kinds.bucket, reference: this.#reference, uid };
      await requireDeletable(client, [
        { ...ours, finalizers: [finalizer], known: object },
        ...deletionTargets(this.#kinds.bucketRequest, await this.#ownRequest(client), [finalizer]),
      ]);
    }
    await client.patchStatus(
      this.#kinds.bucket,
      this.#reference,
      { phase: "Deleting", message: "the backend's bucket is being deleted" },
      resourceVersion,
    );
    await setPhase(client, this.#kinds.bucketRequest, this.#request, { phase: "Deleting" });
    return { backend: asked.mayExist, deletesObject: true };
  }

  /** K07-039. */
  #warnOfAbsence({ deletes, driverName, name, bucketId }: BucketToDelete): void {
    if (!deletes) return;
    this.ctx.log.warn(
      this.#kinds.bucket.kind,
      this.#reference.name,
      `is gone, and with it the record of who else is bound to it, so the bucket ${bucketId ?? name} of provisioner ${driverName} is not ` +
        "deleted: delete it there if nobody needs it",
    );
  }

  #driftOf(bucket: BucketRecord, bucketId: string): string[] {
    const drift: string[] = [];
    if (!this.#isOwn(bucket)) return [`Bucket ${bucket.name} is another request's`];
    if (bucket.deletionTimestamp !== undefined) return drift;
    if (!bucket.isProtected) drift.push(`Bucket's finalizer ${finalizer} is missing`);
    if (!bucket.createSent) drift.push(`Bucket's annotation ${createSentAnnotation} is missing`);
    if (bucket.bucketName !== bucketId) {
      drift.push(`Bucket's bucketName is ${JSON.stringify(bucket.bucketName)}`);
    }
    return drift;
  }

  #isOwn({ request }: BucketRecord): boolean {
    return request === requestMark(this.#request);
  }

  #requireOwn(object: KubernetesObject): BucketRecord {
    const bucket = readBucket(object);
    if (this.#isOwn(bucket)) return bucket;
    throw new RefusedError(
      "ForeignObject",
      `${describe(this.#kinds.bucket, bucket)} is not the one of ${this.#describeRequest()} (UID ${this.#request.uid}): its ` +
        "annotation pulumi-cosi/bucket-request names another one; run `pulumi refresh`",
    );
  }

  #describeRequest(): string {
    return describe(this.#kinds.bucketRequest, this.#request);
  }

  get #reference(): { name: string } {
    return { name: this.#objects.bucket.name };
  }

  /** The request, or what was restored from a backup in its place: @pulumi/kubernetes deletes whichever has the name. */
  async #ownRequest(client: KubernetesClient): Promise<KubernetesObject | undefined> {
    const found = await client.get(this.#kinds.bucketRequest, this.#request);
    return found !== undefined && isDeletableBy(this.ctx.identity, found, this.#request.uid, this.#objects)
      ? found
      : undefined;
  }

  get #request(): Request {
    const { claim } = this.#objects;
    if (claim !== null) return claim;
    throw new Error(`the bucket of ${this.#objects.bucket.name} comes without its request`);
  }

  #connect(): Promise<KubernetesClient> {
    return this.ctx.clusters.connect(this.#objects.kubernetes);
  }
}
