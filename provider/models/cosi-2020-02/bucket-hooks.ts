import type { KubernetesClient } from "../../kubernetes/client";
import { deletionTargets, requireDeletable } from "../../kubernetes/dry-run";
import { isDeletableBy, requireNotReassigned } from "../../kubernetes/foreign-object";
import { requireNotTerminating, getRequired } from "../../kubernetes/metadata";
import { describe, type KubernetesObject, type ObjectIdentity } from "../../kubernetes/object";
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
import { PendingCreate, createSentAnnotation, deleteSentAnnotation } from "../../lifecycle/pending-operation";
import { blockedDeletion, terminatingNotes } from "../../lifecycle/terminating";
import { TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import { readRecord } from "../../util/values";
import { finalizer } from "../cosi-proposals/objects";
import { isOwn, requireNotRevoked, requireOwn, issuedFields } from "./content-object";
import type { Kinds } from "./kinds";
import { readBucket, readClass, readContent } from "./records";
import { protocolBlocks } from "./specs";
import { writeStatus, type StatusChange } from "./status";
import { decideDeletion, deletesData, type ObservedPolicy } from "../../deletion/decision";

/** Updates the BucketContent and Bucket around driver calls. */
export class ContentHooks implements BucketHooks {
  readonly #driverName: string;
  readonly pendingCreate: PendingCreate;
  readonly #content: TrackedObject;
  readonly #policy: LivePolicy;
  readonly #overridesClass: boolean;
  /** The warning about a retained bucket, with the details that a brownfield class needs. */
  #retainedWarning: string | undefined;

  constructor(
    private readonly ctx: RunContext,
    private readonly kinds: Kinds,
    private readonly objects: BucketObjects,
    request: CreateRequest,
  ) {
    this.#driverName = request.driverName;
    this.#content = new TrackedObject(ctx, objects.kubernetes, kinds.bucketContent, this.#reference, {
      isOwn: (object) => isOwn(this.#bucket, readContent(object)),
    });
    this.pendingCreate = new PendingCreate(this.#content, request, { finalizer, keepsFinalizer: true });
    this.#policy = new LivePolicy(ctx, kinds.bucketContent.kind, "releasePolicy", request);
    this.#overridesClass = request.ownPolicy === true;
  }

  async prepare(): Promise<Plan> {
    const kinds = this.kinds;
    const bucket = await getRequired(await this.#content.connect(), kinds.bucket, this.#bucket);
    requireNotTerminating(kinds.bucket, this.#bucket, bucket);
    return this.pendingCreate.record({
      validate: (object) => {
        requireOwn(kinds, this.#bucket, object);
        return blockedDeletion(kinds.bucketContent, object, finalizer);
      },
    });
  }

  async writeStatus(event: BucketEvent): Promise<void> {
    if (event.type === "created") {
      await this.#writeResult(event);
      await this.#content.annotate({ [deleteSentAnnotation]: null });
    } else if (event.type === "deleted") {
      await this.#released(event.plan?.backend === true);
    } else if (event.type !== "updateFailed") {
      await this.#setStatus({
        phase: event.type === "retrying" ? "Retrying" : "Failed",
        message: event.reason,
      });
    }
  }

  async #writeResult({ issued = null }: BucketResult): Promise<void> {
    await this.#content.change((object) => {
      const { protocol, protocolFields } = requireOwn(this.kinds, this.#bucket, object);
      if (protocol === undefined) return undefined;
      const fields = issuedFields(protocol, issued);
      const stale = Object.keys(protocolFields).filter((key) => !(key in fields));
      const same = Object.entries(fields).every(([key, value]) => protocolFields[key] === value);
      const policy = this.#policy.patch(object);
      if (same && policy === undefined && stale.length === 0) return undefined;
      const cleared = Object.fromEntries(stale.map((key) => [key, null]));
      return { spec: { ...policy, [protocolBlocks[protocol]]: { ...cleared, ...fields } } };
    });
  }

  async planDelete(bucket: BucketToDelete): Promise<DeletePlan> {
    const client = await this.#content.connect();
    const found = await client.get(this.kinds.bucket, this.#bucket);
    requireNotReassigned(
      this.ctx.identity,
      this.kinds.bucket,
      this.#bucket,
      found,
      this.#bucket.uid,
      this.objects,
    );
    const live = await this.#livePolicies(client, bucket);
    const backend = deletesData({ ...bucket.facts, live });
    const { bucketId } = bucket;
    if (!backend && bucketId !== null) {
      this.#retainedWarning = `is retained with its data: driver ${this.#driverName}, protocol ${await this.#protocol(client)}, bucket ${bucketId}`;
    }
    if (bucket.mayExist) await this.#requireDeletable(client, found);
    await this.#setStatus({ isDeleting: true });
    await writeStatus(client, this.kinds.bucket, this.#bucket, { isDeleting: true });
    return { backend, live, annotations: { [createSentAnnotation]: null, [deleteSentAnnotation]: null } };
  }

  async #released(isDeleted: boolean): Promise<void> {
    const message = isDeleted
      ? "the backend's bucket is deleted"
      : "access is revoked and the bucket is retained";
    await this.#setStatus({ phase: "Released", message });
    const { namespace, name } = this.#bucket;
    if (this.#retainedWarning !== undefined)
      this.ctx.log.warn(this.kinds.bucket.kind, `${namespace}/${name}`, this.#retainedWarning);
  }

  async detectDrift(bucketId: string): Promise<DriftReport> {
    const client = await this.#content.connect();
    const found = await this.#content.get();
    const bucket = await client.get(this.kinds.bucket, this.#bucket);
    const lostClaim =
      bucket?.metadata.uid === this.#bucket.uid
        ? {}
        : { lostClaim: `${describe(this.kinds.bucket, this.#bucket)} (UID ${this.#bucket.uid})` };
    if (found === undefined) {
      return { drift: [`${this.#content.description} is missing`], notes: [], ...lostClaim };
    }
    return {
      drift: [...this.#driftOf(found, bucketId), ...this.#policy.drift(found)],
      notes: terminatingNotes(this.kinds.bucketContent, found),
      ...lostClaim,
    };
  }

  async repair(result: BucketResult): Promise<void> {
    await this.pendingCreate.restore({
      validate: (object) => requireNotRevoked(this.kinds, this.#bucket, object),
      isBlank: (object) => readContent(object).phase === "",
      policy: this.#policy,
    });
    await this.#writeResult(result);
  }

  /** K02-090: the bucket is deleted only if the BucketContent, the class and the state agree. */
  async #livePolicies(
    client: KubernetesClient,
    { name, bucketId, facts }: BucketToDelete,
  ): Promise<ObservedPolicy[]> {
    const found = await this.#content.getOwn();
    const own = found && readContent(found);
    const subject = `the bucket ${bucketId ?? name} of driver ${this.#driverName}`;
    const retained = `${subject} is retained and only its account is revoked`;
    if (own === undefined) {
      this.#warn(`is missing, so ${retained}`);
      return ["unknown"];
    }
    const classPolicy = this.#overridesClass ? undefined : await this.#policyOfClass(client, found);
    if (classPolicy !== undefined && classPolicy !== own.releasePolicy) {
      this.#warn(
        `has releasePolicy ${own.releasePolicy}, but its BucketClass has ${classPolicy}, so ${retained}`,
      );
    } else if (decideDeletion({ ...facts, live: [own.releasePolicy] }).reason === "live") {
      this.#warn(`has releasePolicy Retain, so ${retained}`);
    }
    return classPolicy === undefined ? [own.releasePolicy] : [own.releasePolicy, classPolicy];
  }

  /** Also needed under Retain, which revokes the account. */
  async #requireDeletable(client: KubernetesClient, found: KubernetesObject | undefined): Promise<void> {
    const kinds = this.kinds;
    const content = await this.#content.getOwn();
    const isOwnBucket =
      found !== undefined && isDeletableBy(this.ctx.identity, found, this.#bucket.uid, this.objects);
    await requireDeletable(client, [
      ...deletionTargets(kinds.bucketContent, content, [finalizer]),
      ...deletionTargets(kinds.bucket, isOwnBucket ? found : undefined, [finalizer]),
    ]);
  }

  async #policyOfClass(
    client: KubernetesClient,
    content: KubernetesObject | undefined,
  ): Promise<"Delete" | "Retain" | undefined> {
    const name = readRecord(content?.["spec"])["bucketClassName"];
    if (typeof name !== "string") return undefined;
    const found = await client.get(this.kinds.bucketClass, { name });
    return found === undefined ? undefined : readClass(found).releasePolicy;
  }

  async #protocol(client: KubernetesClient): Promise<string> {
    const content = await this.#content.get();
    if (content !== undefined) return readContent(content).protocol ?? "unknown";
    const bucket = await client.get(this.kinds.bucket, this.#bucket);
    return bucket === undefined ? "unknown" : readBucket(bucket).requestProtocol;
  }

  #driftOf(found: KubernetesObject, bucketId: string): string[] {
    const content = readContent(found);
    if (!isOwn(this.#bucket, content)) return [`BucketContent ${content.name} belongs to another Bucket`];
    if (content.deletionTimestamp !== undefined) return [];
    const drift = this.pendingCreate.drift(found);
    if (content.deleteSent) drift.push("a delete or revoke call may have been sent");
    const { protocol } = content;
    const named = protocol === "azureBlob" ? "containerName" : "bucketName";
    if ((content.protocolFields[named] ?? "") !== bucketId) {
      drift.push(`BucketContent's ${named} is ${JSON.stringify(content.protocolFields[named])}`);
    }
    return drift;
  }

  #warn(text: string): void {
    this.ctx.log.warn(this.kinds.bucketContent.kind, this.#reference.name, text);
  }

  /** Skips a BucketContent that belongs to another Bucket. */
  async #setStatus(change: StatusChange): Promise<void> {
    await writeStatus(await this.#content.connect(), this.kinds.bucketContent, this.#reference, (object) =>
      isOwn(this.#bucket, readContent(object)) ? change : undefined,
    );
  }

  get #reference(): { name: string } {
    return { name: this.objects.bucket.name };
  }

  get #bucket(): ObjectIdentity {
    const { claim } = this.objects;
    if (claim !== null) return claim;
    throw new Error(`BucketContent ${this.objects.bucket.name} has no Bucket reference`);
  }
}
