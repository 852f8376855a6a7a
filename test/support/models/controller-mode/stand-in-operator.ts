import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { stringAt, stringsAt } from "../../../../provider/kubernetes/fields";
import {
  configMapKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { withNulls } from "../../../../provider/kubernetes/metadata";
import {
  finalizer,
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../../../provider/models/objectbucket/kinds";
import { canonical } from "../../../../provider/util/values";
import type { FakeRookProvisioner } from "./fake-rook-provisioner";

export const operatorProvisioner = "rook-ceph.ceph.rook.io/bucket";

const text = (object: unknown, ...path: string[]) => stringAt(object, ...path) ?? "";
const objectBucketOf = ({ metadata: { namespace = "", name } }: KubernetesObject) => ({
  name: `obc-${namespace}-${name}`,
});

/**
 * A stand-in for the claim controller of lib-bucket-provisioner, including its faults. The tests in
 * `operator-suite.ts` run against both, which keeps them alike.
 */
export class StandInOperator {
  keySet: "rook" | "seed" = "rook";
  /** The `additionalConfig` of each claim's last pass. Only a change of it starts another. */
  readonly #handled = new Map<string, string>();

  constructor(
    private readonly client: KubernetesClient,
    private readonly provisioner: FakeRookProvisioner,
  ) {}

  /** Continues with the claims of a restored cluster, whose keys the provisioner does not know. */
  async resume(): Promise<void> {
    for (const claim of await this.client.list(objectBucketClaimKind))
      this.#handled.set(claim.metadata.uid ?? "", canonical(stringsAt(claim, "spec", "additionalConfig")));
  }

  /** @returns True if the claim was bound for the first time. */
  async bind(claim: KubernetesObject): Promise<boolean> {
    const { client } = this;
    const { namespace = "", name, uid = "" } = claim.metadata;
    const additionalConfig = stringsAt(claim, "spec", "additionalConfig");
    if (this.#handled.get(uid) === canonical(additionalConfig)) return false;
    const storageClass = await this.#classOf(claim);
    if (storageClass["provisioner"] !== operatorProvisioner) return false;
    this.#handled.set(uid, canonical(additionalConfig));
    const patch = (change: object) => client.patch(objectBucketClaimKind, claim.metadata, change);
    const phase = stringAt(claim, "status", "phase");
    if (phase === null) await client.patchStatus(objectBucketClaimKind, claim.metadata, { phase: "Pending" });
    const labels = { "bucket-provisioner": operatorProvisioner.replace("/", "-") };
    await patch({ metadata: { finalizers: [finalizer], labels } });

    const storageClassName = storageClass.metadata.name;
    const existing = await client.get(objectBucketKind, objectBucketOf(claim));
    const isOtherBucket =
      text(existing, "spec", "endpoint", "bucketName") !== text(claim, "spec", "bucketName") ||
      text(existing, "spec", "storageClassName") !== storageClassName;
    if (existing !== undefined && isOtherBucket) return false;
    const parameters = stringsAt(storageClass, "parameters");
    const bucketName =
      parameters["bucketName"] ??
      stringAt(claim, "spec", "bucketName") ??
      `${text(claim, "spec", "generateBucketName")}-${uid}`;
    await patch({ spec: { bucketName } });
    const userId = stringAt(existing, "spec", "additionalState", "cephUser") ?? `obc-${uid}`;
    const request = { bucketName, userId, parameters, additionalConfig };
    const bound = await this.provisioner["bucketName" in parameters ? "grant" : "provision"](request);

    const [aws, s3] = this.keySet === "rook" ? ["AWS_", ""] : ["", "S3_"];
    const { apiVersion, kind } = objectBucketClaimKind;
    const metadata = { namespace, name, ownerReferences: [{ apiVersion, kind, name, uid }] };
    const { endpoint, additionalState } = bound;
    await this.#write(secretKind, {
      metadata,
      stringData: {
        [`${aws}ACCESS_KEY_ID`]: bound.accessKeyId,
        [`${aws}SECRET_ACCESS_KEY`]: bound.secretAccessKey,
      },
    });
    await this.#write(configMapKind, {
      metadata,
      data: {
        [`${s3}BUCKET_NAME`]: bucketName,
        [`${s3}BUCKET_HOST`]: endpoint.bucketHost,
        [`${s3}BUCKET_PORT`]: String(endpoint.bucketPort),
        [`${s3}BUCKET_REGION`]: endpoint.region,
      },
    });
    const removed = withNulls(stringsAt(existing, "spec", "endpoint", "additionalConfig"));
    await this.#write(objectBucketKind, {
      metadata: objectBucketOf(claim),
      spec: {
        storageClassName,
        reclaimPolicy: storageClass["reclaimPolicy"],
        claimRef: { namespace, name, uid },
        endpoint: { ...endpoint, additionalConfig: { ...removed, ...additionalConfig } },
        additionalState,
      },
    });
    await patch({ spec: { objectBucketName: objectBucketOf(claim).name } });
    await client.patchStatus(objectBucketClaimKind, claim.metadata, { phase: "Bound" });
    return phase !== "Bound";
  }

  /** Acts on the ObjectBucket with the claim's name, whoever owns it. @returns True if it deleted a bucket. */
  async unbind(claim: KubernetesObject): Promise<boolean> {
    await this.#classOf(claim);
    const bucket = await this.client.get(objectBucketKind, objectBucketOf(claim));
    if (bucket === undefined) return false;
    const isNew = stringAt(await this.#classOf(bucket), "parameters", "bucketName") === null;
    const deletes = isNew && text(bucket, "spec", "reclaimPolicy") === "Delete";
    await this.provisioner[deletes ? "delete" : "revoke"]({
      bucketName: text(bucket, "spec", "endpoint", "bucketName"),
      userId: text(bucket, "spec", "additionalState", "cephUser"),
    });
    await this.client.delete(objectBucketKind, bucket.metadata);
    // The test cluster has no garbage collector.
    for (const kind of [secretKind, configMapKind]) await this.client.delete(kind, claim.metadata);
    return deletes;
  }

  async #classOf(object: KubernetesObject): Promise<KubernetesObject> {
    const name = text(object, "spec", "storageClassName");
    const found = await this.client.get(storageClassKind, { name });
    if (found === undefined) throw new Error(`storageclasses "${name}" not found`);
    return found;
  }

  async #write(kind: KubernetesKind, object: KubernetesObject): Promise<void> {
    if ((await this.client.get(kind, object.metadata)) === undefined) await this.client.create(kind, object);
    else await this.client.patch(kind, object.metadata, object);
  }
}
