import { setTimeout as pause } from "node:timers/promises";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { fieldAt, stringAt } from "../../../provider/kubernetes/fields";
import {
  configMapKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../provider/kubernetes/object";
import { openTransport } from "../../../provider/kubernetes/transport";
import {
  finalizer,
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../../provider/models/objectbucket/kinds";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
  finalizers,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { errorText } from "../../../provider/util/error-text";
import { KeyedLock } from "../../../provider/util/locks";
import { Logger } from "../../../provider/util/logger";
import type { StoreDriver } from "../stores/store-driver";

/**
 * `failing` reports every create and grant as failed. `stuck` does nothing, like a controller that is down.
 * `racing` leaves a claim unready although its Bucket is ready, as upstream sometimes does.
 */
export type Behavior = "normal" | "slow" | "failing" | "stuck" | "racing";

const kinds = [bucketClaimKind, bucketAccessKind, objectBucketClaimKind];
const eventKind = { apiVersion: "v1", kind: "Event", plural: "events" };
const text = (object: unknown, ...path: string[]) => stringAt(object, ...path) ?? "";

/**
 * A stand-in for the COSI controller with its sidecar, and for Rook's bucket operator. It calls a real driver. The COSI
 * objects match those of upstream v0.2.2. The operator part follows the requirement list and was not compared with Rook.
 */
export class StandInController {
  /** Completed driver calls, such as `grant shop/photos-rw`. */
  readonly calls: string[] = [];
  keySet: "rook" | "seed" = "rook";
  #behavior: Behavior = "normal";
  readonly #locks = new KeyedLock();

  constructor(
    private readonly client: KubernetesClient,
    private readonly driver: StoreDriver,
  ) {}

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
        void this.#reconcile(kind, fieldAt(event, "object") as KubernetesObject);
      }
    };
    for (const kind of kinds) {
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
  async play(behavior: Behavior): Promise<void> {
    const catchesUp = behavior === "normal" && this.#behavior !== "normal";
    this.#behavior = behavior;
    for (const kind of catchesUp ? kinds : []) {
      await Promise.all((await this.client.list(kind)).map((object) => this.#reconcile(kind, object)));
    }
  }

  #reconcile(kind: KubernetesKind, { metadata }: KubernetesObject): Promise<void> {
    const step = async () => {
      // A step that is in progress ignores `play`.
      const behavior = this.#behavior;
      if (behavior === "slow") await pause(300);
      const object = behavior === "stuck" ? undefined : await this.client.get(kind, metadata);
      if (object === undefined || object.metadata.uid !== metadata.uid) return;
      const isDeleted = object.metadata.deletionTimestamp !== undefined;
      if (kind === bucketClaimKind)
        await (isDeleted ? this.#deleteClaim(object) : this.#provision(object, behavior));
      else if (kind === bucketAccessKind)
        await (isDeleted ? this.#revoke(object) : this.#grant(object, behavior));
      else await (isDeleted ? this.#unbind(object) : this.#bind(object, behavior));
      if (isDeleted) await this.#setFinalizers(kind, object);
    };
    return this.#locks
      .run(metadata.uid ?? "", step)
      .catch((error: unknown) =>
        this.#event(kind, { metadata }, "Failed", errorText(error)).catch(() => undefined),
      );
  }

  async #provision(claim: KubernetesObject, behavior: Behavior): Promise<void> {
    if (fieldAt(claim, "status", "bucketReady") === true) return;
    const { client } = this;
    const { namespace, name, uid = "" } = claim.metadata;
    const bucketName = stringAt(claim, "spec", "existingBucketName") ?? `bucket-${uid}`;
    const bucketClassName = text(claim, "spec", "bucketClassName");
    const binding = { bucketClaim: { namespace, name, uid }, protocols: fieldAt(claim, "spec", "protocols") };
    let bucket = await client.get(bucketKind, { name: bucketName });
    if (bucket === undefined) {
      const { driverName, deletionPolicy } = await this.#require(bucketClassKind, bucketClassName);
      bucket = await client.create(bucketKind, {
        metadata: { name: bucketName },
        spec: { ...binding, bucketClassName, driverName, deletionPolicy },
      });
    } else await client.patch(bucketKind, bucket.metadata, { spec: binding });
    await client.patchStatus(bucketClaimKind, claim.metadata, { bucketName, bucketReady: false });
    await this.#setFinalizers(bucketClaimKind, claim, finalizers.claim);
    if (behavior === "failing") return this.#event(bucketKind, bucket, "FailedCreateBucket");
    const bucketID =
      stringAt(bucket, "spec", "existingBucketID") ??
      (await this.#call("create", claim, this.driver.client.create(bucketName))).bucketId;
    await client.patchStatus(bucketClaimKind, claim.metadata, { bucketReady: behavior !== "racing" });
    await client.patchStatus(bucketKind, bucket.metadata, { bucketReady: true, bucketID });
  }

  async #deleteClaim(claim: KubernetesObject): Promise<void> {
    const { metadata, spec, status } = await this.#require(bucketKind, text(claim, "status", "bucketName"));
    if (text(spec, "deletionPolicy") === "Delete" && status !== undefined) {
      await this.#call("delete", claim, this.driver.client.delete(text(status, "bucketID")));
    }
    await this.client.delete(bucketKind, metadata);
  }

  async #grant(access: KubernetesObject, behavior: Behavior): Promise<void> {
    if (fieldAt(access, "status", "accessGranted") === true) return;
    if (behavior === "failing") return this.#event(bucketAccessKind, access, "FailedGrantAccess");
    const { namespace = "", uid = "" } = access.metadata;
    const bucket = await this.#bucketOf(access);
    const key = await this.#call(
      "grant",
      access,
      this.driver.grant(text(bucket, "status", "bucketID"), `ba-${uid}`),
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
    await this.client.create(secretKind, {
      metadata: {
        namespace,
        name: text(access, "spec", "credentialsSecretName"),
        finalizers: [finalizers.secret],
      },
      stringData: { BucketInfo: JSON.stringify(info) },
    });
    await this.#setFinalizers(bucketAccessKind, access, finalizers.access);
    await this.client.patchStatus(bucketAccessKind, access.metadata, {
      accessGranted: true,
      accountID: key.accountId,
    });
  }

  /** Like upstream, this never finishes if the claim or the Secret is missing. */
  async #revoke(access: KubernetesObject): Promise<void> {
    const bucketId = text(await this.#bucketOf(access), "status", "bucketID");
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
    await this.#setFinalizers(secretKind, secret);
    await this.client.delete(secretKind, secret.metadata);
  }

  async #bind(claim: KubernetesObject, behavior: Behavior): Promise<void> {
    if (text(claim, "status", "phase") === "Bound") return;
    const { client } = this;
    await client.patchStatus(objectBucketClaimKind, claim.metadata, { phase: "Pending" });
    if (behavior === "failing") return this.#event(objectBucketClaimKind, claim, "ProvisioningFailed");
    const { namespace = "", name, uid = "" } = claim.metadata;
    const storageClassName = text(claim, "spec", "storageClassName");
    const { reclaimPolicy } = await this.#require(storageClassKind, storageClassName);
    const bucketName =
      stringAt(claim, "spec", "bucketName") ?? `${text(claim, "spec", "generateBucketName")}-${uid}`;
    await this.#call("create", claim, this.driver.client.create(bucketName));
    const key = await this.driver.grant(bucketName, `obc-${uid}`);
    const { hostname, port } = new URL(key.endpoint);
    const [aws, s3] = this.keySet === "rook" ? ["AWS_", ""] : ["", "S3_"];
    const { apiVersion, kind } = objectBucketClaimKind;
    const metadata = { namespace, name, ownerReferences: [{ apiVersion, kind, name, uid }] };
    await client.create(secretKind, {
      metadata,
      stringData: {
        [`${aws}ACCESS_KEY_ID`]: key.accessKeyId,
        [`${aws}SECRET_ACCESS_KEY`]: key.secretAccessKey,
      },
    });
    await client.create(configMapKind, {
      metadata,
      data: {
        [`${s3}BUCKET_NAME`]: bucketName,
        [`${s3}BUCKET_HOST`]: hostname,
        [`${s3}BUCKET_PORT`]: port,
        [`${s3}BUCKET_REGION`]: key.region,
      },
    });
    const objectBucketName = `obc-${namespace}-${name}`;
    await client.create(objectBucketKind, {
      metadata: { name: objectBucketName },
      spec: {
        storageClassName,
        reclaimPolicy,
        endpoint: { bucketName },
        additionalState: { account: key.accountId },
      },
    });
    await client.patch(objectBucketClaimKind, metadata, {
      metadata: { finalizers: [finalizer], labels: { "bucket-provisioner": "stand-in" } },
      spec: { bucketName, objectBucketName },
    });
    await client.patchStatus(objectBucketClaimKind, metadata, { phase: "Bound" });
  }

  async #unbind(claim: KubernetesObject): Promise<void> {
    await this.#require(storageClassKind, text(claim, "spec", "storageClassName"));
    const { metadata, spec } = await this.#require(objectBucketKind, text(claim, "spec", "objectBucketName"));
    const bucketName = text(spec, "endpoint", "bucketName");
    await this.driver.client.revoke(bucketName, text(spec, "additionalState", "account"));
    if (text(spec, "reclaimPolicy") === "Delete")
      await this.#call("delete", claim, this.driver.client.delete(bucketName));
    await this.client.delete(objectBucketKind, metadata);
    // The test cluster has no garbage collector.
    for (const kind of [secretKind, configMapKind]) await this.client.delete(kind, claim.metadata);
  }

  async #bucketOf({ metadata, spec }: KubernetesObject): Promise<KubernetesObject> {
    const claim = await this.#require(bucketClaimKind, text(spec, "bucketClaimName"), metadata.namespace);
    return this.#locks.run(claim.metadata.uid ?? "", () =>
      this.#require(bucketKind, text(claim, "status", "bucketName")),
    );
  }

  async #require(kind: KubernetesKind, name: string, namespace?: string): Promise<KubernetesObject> {
    const found = await this.client.get(kind, { namespace, name });
    if (found === undefined) throw new Error(`${kind.plural} "${name}" not found`);
    return found;
  }

  async #call<T>(verb: string, { metadata }: KubernetesObject, call: Promise<T>): Promise<T> {
    const result = await call;
    this.calls.push(`${verb} ${metadata.namespace ?? ""}/${metadata.name}`);
    return result;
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
    });
  }
}
