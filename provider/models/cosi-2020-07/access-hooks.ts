import type { KubernetesClient } from "../../kubernetes/client";
import { deletionTargets, requireDeletable, requireSecretCreatable } from "../../kubernetes/dry-run";
import { addFinalizers, removeFinalizers } from "../../kubernetes/finalizers";
import { attemptAll, RefusedError } from "../../kubernetes/kubernetes-error";
import { requireNotTerminating, requireUid, retryOnConflict } from "../../kubernetes/metadata";
import {
  describe,
  namespaceKind,
  secretKind,
  serviceAccountKind,
  type KubernetesObject,
  type ObjectReference,
} from "../../kubernetes/object";
import { requireOwnedByUid } from "../../kubernetes/ownership";
import type { AccessEvent, AccessHooks, AccessTracking, Plan } from "../../lifecycle/hooks";
import {
  UnwantedGrantError,
  type AbandonedBucket,
  type AccessObjects,
  type DriftReport,
} from "../../lifecycle/model";
import { terminatingNotes } from "../../lifecycle/terminating";
import { hasAnnotation, hasFinalizer, missingObject, TrackedObject } from "../../lifecycle/tracked-object";
import type { RunContext } from "../../run/context";
import { errorText } from "../../util/error-text";
import { protocolOf } from "../cosi-proposals/protocols";
import { announce, findBucket, goingText, isGoing, rest, unbind, unprotect } from "./bindings";
import { requireGrantedThrough } from "./bucket-choice";
import {
  accessRequestAnnotation,
  finalizer,
  revokedAnnotation,
  revokeSentAnnotation,
  type Kinds,
} from "./kinds";
import { bindingEntry, namespaceOfProvisioner, requestMark } from "./names";
import { bucketInfoOf } from "./protocol-data";
import { provisionerSecrets } from "./provisioner-secrets";
import { readBucket, readStatus, usersOf, type BucketRecord } from "./records";
import type { AccessPhase } from "./specs";
import { setPhase } from "./status";

/** The objects around an access: its BucketAccessRequest, BucketAccess and Bucket, and the Secrets that will be written. */
export class RequestedAccessHooks implements AccessHooks {
  readonly #objects: AccessObjects;
  readonly #kinds: Kinds;
  readonly tracking: AccessTracking;

