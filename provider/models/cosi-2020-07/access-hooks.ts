import type { KubernetesClient } from "../../kubernetes/client";
import { deletionTargets, requireDeletable, requireSecretCreatable } from "../../kubernetes/dry-run";
import { attemptAll, RejectedError } from "../../kubernetes/kubernetes-error";
import { requireNotTerminating, retryOnConflict, getRequired } from "../../kubernetes/metadata";
import {
  describe,
  namespaceKind,
  secretKind,
  serviceAccountKind,
  type KubernetesObject,
  type ObjectReference,
  hasAnnotation,
  hasFinalizer,
  identityString,
} from "../../kubernetes/object";
import { requireOwnedByUid } from "../../kubernetes/foreign-object";
import type { AccessEvent, AccessHooks, AccessTracking, Plan } from "../../lifecycle/hooks";
import {
  UnwantedGrantError,
  type AbandonedBucket,
  type AccessObjects,
  type DriftReport,
} from "../../lifecycle/model";
import { revokeSentAnnotation } from "../../lifecycle/pending-operation";
import { terminatingNotes } from "../../lifecycle/terminating";
import { TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import { errorText } from "../../util/error-text";
import { finalizer } from "../cosi-proposals/objects";
import { protocolOf } from "../cosi-proposals/protocols";
import {
  recordPendingGrant,
  findBucket,
  deletingMessage,
  isDeleting,
  releaseIfUnbound,
  unbind,
  removeFinalizerIfUnbound,
  requestDeletedAnnotation,
} from "./bindings";
import { requireGrantPermitted } from "./bucket-choice";
import { accessRequestAnnotation, revokedAnnotation, type Kinds } from "./kinds";
import { bindingEntry, namespaceOfProvisioner } from "./names";
import { bucketInfoOf } from "./protocol-data";
import { provisionerSecrets } from "./provisioner-secrets";
import { readBucket, readStatus, usersOf, type BucketRecord } from "./records";
import type { AccessPhase } from "./specs";
import { setPhase } from "./status";
import { deletesData } from "../../deletion/decision";

/** Updates the BucketAccessRequest, BucketAccess and Bucket around grants and revokes. */
export class RequestedAccessHooks implements AccessHooks {
  readonly tracking: AccessTracking;

  constructor(
    private readonly ctx: RunContext,
    private readonly kinds: Kinds,
    private readonly objects: AccessObjects,
  ) {
    this.tracking = {
      object: new TrackedObject(ctx, objects.kubernetes, kinds.bucketAccess, this.#account, {
        isReleasable: (object) => this.#isOfRequest(object),
      }),
      finalizer,
      request: new TrackedObject(ctx, objects.kubernetes, kinds.bucketAccessRequest, objects.access),
      revokedCredentialsAnnotation: revokedAnnotation,
      isRevoked: (object) => readStatus(object).phase === "Released",
    };
  }

  async prepare(): Promise<Plan> {
    const client = await this.#connect();
    try {
      return await this.#prepare(client);
    } catch (error) {
      // An interrupted run may have created an account. The resource then stays in the state for `destroy`.
      const found = await this.tracking.object.getOwn();
      const isProtected = hasFinalizer(found, finalizer);
      if (!isProtected && (await this.#cancelPendingGrant())) throw error;
      return { earlierAttempt: true, blocked: errorText(error) };
    }
  }

  async #prepare(client: KubernetesClient): Promise<{ earlierAttempt: boolean }> {
    const { access, bucket, secretName } = this.objects;
    const request = await getRequired(client, this.kinds.bucketAccessRequest, access);
    requireNotTerminating(this.kinds.bucketAccessRequest, access, request);
    const account = await getRequired(client, this.kinds.bucketAccess, this.#account);
    requireNotTerminating(this.kinds.bucketAccess, this.#account, account);
    const record = readBucket(await getRequired(client, this.kinds.bucket, { name: bucket.name }));
    if (isDeleting(record)) throw new RejectedError("ObjectTerminating", deletingMessage(this.kinds, record));
    await requireGrantPermitted(client, this.kinds, this.objects.claim, record);
    if (secretName === "") await this.#requireServiceAccount(client);
    else await this.#requireSecretNames(client, record);
    // The finalizer is present from before a grant until the account is known not to exist.
    const earlierAttempt = hasFinalizer(account, finalizer) || hasAnnotation(account, revokeSentAnnotation);
    // The finalizer comes first, so that the next `up` or `destroy` detects an interruption.
    await this.tracking.object.protect(finalizer);
    try {
      await recordPendingGrant(client, this.kinds, bucket.name, this.#entry);
    } catch (error) {
      if (!earlierAttempt) await attemptAll([() => this.tracking.object.release([finalizer])]);
      throw error;
    }
    // Clear the records of a previous account. The revoke-sent annotation remains until the grant succeeds.
    await this.tracking.object.annotate({ [revokedAnnotation]: null });
    if (readStatus(account).phase === "Released") {
      await client.patchStatus(this.kinds.bucketAccess, this.#account, { phase: null, message: null });
    }
    return { earlierAttempt };
  }

  async #granted(): Promise<void> {
    const { client, bucket } = await this.#bucket();
    if (bucket === undefined || isDeleting(bucket)) {
      const { name } = this.objects.bucket;
      const text =
        bucket === undefined
          ? `${describe(this.kinds.bucket, { name })} is missing`
          : deletingMessage(this.kinds, bucket);
      throw new UnwantedGrantError(bucket === undefined ? "ObjectMissing" : "ObjectTerminating", text);
    }
    await this.tracking.object.annotate({ [revokedAnnotation]: null, [revokeSentAnnotation]: null });
    // A reissued account keeps the existing binding.
    const isBound = bucket.bindings.includes(this.#entry);
    const found = await this.tracking.object.getOwn();
    if (found === undefined || readStatus(found).phase === "") return;
    const status = { phase: isBound ? "Bound" : null, message: null };
    await client.patchStatus(this.kinds.bucketAccess, this.#account, status);
  }

  async writeStatus(event: AccessEvent): Promise<void> {
    if (event.type === "granted") await this.#granted();
    if (event.type === "reissuing") await this.#requireGrantable();
    if (event.type === "retrying") await this.#phase("Retrying", event.reason);
    if (event.type === "grantFailed") {
      await this.#phase("Failed", event.reason);
      await setPhase(await this.#connect(), this.kinds.bucketAccessRequest, this.objects.access, {
        phase: "Failed",
        message: event.reason,
      });
    }
  }

  async planDelete(
    request: KubernetesObject | undefined,
    deletesObjects: boolean,
  ): ReturnType<AccessHooks["planDelete"]> {
    const { access } = this.objects;
    const client = await this.#connect();
    const present = await client.get(this.kinds.bucketAccess, this.#account);
    const found = present?.metadata.uid === this.#account.uid ? present : undefined;
    const owned = present !== undefined && this.#isOfRequest(present) ? present : undefined;
    if (deletesObjects && owned !== undefined && readStatus(owned).phase !== "Released") {
      await requireDeletable(client, [
        ...deletionTargets(this.kinds.bucketAccess, owned, [finalizer]),
        ...deletionTargets(this.kinds.bucketAccessRequest, request, [finalizer]),
      ]);
    }
    await setPhase(client, this.kinds.bucketAccessRequest, access, { phase: "Deleting" });
    return { found, done: found !== undefined && readStatus(found).phase === "Released" };
  }

  async release(): Promise<AbandonedBucket | undefined> {
    const client = await this.#connect();
    // Lets a retried run skip the revoke.
    await this.#phase("Released", "the account is revoked");
    const unbound = await unbind(client, this.kinds, this.objects.bucket.name, this.#entry);
    return unbound === undefined ? undefined : this.#afterUnbind(client, unbound);
  }

  async #releaseBucket(name: string, uid: string): Promise<void> {
    const client = await this.#connect();
    await setPhase(
      client,
      this.kinds.bucket,
      { name, uid },
      { phase: "Deleted", message: "the backend's bucket is deleted" },
    );
    await removeFinalizerIfUnbound(client, this.kinds, name, uid);
  }

  async #requireGrantable(): Promise<void> {
    const { bucket } = await this.#bucket();
    if (bucket !== undefined && !isDeleting(bucket)) return;
    const { name } = this.objects.bucket;
    throw new RejectedError(
      "CredentialsRevoked",
      `Cannot reissue credentials for BucketAccess ${this.#account.name}: Bucket ${name} is ${bucket === undefined ? "missing" : "being deleted"}. ` +
        "The current credentials may be revoked. Run `pulumi destroy` to remove the access.",
    );
  }

  detectDrift(found: KubernetesObject | undefined): DriftReport {
    const { object } = this.tracking;
    if (found === undefined || !object.isOwn(found))
      return { drift: [`${object.description} is missing`], notes: [] };
    return { drift: [], notes: terminatingNotes(object.kind, found) };
  }

  async driverSecrets(parameters: Readonly<Record<string, string>>): Promise<Record<string, string>> {
    const { client, bucket } = await this.#bucket();
    const { bucket: object, claim } = this.objects;
    const where = { bucketName: object.name, namespace: claim.namespace };
    return provisionerSecrets(this.ctx, client, [
      { parameters, ...where },
      ...(bucket === undefined ? [] : [{ parameters: bucket.parameters, ...where }]),
    ]);
  }

  /** K07-096: updates a Bucket after a binding is removed. Returns it if this access must delete the bucket. */
  async #afterUnbind(client: KubernetesClient, unbound: BucketRecord): Promise<AbandonedBucket | undefined> {
    const { name, uid } = unbound;
    if (usersOf(unbound).length > 0) return undefined;
    const abandoned = await retryOnConflict(client, this.kinds.bucket, { name }, async (object) => {
      const bucket = readBucket(object);
      const waits = bucket.deletionTimestamp !== undefined && bucket.isProtected;
      if (!waits || bucket.uid !== uid || usersOf(bucket).length > 0) return undefined;
      // The stack that created the bucket has written its own decision to the object.
      const facts = { state: bucket.releasePolicy, adopted: bucket.request === undefined };
      if (!deletesData(facts) || bucket.phase === "Deleted") {
        if (bucket.phase !== "Deleted") {
          this.ctx.log.warn(
            this.kinds.bucket.kind,
            name,
            `was deleted. The bucket ${bucket.bucketName} of provisioner ${bucket.provisioner} is retained.`,
          );
        }
        await removeFinalizerIfUnbound(client, this.kinds, name, uid);
        return undefined;
      }
      // Without the annotation, the object was deleted by hand. The stack that created the bucket may retain it.
      if (!hasAnnotation(object, requestDeletedAnnotation)) {
        const warning = `is being deleted, but its data is kept until BucketRequest ${bucket.request ?? ""} is deleted under releasePolicy Delete`;
        this.ctx.log.warn(this.kinds.bucket.kind, name, warning);
        return undefined;
      }
      const { resourceVersion } = object.metadata;
      const status = {
        phase: "Deleting",
        message: "the last access was removed; the bucket is being deleted",
      };
      await client.patchStatus(this.kinds.bucket, { name }, status, resourceVersion);
      return { ...bucket, facts };
    });
    if (abandoned === undefined) {
      await releaseIfUnbound(client, this.kinds, name);
      return undefined;
    }
    const { bucketName: bucketId, protocol, parameters, facts } = abandoned;
    if (protocol === undefined) return undefined;
    const secrets = await provisionerSecrets(this.ctx, client, [
      { parameters, bucketName: name, namespace: namespaceOfRequest(abandoned) },
    ]);
    const bucketInfo = bucketInfoOf(abandoned);
    const release: AbandonedBucket["release"] = (data) =>
      data === "deleted"
        ? this.#releaseBucket(name, uid)
        : removeFinalizerIfUnbound(client, this.kinds, name, uid);
    return {
      name,
      facts,
      release,
      bucketId,
      protocol: protocolOf(protocol),
      parameters,
      bucketInfo,
      secrets,
    };
  }

  /** Removes the record of a pending grant that was never sent. Returns false if it remains. */
  async #cancelPendingGrant(): Promise<boolean> {
    try {
      const { bucket } = await this.#bucket();
      const isPending = bucket?.granting.includes(this.#entry) === true;
      if (!isPending || bucket.bindings.includes(this.#entry)) return true;
      return await this.rollBack();
    } catch {
      // The caller reports the original error.
      return false;
    }
  }

  /**
   * Removes the record of a rejected grant. Returns false if it is the last one on a terminating Bucket: the access
   * must then stay in the state, so that deleting it completes the Bucket's deletion.
   */
  async rollBack(): Promise<boolean> {
    const { client, bucket } = await this.#bucket();
    const [last, ...others] = bucket === undefined ? [] : usersOf(bucket);
    if (bucket?.deletionTimestamp !== undefined && last === this.#entry && others.length === 0) return false;
    const unbound = await unbind(client, this.kinds, this.objects.bucket.name, this.#entry);
    if (unbound !== undefined) await releaseIfUnbound(client, this.kinds, unbound.name);
    return true;
  }

  async #requireServiceAccount(client: KubernetesClient): Promise<void> {
    const { access, serviceAccountName } = this.objects;
    const reference = { namespace: access.namespace, name: serviceAccountName ?? "" };
    if ((await client.get(serviceAccountKind, reference)) !== undefined) return;
    throw new RejectedError(
      "ObjectMissing",
      `${describe(this.kinds.bucketAccessRequest, access)}: ${describe(serviceAccountKind, reference)} does not exist. ` +
        "Create it or correct serviceAccountName.",
    );
  }

  /** K07-064, K07-072: checks before the grant that both Secrets can be written. */
  async #requireSecretNames(client: KubernetesClient, { provisioner }: BucketRecord): Promise<void> {
    const { access, secretName } = this.objects;
    const copy = { namespace: access.namespace, name: secretName };
    const owner = { ...this.kinds.bucketAccessRequest, name: access.name, uid: access.uid };
    await this.#requireWritable(client, copy, owner);
    const namespace = namespaceOfProvisioner(provisioner);
    if ((await client.get(namespaceKind, { name: namespace })) === undefined) {
      throw new RejectedError(
        "ObjectMissing",
        `${describe(namespaceKind, { name: namespace })} does not exist. Create it: provisioner ${provisioner} needs it for its source Secrets.`,
      );
    }
    const source = { namespace, name: this.#account.name };
    await this.#requireWritable(client, source, { ...this.kinds.bucketAccess, ...this.#account });
  }

  async #requireWritable(
    client: KubernetesClient,
    reference: ObjectReference,
    owner: { apiVersion: string; kind: string; name: string; uid: string },
  ): Promise<void> {
    const found = await client.get(secretKind, reference);
    if (found === undefined) await requireSecretCreatable(client, reference);
    else await requireOwnedByUid(client, secretKind, found, owner);
  }

  async #phase(phase: AccessPhase, message: string): Promise<void> {
    await setPhase(await this.#connect(), this.kinds.bucketAccess, this.#account, { phase, message });
  }

  /** Also matches a BucketAccess that was restored from a backup with a new UID. */
  #isOfRequest({ metadata }: KubernetesObject): boolean {
    const annotation = metadata.annotations?.[accessRequestAnnotation];
    return metadata.uid === this.#account.uid || annotation === identityString(this.objects.access);
  }

  get #entry(): string {
    return bindingEntry(this.#account.name, this.objects.claim);
  }

  #bucket(): ReturnType<typeof findBucket> {
    return findBucket(this.ctx, this.objects.kubernetes, this.kinds, this.objects.bucket.name);
  }

  get #account(): { name: string; uid: string } {
    const { account = null, access } = this.objects;
    if (account !== null) return { name: account.name, uid: account.uid };
    throw new Error(`BucketAccessRequest ${access.namespace}/${access.name} has no BucketAccess reference`);
  }

  #connect(): Promise<KubernetesClient> {
    return this.ctx.clusters.connect(this.objects.kubernetes);
  }
}

/** Namespace of the request that created the Bucket. */
function namespaceOfRequest({ request = "" }: BucketRecord): string {
  return request.slice(0, request.indexOf("/"));
}
