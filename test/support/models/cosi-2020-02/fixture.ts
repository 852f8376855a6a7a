import assert from "node:assert/strict";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { contentNameOf } from "../../../../provider/models/cosi-2020-02/content-state";
import { kindsOf } from "../../../../provider/models/cosi-2020-02/kinds";
import { readBucket, readContent } from "../../../../provider/models/cosi-2020-02/records";
import type { BucketCase } from "../../../../provider/models/cosi-2020-02/specs";
import { readRecord, readStringMap } from "../../../../provider/util/values";
import { provisioner } from "../../cosi-2020-02";
import { newNamespace } from "../../kubernetes/shared-cluster";
import type { ProgramStack } from "../../program-stack";
import { ModelFixture } from "../model-fixture";
import { group, installCrds202002 } from "./crds";
import { StoringHandler } from "./storing-handler";

/** A stack with one Bucket, and its namespaces. */
export interface BucketStack {
  readonly stack: ProgramStack;
  readonly bucketCase: BucketCase;
  readonly namespace: string;
  /** The namespace of the source Secret. */
  readonly sourceNamespace: string;
}

/** Changes to the program of a {@link BucketStack}. */
interface Edits {
  /** Arguments of the class. */
  readonly bucketClass?: object;
  /** Arguments of the Bucket. */
  readonly bucket?: object;
  /** The class is created outside the program, and the Bucket refers to it by name. */
  readonly isClassExternal?: boolean;
  /** Whether the Bucket of an external class has a driver. @default true unless the case is static */
  readonly hasDriver?: boolean;
}

/** The admin's Secret of a static class, which is in the source namespace. */
export const adminSecret = {
  name: "archive-keys",
  type: "example.com/keys",
  data: { key: Buffer.from([0, 255, 1, 254]).toString("base64"), user: "YQ==" },
};

const secretName = "photos-creds";
const bucketIdentifier = { bucketName: "archive-2019", region: "eu-1" };

const labels = {
  driver: "cosi:Driver::store",
  Bucket: "v1alpha1:Bucket::photos",
  content: "cosi20200227:ContentBinding::photos",
  bucket: "cosi:Bucket::photos",
  source: "cosi20200227:SourceSecret::photos",
  binding: "cosi20200227:BucketBinding::photos",
};

/** The components of the proposal of 2020-02-27. */
export class Fixture202002 extends ModelFixture<StoringHandler> {
  #kinds = kindsOf(group);

  static async start(apiGroup = group): Promise<Fixture202002> {
    const servers = await this.startServers((cluster) => installCrds202002(cluster, apiGroup));
    const fixture = new Fixture202002(servers, await new StoringHandler().start());
    fixture.#kinds = kindsOf(apiGroup);
    return fixture;
  }