  constructor(
    private readonly ctx: RunContext,
    kinds: Kinds,
    objects: AccessObjects,
  ) {
    this.#kinds = kinds;
    this.#objects = objects;
    this.tracking = {
      object: new TrackedObject(ctx, objects.kubernetes, kinds.bucketAccess, this.#account),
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
      // A run that did not end may have made an account: it is for a destroy to find out.
      const found = await this.tracking.object.getOwn();
      const isProtected = found?.metadata.finalizers?.includes(finalizer) === true;
      if (!isProtected && (await this.#takesBack())) throw error;
      return { earlierAttempt: true, held: errorText(error) };
    }
  }

  async #prepare(client: KubernetesClient): Promise<{ earlierAttempt: boolean }> {
    const { access, bucket, secretName } = this.#objects;
    const request = await this.#require(client, "bucketAccessRequest", access);
    requireUid(this.#kinds.bucketAccessRequest, access, request, access.uid);
    requireNotTerminating(this.#kinds.bucketAccessRequest, access, request);
    const account = await this.#require(client, "bucketAccess", this.#account);
    requireUid(this.#kinds.bucketAccess, this.#account, account, this.#account.uid);
    requireNotTerminating(this.#kinds.bucketAccess, this.#account, account);
    const record = readBucket(await this.#require(client, "bucket", { name: bucket.name }));
    if (isGoing(record)) throw new RefusedError("ObjectConflict", goingText(this.#kinds, record));
    await requireGrantedThrough(client, this.#kinds, this.#objects.claim, record);
    if (secretName === "") await this.#requireServiceAccount(client);
    else await this.#requireSecretNames(client, record);
    // It is on from before a grant until it is sure that there is no account.
    const earlierAttempt =
      account.metadata.finalizers?.includes(finalizer) === true ||
      hasAnnotation(account, revokeSentAnnotation);
    // First the finalizer: a run that is killed after it is gone on with, and one that is destroyed says so.
    await addFinalizers(client, this.#kinds.bucketAccess, this.#account, this.#account.uid, [finalizer]);
    try {
      await announce(client, this.#kinds, bucket.name, this.#entry);
    } catch (error) {
      if (!earlierAttempt) await attemptAll([() => this.#release(client)]);
      throw error;
    }
    // What it says of an account before this one would be taken for this one's; the mark of a revoke stays until it is sure.
    await this.tracking.object.annotate({ [revokedAnnotation]: null });
    if (readStatus(account).phase === "Released") {
      await client.patchStatus(this.#kinds.bucketAccess, this.#account, { phase: null, message: null });
    }
    return { earlierAttempt };
  }

  async #granted(): Promise<void> {
    const { client, bucket } = await this.#bucket();
    if (bucket === undefined || isGoing(bucket)) {
      const { name } = this.#objects.bucket;
      const text =
        bucket === undefined
          ? `${describe(this.#kinds.bucket, { name })} is gone`
          : goingText(this.#kinds, bucket);
      throw new UnwantedGrantError("ObjectConflict", text);
    }
    await this.tracking.object.annotate({ [revokedAnnotation]: null, [revokeSentAnnotation]: null });
    // An account in the place of another one, whose binding has stayed.
    const isBound = bucket.bindings.includes(this.#entry);
    const found = await this.tracking.object.getOwn();
    if (found === undefined || readStatus(found).phase === "") return;
    const status = { phase: isBound ? "Bound" : null, message: null };
    await client.patchStatus(this.#kinds.bucketAccess, this.#account, status);
  }

  async writeStatus(event: AccessEvent): Promise<void> {
    if (event.type === "granted") await this.#granted();
    if (event.type === "reissuing") await this.#requireGrantable();
    if (event.type === "retrying") await this.#phase("Retrying", event.reason);
    if (event.type === "grantFailed") {
      await this.#phase("Failed", event.reason);
      await setPhase(await this.#connect(), this.#kinds.bucketAccessRequest, this.#objects.access, {
        phase: "Failed",
        message: event.reason,
      });
    }
  }

  async planDelete(
    request: KubernetesObject | undefined,
    leaving: boolean,
  ): ReturnType<AccessHooks["planDelete"]> {
    const { access } = this.#objects;
    const client = await this.#connect();
    const present = await client.get(this.#kinds.bucketAccess, this.#account);
    const found = present?.metadata.uid === this.#account.uid ? present : undefined;
    const goes = present !== undefined && this.#isOfRequest(present) ? present : undefined;
    if (leaving && goes !== undefined && readStatus(goes).phase !== "Released") {
      await requireDeletable(client, [
        ...deletionTargets(this.#kinds.bucketAccess, goes, [finalizer]),
        ...deletionTargets(this.#kinds.bucketAccessRequest, request, [finalizer]),
      ]);
    }
    await setPhase(client, this.#kinds.bucketAccessRequest, access, { phase: "Deleting" });
    return { found, done: found !== undefined && readStatus(found).phase === "Released" };
  }

  async release(): Promise<AbandonedBucket | undefined> {
    const client = await this.#connect();
    // A run that comes back finds the revoke done.
    await this.#phase("Released", "the account is revoked");
    const left = await unbind(client, this.#kinds, this.#objects.bucket.name, this.#entry);
    const abandoned = left === undefined ? undefined : await this.#leave(client, left);
    if (abandoned === undefined) await this.#release(client);
    return abandoned;
  }

  async #releaseBucket(name: string, uid: string): Promise<void> {
    const client = await this.#connect();
    await setPhase(
      client,
      this.#kinds.bucket,
      { name, uid },
      { phase: "Deleted", message: "the backend's bucket is deleted" },
    );
    await unprotect(client, this.#kinds, name, uid);
    await this.#release(client);
  }

  async #requireGrantable(): Promise<void> {
    const { bucket } = await this.#bucket();
    if (bucket !== undefined && !isGoing(bucket)) return;
    const { name } = this.#objects.bucket;
    throw new RefusedError(
      "ObjectConflict",
      `the account of ${describe(this.#kinds.bucketAccess, this.#account)} may already be revoked, ` +
        `and ${describe(this.#kinds.bucket, { name })} ${bucket === undefined ? "is gone" : "is going"}, so none is ` +
        "granted in its place; nothing was sent. Next: `pulumi destroy` ends this access",
    );
  }

  detectDrift(found: KubernetesObject | undefined): DriftReport {
    const { object } = this.tracking;
    if (found === undefined || !object.isOwn(found))
      return { drift: [`${object.description} is gone`], notes: [] };
    const drift = hasFinalizer(found, finalizer) ? [] : [`BucketAccess's finalizer ${finalizer} is missing`];
    return { drift, notes: terminatingNotes(object.kind, found) };
  }

  async repair(): Promise<void> {
    const client = await this.#connect();
    await addFinalizers(client, this.#kinds.bucketAccess, this.#account, this.#account.uid, [finalizer]);
  }

  async driverSecrets(parameters: Readonly<Record<string, string>>): Promise<Record<string, string>> {
    const { client, bucket } = await this.#bucket();
    const { bucket: object, claim } = this.#objects;
    const where = { bucketName: object.name, namespace: claim.namespace };
    return provisionerSecrets(this.ctx, client, [
      { parameters, ...where },
      ...(bucket === undefined ? [] : [{ parameters: bucket.parameters, ...where }]),
    ]);
  }

  /**
   * What becomes of a Bucket out of which a binding was taken.
   *
   * @returns The Bucket if this was the last one, and its deletion has waited for it: K07-096.
   */
  async #leave(client: KubernetesClient, left: BucketRecord): Promise<AbandonedBucket | undefined> {
    const { name, uid } = left;
    if (usersOf(left).length > 0) return undefined;
    const abandoned = await retryOnConflict(client, this.#kinds.bucket, { name }, async (object) => {
      const bucket = readBucket(object);
      const waits = bucket.deletionTimestamp !== undefined && bucket.isProtected;
      if (!waits || bucket.uid !== uid || usersOf(bucket).length > 0) return undefined;
      if (bucket.releasePolicy === "Retain" || bucket.request === undefined || bucket.phase === "Deleted") {
        if (bucket.phase !== "Deleted") {
          this.ctx.log.warn(
            this.#kinds.bucket.kind,
            name,
            `its deletion is completed; the bucket ${bucket.bucketName} of provisioner ${bucket.provisioner} stays in the backend`,
          );
        }
        await unprotect(client, this.#kinds, name, uid);
        return undefined;
      }
      const { resourceVersion } = object.metadata;
      const status = {
        phase: "Deleting",
        message: "the last access is gone; the backend's bucket is being deleted",
      };
      await client.patchStatus(this.#kinds.bucket, { name }, status, resourceVersion);
      return bucket;
    });
    if (abandoned === undefined) {
      await rest(client, this.#kinds, name);
      return undefined;
    }
    const { bucketName: bucketId, protocol, parameters } = abandoned;
    if (protocol === undefined) return undefined;
    const secrets = await provisionerSecrets(this.ctx, client, [
      { parameters, bucketName: name, namespace: namespaceOfRequest(abandoned) },
    ]);
    const bucketInfo = bucketInfoOf(abandoned);
    const release = () => this.#releaseBucket(name, uid);
    return { name, release, bucketId, protocol: protocolOf(protocol), parameters, bucketInfo, secrets };
  }

  /** Takes back what was announced for a grant that was not sent: nobody else would. @returns False if it stays. */
  async #takesBack(): Promise<boolean> {
    try {
      const { bucket } = await this.#bucket();
      const isAnnounced = bucket?.granting.includes(this.#entry) === true;
      if (!isAnnounced || bucket.bindings.includes(this.#entry)) return true;
      return await this.rollBack();
    } catch {
      // What stops the run is the error before this one.
      return false;
    }
  }

  /**
   * Takes back what was announced for a grant that was refused.
   *
   * @returns False if a Bucket waits for just this: the entry in the state then finishes its deletion.
   */
  async rollBack(): Promise<boolean> {
    const { client, bucket } = await this.#bucket();
    const [last, ...others] = bucket === undefined ? [] : usersOf(bucket);
    if (bucket?.deletionTimestamp !== undefined && last === this.#entry && others.length === 0) return false;
    const left = await unbind(client, this.#kinds, this.#objects.bucket.name, this.#entry);
    if (left !== undefined) await rest(client, this.#kinds, left.name);
    await this.#release(client);
    return true;
  }

  async #requireServiceAccount(client: KubernetesClient): Promise<void> {
    const { access, serviceAccountName } = this.#objects;
    const reference = { namespace: access.namespace, name: serviceAccountName ?? "" };
    if ((await client.get(serviceAccountKind, reference)) !== undefined) return;
    throw new RefusedError(
      "ObjectMissing",
      `${describe(serviceAccountKind, reference)} does not exist, but ${describe(this.#kinds.bucketAccessRequest, access)} ` +
        "names it as serviceAccountName: make it first, or correct the name",
    );
  }

  /** K07-064 and K07-072: both names are free, and may be taken, or ours, before anything is granted. */
  async #requireSecretNames(client: KubernetesClient, { provisioner }: BucketRecord): Promise<void> {
    const { access, secretName } = this.#objects;
    const copy = { namespace: access.namespace, name: secretName };
    const owner = { kind: this.#kinds.bucketAccessRequest.kind, name: access.name, uid: access.uid };
    await this.#requireOurs(client, copy, owner);
    const namespace = namespaceOfProvisioner(provisioner);
    if ((await client.get(namespaceKind, { name: namespace })) === undefined) {
      throw new RefusedError(
        "ObjectMissing",
        `${describe(namespaceKind, { name: namespace })} does not exist, but is that of the provisioner ${provisioner}, and is ` +
          "to hold the generated Secret: make it first",
      );
    }
    const source = { namespace, name: this.#account.name };
    await this.#requireOurs(client, source, { kind: this.#kinds.bucketAccess.kind, ...this.#account });
  }

  async #requireOurs(
    client: KubernetesClient,
    reference: ObjectReference,
    owner: { kind: string; name: string; uid: string },
  ): Promise<void> {
    const found = await client.get(secretKind, reference);
    if (found === undefined) await requireSecretCreatable(client, reference);
    else requireOwnedByUid(secretKind, found, owner);
  }

  async #require(
    client: KubernetesClient,
    kind: "bucket" | "bucketAccess" | "bucketAccessRequest",
    reference: ObjectReference,
  ): Promise<KubernetesObject> {
    const found = await client.get(this.#kinds[kind], reference);
    if (found !== undefined) return found;
    throw missingObject(this.#kinds[kind], reference);
  }

  async #phase(phase: AccessPhase, message: string): Promise<void> {
    await setPhase(await this.#connect(), this.#kinds.bucketAccess, this.#account, { phase, message });
  }

  async #release(client: KubernetesClient): Promise<void> {
    const isOurs = (object: KubernetesObject): boolean => this.#isOfRequest(object);
    await removeFinalizers(client, this.#kinds.bucketAccess, this.#account, isOurs, [finalizer]);
  }

  /** True for our BucketAccess, and for it as it was restored from a backup, with another UID: it names the request. */
  #isOfRequest({ metadata }: KubernetesObject): boolean {
    const mark = metadata.annotations?.[accessRequestAnnotation];
    return metadata.uid === this.#account.uid || mark === requestMark(this.#objects.access);
  }

  get #entry(): string {
    return bindingEntry(this.#account.name, this.#objects.claim);
  }

  #bucket(): ReturnType<typeof findBucket> {
    return findBucket(this.ctx, this.#objects.kubernetes, this.#kinds, this.#objects.bucket.name);
  }

  get #account(): { name: string; uid: string } {
    const { account = null, access } = this.#objects;
    if (account !== null) return { name: account.name, uid: account.uid };
    throw new Error(`the access ${access.namespace}/${access.name} comes without its BucketAccess`);
  }

  #connect(): Promise<KubernetesClient> {
    return this.ctx.clusters.connect(this.#objects.kubernetes);
  }
}

/** Namespace of the request that a Bucket was made for. */
function namespaceOfRequest({ request = "" }: BucketRecord): string {
  return request.slice(0, request.indexOf("/"));
}
