import assert from "node:assert/strict";
import { contentNameOf } from "../../../../provider/models/cosi-2020-02/content-state";
import { isRecord } from "../../../../provider/util/values";
import {
  secretKind,
  type KubernetesKind,
  type ObjectReference,
} from "../../../../provider/kubernetes/object";
import { readBucket, readContent } from "../../../../provider/models/cosi-2020-02/records";
import { provisioner } from "../../cosi-2020-02";
import type { ProgramStack } from "../../program-stack";
import { newNamespace } from "../../kubernetes/shared-cluster";
import { ModelFixture } from "../model-fixture";
import { group, installCrds202002, kinds } from "./crds";
import { StoringHandler } from "./storing-handler";

/** The cases that call the driver. */
export type CalledCase = "greenfield" | "brownfield";

/** A stack with one Bucket, and its namespaces. */
export interface BucketStack {
  readonly stack: ProgramStack;
  readonly bucketCase: CalledCase;
  readonly namespace: string;
  /** The namespace of the source Secret. */
  readonly sourceNamespace: string;
}

const secretName = "photos-creds";
/** The bucket that a brownfield class names. */
const existingBucket = "archive-2019";

const classArgs = {
  greenfield: { releasePolicy: "Delete", parameters: { tier: "gold" } },
  brownfield: { bucketIdentifier: { bucketName: existingBucket, region: "eu-1" } },
};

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
  static async start(): Promise<Fixture202002> {
    return new Fixture202002(await this.startServers(installCrds202002), await new StoringHandler().start());
  }

  /** A stack in new namespaces, for either a new bucket with policy Delete or an existing bucket. */
  async stack(bucketCase: CalledCase = "greenfield"): Promise<BucketStack> {
    const namespace = await newNamespace(this.cluster);
    const sourceNamespace = await newNamespace(this.cluster);
    const program = `
      const { Bucket, BucketClass, install } = cosi.cosi20200227;
      install({ group: "${group}", sourceSecretNamespace: "${sourceNamespace}" });
      ${this.programHead(namespace, { contract: "cosi-2020-02", driverName: provisioner })}
      const bucketClass = new BucketClass("gold", {
        driver, name: "${className(namespace)}", supportedProtocols: ["s3"], ...${JSON.stringify(classArgs[bucketCase])},
      });
      new Bucket("photos", { namespace, requestProtocol: "s3", bucketClass, secretName: "${secretName}" });`;
    return { bucketCase, namespace, sourceNamespace, stack: await this.stackOf(program, labels) };
  }

  /**
   * Asserts one bucket that matches the state, one account whose key is in both Secrets, and Bound objects.
   */
  async assertBound({ stack, bucketCase, namespace, sourceNamespace }: BucketStack): Promise<void> {
    const { client } = this.cluster;
    const created = bucketCase === "greenfield" ? [stack.outputs("bucket")["name"]] : [];
    assert.deepEqual([...this.driver.buckets.keys()], created);
    const [account, ...others] = this.driver.accounts.values();
    assert.ok(account !== undefined && others.length === 0, "there is not one account");
    const bucket = await client.get(kinds.bucket, { namespace, name: "photos" });
    assert.ok(bucket !== undefined, "there is no Bucket");
    const { uid = "" } = bucket.metadata;
    const name = contentNameOf(className(namespace), { uid });
    const content = await client.get(kinds.bucketContent, { name });
    assert.ok(content !== undefined, "there is no BucketContent");
    const { phase, isDeleting, bucketRef, secretRef, protocolFields } = readContent(content);
    const source = { namespace: sourceNamespace, name };
    assert.deepEqual(
      { phase, isDeleting, uuid: bucketRef["uuid"], secretRef, key: protocolFields["accessKeyId"] },
      { phase: "Bound", isDeleting: false, uuid: uid, secretRef: source, key: account.accessKeyId },
    );
    const reported = readBucket(bucket);
    assert.deepEqual(
      [reported.phase, reported.isDeleting, reported.bucketContentName],
      ["Bound", false, name],
    );
    for (const reference of [source, { namespace, name: secretName }]) {
      assert.equal(await this.#keyIn(reference), account.secretKey, reference.name);
    }
  }

  /** Asserts that nothing remains in the state, the driver or the cluster. */
  async assertNothingLeft({ stack, namespace, sourceNamespace }: BucketStack): Promise<void> {
    assert.deepEqual([...stack.state().keys()], []);
    assert.deepEqual([this.driver.buckets.size, this.driver.accounts.size], [0, 0]);
    const left = await Promise.all([
      ...[namespace, sourceNamespace].map((each) => this.#names(secretKind, each)),
      this.#names(kinds.bucket, namespace),
      this.#names(kinds.bucketContent),
    ]);
    // The BucketContents of other tests are named after their namespaces.
    const contentsOfOthers = `${kinds.bucketContent.kind} `;
    assert.deepEqual(
      left.flat().filter((name) => !name.startsWith(contentsOfOthers) || name.includes(namespace)),
      [],
    );
  }

  async #keyIn(reference: ObjectReference): Promise<string> {
    const secret = await this.cluster.client.get(secretKind, reference);
    const data = isRecord(secret?.["data"]) ? secret["data"] : {};
    return Buffer.from(String(data["secretKey"]), "base64").toString();
  }

  async #names(kind: KubernetesKind, namespace?: string): Promise<string[]> {
    const scope = namespace === undefined ? undefined : { namespace };
    const found = await this.cluster.client.list(kind, scope);
    return found.map(({ metadata }) => `${kind.kind} ${metadata.name}`);
  }
}

/** Includes the namespace, so that the names of the class's BucketContents do too. */
function className(namespace: string): string {
  return `gold-${namespace}`;
}
