import { setTimeout as pause } from "node:timers/promises";
import { status, type ServiceError } from "@grpc/grpc-js";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { fieldAt, stringAt, stringsAt } from "../../../../provider/kubernetes/fields";
import { changeMetadata } from "../../../../provider/kubernetes/metadata";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { openTransport } from "../../../../provider/kubernetes/transport";
import { objectBucketClaimKind } from "../../../../provider/models/objectbucket/kinds";
import {
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
  finalizers,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { errorText } from "../../../../provider/util/error-text";
import { KeyedLock } from "../../../../provider/util/locks";
import { Logger } from "../../../../provider/util/logger";
import type { StoreDriver } from "../../stores/store-driver";
import type { StandInOperator } from "./stand-in-operator";

/**
 * `failing` reports every create and grant as failed. `stuck` does nothing, like a controller that is down.
 * `racing` lets the sidecar finish first, so that the controller overwrites its status, as upstream does in a burst.
 */
export type Behavior = "normal" | "slow" | "failing" | "stuck" | "racing";

/**
 * The controller's commit. The manifest of the tag v0.2.2 installs an image of d904c62, which names a Bucket after its
 * class, and gives up a pass whose status write conflicts.
 */
export type Release = "v0.2.2" | "d904c62";

/** The writes of upstream's two programs, each in the order of one pass. */
const writes = {
  controller: ["Bucket", "claim status", "claim finalizer", "delete Bucket"],
  sidecar: [
    ...(["create", "claim ready", "Bucket finalizer", "Bucket status"] as const),
    ...(["grant", "Secret", "access finalizer", "access status"] as const),
    ...(["revoke", "release Secret", "delete Secret", "release access"] as const),
    ...(["delete", "release claim", "release Bucket"] as const),
  ],
} as const;
type Program = keyof typeof writes;
export type Write = (typeof writes)[Program][number];

/** Ends the pass of a program that has stopped. */
class Stopped extends Error {}
/** Ends a pass in which the driver has not deleted the bucket. */
class Refused extends Error {}
const untilStopped = (pass: Promise<void>) =>
  pass.catch((error: unknown) => {
    if (!(error instanceof Stopped)) throw error;
  });

const eventKind = { apiVersion: "v1", kind: "Event", plural: "events" };
const text = (object: unknown, ...path: string[]) => stringAt(object, ...path) ?? "";
const isReady = (object: KubernetesObject) => fieldAt(object, "status", "bucketReady") === true;

/**
 * A stand-in for the COSI controller with its sidecar. It calls a real driver. Its objects and faults are those of
 * upstream v0.2.2, or of the older {@link Release}. It also drives the stand-in for the bucket operator.
 */
export class StandInController {
  /** Completed driver calls, such as `grant shop/photos-rw`. */
  readonly calls: string[] = [];
  release: Release = "v0.2.2";
  /** Awaited before the controller adds its finalizer to a claim. */
  beforeFinalizer: (claim: KubernetesObject) => Promise<unknown> = () => Promise.resolve();
  /** Upstream drops a change that arrives during a pass. Versions of a claim that this accepts are ignored. */
  drops: (claim: KubernetesObject) => boolean = () => false;
  #behavior: Behavior = "normal";
  #stopsBefore: Write | undefined;
  #stopped: Program | undefined;
  readonly #locks = new KeyedLock();
  readonly #kinds: readonly KubernetesKind[];

  /** @param operator `undefined` leaves ObjectBucketClaims to a real operator. */
  constructor(
    private readonly client: KubernetesClient,
    private readonly driver: Pick<StoreDriver, "client" | "grant">,
    private readonly operator: StandInOperator | undefined,
  ) {
    this.#kinds = [bucketClaimKind, bucketAccessKind, ...(operator ? [objectBucketClaimKind] : [])];
  }

  /** Runs until the API server stops. */
  async start(kubeconfig: string): Promise<void> {
    const transport = await openTransport(new Logger(), kubeconfig, undefined);
    const follow = async (kind: KubernetesKind) => {
      const path = `/apis/${kind.apiVersion}/${kind.plural}`;
      const about = { verb: "watch", kind, reference: { name: "*" } };
      for await (const event of transport.stream(
        { method: "GET", path, query: { watch: "true", resourceVersion: "0" }, about },
        3_600_000,
      )) {
        const object = fieldAt(event, "object") as KubernetesObject;
        if (kind !== bucketKind) void this.#reconcile(kind, object);
        // The sidecar sees the end of a Bucket only if it is running at that moment.
        else if (text(event, "type") === "DELETED") this.#releaseClaim(object).catch(() => undefined);
      }
    };
    for (const kind of [...this.#kinds, bucketKind]) {
      // The server rejects watches until a first request has filled the kind's cache.
      await transport.send({
        method: "GET",
        path: `/apis/${kind.apiVersion}/${kind.plural}`,
        query: { resourceVersion: "0" },
        about: { verb: "list", kind, reference: { name: "*" } },
      });
      follow(kind).catch(() => undefined);
    }
  }

  /** Switches the behavior. `normal` also catches up on pending work. */
  async setBehavior(behavior: Behavior): Promise<void> {
    const catchesUp = behavior === "normal" && this.#behavior !== "normal";
    this.#behavior = behavior;
    if (catchesUp) await this.#catchUp();
  }

  /** Stops the controller or the sidecar just before one of its writes. The other program keeps running. */
  stopBefore(write: Write): void {
    this.#stopsBefore = write;
  }

  get hasStopped(): boolean {
    return this.#stopped !== undefined;
  }

  /** Starts the program that {@link stopBefore} has stopped. It begins a new pass for every object. */
  async restart(): Promise<void> {
    const { hasStopped } = this;
    this.#stopsBefore = this.#stopped = undefined;
    if (hasStopped) await this.#catchUp();
  }

  /** Resolves when the running pass for an object has ended. The sidecar writes a Bucket after its claim is ready. */
  endOfPass(uid: string): Promise<void> {
    return this.#locks.run(uid, () => Promise.resolve());
  }

  #begin(write: Write): void {
    const program = writes.controller.some((own) => own === write) ? "controller" : "sidecar";
    if (write === this.#stopsBefore) this.#stopped = program;
    if (program === this.#stopped) throw new Stopped();
  }

  async #catchUp(): Promise<void> {
    for (const kind of this.#kinds) {
      await Promise.all((await this.client.list(kind)).map((object) => this.#reconcile(kind, object)));
    }
  }

  #reconcile(kind: KubernetesKind, { metadata }: KubernetesObject, retryMs = 100): Promise<void> {
    const step = async () => {
      if (this.#behavior === "slow") await pause(300);
      const object = this.#behavior === "stuck" ? undefined : await this.client.get(kind, metadata);
      // The behavior is read after the object, so an edit that follows `setBehavior` never meets the earlier behavior.
      const behavior = this.#behavior;
      if (object === undefined || object.metadata.uid !== metadata.uid || behavior === "stuck") return;
      const isDeleted = object.metadata.deletionTimestamp !== undefined;
      if (kind === bucketClaimKind)
        await (isDeleted ? this.#deleteClaim(object) : this.#provision(object, behavior));
      else if (kind === bucketAccessKind)
        await (isDeleted ? this.#revoke(object) : this.#grant(object, behavior));
      else await this.#operate(object, behavior);
    };
    return untilStopped(this.#locks.run(metadata.uid ?? "", step)).catch(async (error: unknown) => {
      const isRefused = error instanceof Refused;
      if (!isRefused)
        await this.#event(kind, { metadata }, "Failed", errorText(error)).catch(() => undefined);
      if (kind !== bucketAccessKind && !isRefused) return;
      // The sidecar repeats a failed pass with a growing delay.
      void pause(retryMs, undefined, { ref: false }).then(() =>
        this.#reconcile(kind, { metadata }, Math.min(2 * retryMs, 30_000)),
      );
    });
  }

  async #provision(claim: KubernetesObject, behavior: Behavior): Promise<void> {
    if (this.drops(claim)) return;
    // The controller skips a ready claim, even if it has never finished its own pass.
    if (!isReady(claim)) await untilStopped(this.#bind(claim, behavior));
    const bucket = await this.client.get(bucketKind, { name: this.#bucketNameFor(claim) });
    if (bucket !== undefined) await this.#createBucket(claim, bucket, behavior);
  }

  #bucketNameFor({ metadata: { uid = "" }, spec }: KubernetesObject): string {
    const prefix = this.release === "d904c62" ? text(spec, "bucketClassName") : "bucket-";
    return stringAt(spec, "existingBucketName") ?? prefix + uid;
  }

  async #bind(claim: KubernetesObject, behavior: Behavior): Promise<void> {
    const { client } = this;
    const { namespace, name, uid = "" } = claim.metadata;
    const existing = stringAt(claim, "spec", "existingBucketName");
    const bucketName = this.#bucketNameFor(claim);
    const bucketClassName = text(claim, "spec", "bucketClassName");
    const binding = { bucketClaim: { namespace, name, uid }, protocols: fieldAt(claim, "spec", "protocols") };
    let bucket = await client.get(bucketKind, { name: bucketName });
    this.#begin("Bucket");
    if (bucket === undefined) {
      const { driverName, deletionPolicy, parameters } = await this.#require(
        bucketClassKind,
        bucketClassName,
      );
      bucket = await client.create(bucketKind, {
        metadata: { name: bucketName },
        spec: { ...binding, bucketClassName, driverName, deletionPolicy, parameters },
      });
    } else await client.patch(bucketKind, bucket.metadata, { spec: binding });
    if (behavior === "racing" && !isReady(bucket)) {
      await this.#createBucket(claim, bucket, behavior);
      // The sidecar's write makes this one conflict, and the next pass skips the ready claim.
      if (this.release === "d904c62") return;
    }
    // A claim that names a Bucket becomes ready whether or not the bucket exists.
    this.#begin("claim status");
    await client.patchStatus(bucketClaimKind, claim.metadata, { bucketName, bucketReady: existing !== null });
    await this.beforeFinalizer(claim);
    this.#begin("claim finalizer");
    await this.#setFinalizers(bucketClaimKind, claim, finalizers.claim);
  }

  /** The sidecar's part. It marks the claim ready only once. */
  async #createBucket(claim: KubernetesObject, bucket: KubernetesObject, behavior: Behavior): Promise<void> {
    if (isReady(bucket)) return;
    if (behavior === "failing") return this.#event(bucketKind, bucket, "FailedCreateBucket");
    this.#begin("create");
    const bucketID =
      stringAt(bucket, "spec", "existingBucketID") ??
      (
        await this.#call(
          "create",
          claim,
          this.driver.client.create(bucket.metadata.name, stringsAt(bucket, "spec", "parameters")),
        )
      ).bucketId;
    this.#begin("claim ready");
    await this.client.patchStatus(bucketClaimKind, claim.metadata, { bucketReady: true });
    this.#begin("Bucket finalizer");
    await this.#setFinalizers(bucketKind, bucket, finalizers.bucket);
    this.#begin("Bucket status");
    await this.client.patchStatus(bucketKind, bucket.metadata, { bucketReady: true, bucketID });
  }

  /** Like upstream, this never finishes if the Bucket is missing, or has a finalizer but no ID. */
  async #deleteClaim(claim: KubernetesObject): Promise<void> {
    const bucket = await this.#require(bucketKind, text(claim, "status", "bucketName"));
    if (bucket.metadata.deletionTimestamp === undefined) {
      this.#begin("delete Bucket");
      // The sidecar adds its finalizer before a Bucket becomes ready. The Buckets in the fixtures of releases lack it.
      if (isReady(bucket)) await this.#setFinalizers(bucketKind, bucket, finalizers.bucket);
      if (await this.client.delete(bucketKind, bucket.metadata)) return;
    }
    this.#begin("delete");
    await this.#deleteAccessesOf(claim);
    if (text(bucket, "spec", "deletionPolicy") === "Delete") await this.#deleteData(claim, bucket);
    this.#begin("release claim");
    // Upstream releases the claim first. This order keeps the tests from racing with the Bucket's end.
    if (this.#stopsBefore !== "release Bucket") await this.#setFinalizers(bucketKind, bucket);
    await this.#releaseClaim(bucket);
    this.#begin("release Bucket");
  }

  /** The sidecar does this in every attempt to delete the bucket, so it also ends the accesses that were created since. */
  async #deleteAccessesOf({ metadata: { namespace = "", name } }: KubernetesObject): Promise<void> {
    for (const access of await this.client.list(bucketAccessKind, { namespace })) {
      if (text(access, "spec", "bucketClaimName") === name)
        await this.client.delete(bucketAccessKind, access.metadata);
    }
  }

  /** The sidecar reports a failure on the Bucket, in the words of Go's gRPC client, and tries again. */
  async #deleteData(claim: KubernetesObject, bucket: KubernetesObject): Promise<void> {
    const deleted = this.driver.client.delete(
      text(bucket, "status", "bucketID"),
      stringsAt(bucket, "spec", "parameters"),
    );
    await this.#call("delete", claim, deleted).catch(async (error: unknown) => {
      const { code, details } = error as ServiceError;
      const name = status[code]
        .toLowerCase()
        .replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
      const message = `failed to delete bucket: rpc error: code = ${name} desc = ${details}`;
      await this.#event(bucketKind, bucket, "FailedDeleteBucket", message);
      throw new Refused();
    });
  }

  async #releaseClaim({ spec }: KubernetesObject): Promise<void> {
    this.#begin("release claim");
    const reference = {
      namespace: text(spec, "bucketClaim", "namespace"),
      name: text(spec, "bucketClaim", "name"),
    };
    const change = ({ metadata }: KubernetesObject) =>
      metadata.uid === text(spec, "bucketClaim", "uid") ? { finalizers: [] } : undefined;
    await changeMetadata(this.client, bucketClaimKind, reference, change);
  }

  async #grant(access: KubernetesObject, behavior: Behavior): Promise<void> {
    if (fieldAt(access, "status", "accessGranted") === true) return;
    if (!isReady(await this.#claimOf(access))) {
      // The sidecar retries until the claim is ready.
      void pause(100, undefined, { ref: false }).then(() => this.#reconcile(bucketAccessKind, access));
      return;
    }
    if (behavior === "failing") return this.#event(bucketAccessKind, access, "FailedGrantAccess");
    const { namespace = "", uid = "" } = access.metadata;
    const bucket = await this.#bucketOf(access);
    const accessClass = await this.client.get(bucketAccessClassKind, {
      name: text(access, "spec", "bucketAccessClassName"),
    });
    this.#begin("grant");
    const key = await this.#call(
      "grant",
      access,
      this.driver.grant(
        text(bucket, "status", "bucketID"),
        `ba-${uid}`,
        stringsAt(accessClass, "parameters"),
      ),
    );
    const info = {
      metadata: { name: `bc-${uid}`, creationTimestamp: null },
      spec: {
        bucketName: bucket.metadata.name,
        authenticationType: "Key",
        secretS3: {
          endpoint: key.endpoint,
          region: key.region,
          accessKeyID: key.accessKeyId,
          accessSecretKey: key.secretAccessKey,
        },
        secretAzure: null,
        protocols: [text(access, "spec", "protocol")],
      },
    };
    const secret = { namespace, name: text(access, "spec", "credentialsSecretName") };
    this.#begin("Secret");
    // A repeated grant keeps the Secret of the first one.
    if ((await this.client.get(secretKind, secret)) === undefined) {
      await this.client.create(secretKind, {
        metadata: { ...secret, finalizers: [finalizers.secret] },
        stringData: { BucketInfo: JSON.stringify(info) },
      });
    }
    this.#begin("access finalizer");
    await this.#setFinalizers(bucketAccessKind, access, finalizers.access);
    this.#begin("access status");
    await this.client.patchStatus(bucketAccessKind, access.metadata, {
      accessGranted: true,
      accountID: key.accountId,
    });
  }

  /** Like upstream, this never finishes if the claim or the Secret is missing. */
  async #revoke(access: KubernetesObject): Promise<void> {
    const bucketId = text(await this.#bucketOf(access), "status", "bucketID");
    this.#begin("revoke");
    await this.#call(
      "revoke",
      access,
      this.driver.client.revoke(bucketId, text(access, "status", "accountID")),
    );
    const secret = await this.#require(
      secretKind,
      text(access, "spec", "credentialsSecretName"),
      access.metadata.namespace,
    );
    this.#begin("release Secret");
    await this.#setFinalizers(secretKind, secret);
    this.#begin("delete Secret");
    await this.client.delete(secretKind, secret.metadata);
    this.#begin("release access");
    await this.#setFinalizers(bucketAccessKind, access);
  }

  async #operate(claim: KubernetesObject, behavior: Behavior): Promise<void> {
    if (claim.metadata.deletionTimestamp !== undefined) {
      if (await this.operator?.unbind(claim)) this.#record("delete", claim);
      await this.#setFinalizers(objectBucketClaimKind, claim);
    } else if (behavior === "failing" && text(claim, "status", "phase") !== "Bound") {
      await this.client.patchStatus(objectBucketClaimKind, claim.metadata, { phase: "Pending" });
      await this.#event(objectBucketClaimKind, claim, "ProvisioningFailed");
    } else if (await this.operator?.bind(claim)) this.#record("create", claim);
  }

  #claimOf({ metadata, spec }: KubernetesObject): Promise<KubernetesObject> {
    return this.#require(bucketClaimKind, text(spec, "bucketClaimName"), metadata.namespace);
  }

  async #bucketOf(access: KubernetesObject): Promise<KubernetesObject> {
    const claim = await this.#claimOf(access);
    return this.#locks.run(claim.metadata.uid ?? "", () =>
      this.#require(bucketKind, text(claim, "status", "bucketName")),
    );
  }

  async #require(kind: KubernetesKind, name: string, namespace?: string): Promise<KubernetesObject> {
    const found = await this.client.get(kind, { namespace, name });
    if (found === undefined) throw new Error(`${kind.plural} "${name}" not found`);
    return found;
  }

  async #call<T>(verb: string, claim: KubernetesObject, call: Promise<T>): Promise<T> {
    const result = await call;
    this.#record(verb, claim);
    return result;
  }

  #record(verb: string, { metadata }: KubernetesObject): void {
    this.calls.push(`${verb} ${metadata.namespace ?? ""}/${metadata.name}`);
  }

  async #setFinalizers(
    kind: KubernetesKind,
    { metadata }: KubernetesObject,
    ...names: string[]
  ): Promise<void> {
    await this.client.patch(kind, metadata, { metadata: { finalizers: names } });
  }

  async #event(
    { kind }: KubernetesKind,
    { metadata: { namespace, name, uid } }: KubernetesObject,
    reason: string,
    message = "the store is full",
  ): Promise<void> {
    await this.client.create(eventKind, {
      metadata: { namespace: namespace ?? "default", name: crypto.randomUUID() },
      involvedObject: { kind, namespace, name, uid },
      type: "Warning",
      reason,
      message,
      lastTimestamp: new Date().toISOString().replace(/\.\d+/, ""),
    });
  }
}