  /** A stack in new namespaces, for either a new bucket with policy Delete or an existing bucket. */
  async stack(bucketCase: BucketCase = "greenfield", edits: Edits = {}): Promise<BucketStack> {
    const { client } = this.cluster;
    const namespace = await newNamespace(this.cluster);
    const sourceNamespace = await newNamespace(this.cluster);
    const photos = { bucketCase, namespace, sourceNamespace, stack: await this.stackOf("", labels) };
    if (bucketCase === "static") {
      const { name, ...fields } = adminSecret;
      await client.create(secretKind, { metadata: { namespace: sourceNamespace, name }, ...fields });
    }
    if (edits.isClassExternal === true) {
      const { name, ...fields } = classOf(photos, edits);
      const driver = bucketCase === "static" ? {} : { provisioner };
      await client.create(this.#kinds.bucketClass, { metadata: { name }, ...driver, ...fields });
    }
    this.rewrite(photos, edits);
    return photos;
  }

  /** Replaces the stack's program. It declares `Bucket`, `BucketClass` and `bucketClass`, and its last line is the Bucket. */
  rewrite(photos: BucketStack, edits: Edits): void {
    const { stack, bucketCase, namespace, sourceNamespace } = photos;
    const { isClassExternal = false, hasDriver = bucketCase !== "static" } = edits;
    const driver = hasDriver ? "driver," : "";
    const declared = `const bucketClass = new BucketClass("gold", { ${driver} ...${JSON.stringify(classOf(photos, edits))} });`;
    const reference = isClassExternal
      ? `${driver} bucketClassName: "${className(namespace)}"`
      : "bucketClass";
    stack.program = `
      const { Bucket, BucketClass, install } = cosi.cosi20200227;
      install({ group: "${this.#kinds.group}", sourceSecretNamespace: "${sourceNamespace}" });
      ${this.programHead(namespace, { contract: "cosi-2020-02", driverName: provisioner })}
      ${isClassExternal ? "" : declared}
      new Bucket("photos", { namespace, requestProtocol: "s3", ${reference}, ...${JSON.stringify({ secretName, ...edits.bucket })} });`;
  }

  /** The Bucket's objects in the cluster. `copy` is the workload's Secret. */
  async objects({ namespace, sourceNamespace }: BucketStack) {
    const { client } = this.cluster;
    const bucket = await client.get(this.#kinds.bucket, { namespace, name: "photos" });
    const uid = bucket?.metadata.uid ?? "";
    const name = contentNameOf(className(namespace), { uid });
    return {
      uid,
      contentName: name,
      bucket,
      content: await client.get(this.#kinds.bucketContent, { name }),
      source: await client.get(secretKind, { namespace: sourceNamespace, name }),
      copy: await client.get(secretKind, { namespace, name: secretName }),
    };
  }

  /**
   * Asserts one bucket that matches the state, one account whose key is in both Secrets, and Bound objects. Not for
   * the static case.
   */
  async assertBound(photos: BucketStack): Promise<void> {
    const created = photos.bucketCase === "greenfield" ? [photos.stack.outputs("bucket")["name"]] : [];
    assert.deepEqual([...this.driver.buckets.keys()], created);
    const [account, ...others] = this.driver.accounts.values();
    assert.ok(account !== undefined && others.length === 0, "there is not one account");
    const { uid, contentName: name, bucket, content, source, copy } = await this.objects(photos);
    assert.ok(bucket !== undefined, "there is no Bucket");
    assert.ok(content !== undefined, "there is no BucketContent");
    const { phase, isDeleting, bucketRef, secretRef, protocolFields } = readContent(content);
    assert.deepEqual(
      [phase, isDeleting, bucketRef["uuid"], secretRef, protocolFields["accessKeyId"]],
      ["Bound", false, uid, { namespace: photos.sourceNamespace, name }, account.accessKeyId],
    );
    const reported = readBucket(bucket);
    assert.deepEqual(
      [reported.phase, reported.isDeleting, reported.bucketContentName],
      ["Bound", false, name],
    );
    for (const secret of [source, copy]) assert.equal(dataOf(secret)["secretKey"], account.secretKey);
  }

  /** Asserts that nothing remains in the state, the driver or the cluster. */
  async assertNothingLeft({ stack, namespace, sourceNamespace }: BucketStack): Promise<void> {
    assert.deepEqual([...stack.state().keys()], []);
    assert.deepEqual([this.driver.buckets.size, this.driver.accounts.size], [0, 0]);
    const left = await Promise.all([
      ...[namespace, sourceNamespace].map((each) => this.#names(secretKind, each)),
      this.#names(this.#kinds.bucket, namespace),
      this.#names(this.#kinds.bucketContent),
    ]);
    // The BucketContents of other tests are named after their namespaces.
    const contentsOfOthers = `${this.#kinds.bucketContent.kind} `;
    assert.deepEqual(
      left.flat().filter((name) => !name.startsWith(contentsOfOthers) || name.includes(namespace)),
      [],
    );
  }

  async #names(kind: KubernetesKind, namespace?: string): Promise<string[]> {
    const scope = namespace === undefined ? undefined : { namespace };
    const found = await this.cluster.client.list(kind, scope);
    return found.map(({ metadata }) => `${kind.kind} ${metadata.name}`);
  }
}

/** Includes the namespace, so that the names of the class's BucketContents do too. */
export function className(namespace: string): string {
  return `gold-${namespace}`;
}

function classOf({ bucketCase, namespace, sourceNamespace }: BucketStack, edits: Edits) {
  const ofCase = {
    greenfield: { releasePolicy: "Delete", parameters: { tier: "gold" } },
    brownfield: { bucketIdentifier },
    static: { bucketIdentifier, secretRef: { namespace: sourceNamespace, name: adminSecret.name } },
  };
  return {
    name: className(namespace),
    supportedProtocols: ["s3"],
    ...ofCase[bucketCase],
    ...edits.bucketClass,
  };
}

export const specOf = (object: KubernetesObject | undefined) => readRecord(object?.["spec"]);

export const statusOf = (object: KubernetesObject | undefined) => readRecord(object?.["status"]);

/** The decoded data of a Secret. */
export function dataOf(secret: KubernetesObject | undefined): Record<string, string> {
  const entries = Object.entries(readStringMap(secret?.["data"]));
  return Object.fromEntries(entries.map(([key, value]) => [key, Buffer.from(value, "base64").toString()]));
}
