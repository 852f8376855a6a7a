import assert from "node:assert/strict";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { dataOf, specOf, statusOf } from "../../../support/models/cosi-2020-02/fixture";
import { Workflow202002 } from "../../../support/models/cosi-2020-02/workflow";
import type { Stack } from "../../../support/stack";
import { assertInOrder } from "../../../support/models/in-order";
import { kinds } from "../../../support/models/cosi-2020-02/crds";

const podKind: KubernetesKind = { apiVersion: "v1", kind: "Pod", plural: "pods" };
const up = ["up", "--yes", "--skip-preview"];
const destroy = ["destroy", "--yes", "--skip-preview"];

describe("a program for the COSI proposal of 2020-02-27, with the real CLI and only an API server", function () {
  this.timeout(600_000);
  let workflow: Workflow202002;
  let stack: Stack;
  let firstPreview: string;
  let firstUp: string;
  let created: string[];

  const program = (): string =>
    `${workflow.programHead()}
import * as k8s from "@pulumi/kubernetes";
const gold = new february.BucketClass("gold", {
  driver, name: "gold-" + namespace, supportedProtocols: ["s3"], releasePolicy: "Delete",
});
const photos = new february.Bucket("photos", {
  namespace, requestProtocol: "s3", bucketClass: gold, bucketPrefix: "YosemitePhotos-", secretName: "photos-creds",
});
new february.Bucket("videos", { namespace, requestProtocol: "s3", bucketClass: gold });
const legacy = new february.BucketClass("legacy", {
  driver, name: "legacy-" + namespace, supportedProtocols: ["s3"],
  bucketIdentifier: { bucketName: "legacy", endpoint: "https://legacy.example.com" },
});
new february.Bucket("old", { namespace, requestProtocol: "s3", bucketClassName: legacy.className, driver }, { dependsOn: [legacy] });
const admins = new k8s.core.v1.Secret("archive", {
  metadata: { namespace: ${JSON.stringify(workflow.sourceNamespace)}, name: "archive", annotations: {
    "pulumi.com/deletionPropagationPolicy": "background",
  } },
  stringData: { key: "of-the-admin" },
});
const archive = new february.BucketClass("archive", {
  name: "archive-" + namespace, supportedProtocols: ["s3"], bucketIdentifier: { bucketName: "archive" },
  secretRef: { namespace: admins.metadata.namespace, name: admins.metadata.name },
});
new february.Bucket("archive", { namespace, requestProtocol: "s3", bucketClass: archive });
new k8s.core.v1.Pod("web", {
  metadata: { namespace, name: "web", annotations: {
    "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background",
  } },
  spec: { terminationGracePeriodSeconds: 0, automountServiceAccountToken: false, containers: [{ name: "web", image: "web" }],
    volumes: [{ name: "keys", secret: { secretName: photos.secretName } }] },
});
export const bucketId = photos.bucketId;
export const contentName = photos.contentName;
`;

  const find = (kind: KubernetesKind, name: string): Promise<KubernetesObject | undefined> =>
    workflow.cluster.client.get(kind, { name, namespace: workflow.namespace });
  const contents = async (): Promise<KubernetesObject[]> => {
    const all = await workflow.cluster.client.list(kinds.bucketContent);
    return all.filter(({ metadata }) => metadata.name.includes(workflow.namespace));
  };
  /** All objects written for the Buckets, without server timestamps. */
  const written = async (): Promise<unknown[]> => [
    await find(kinds.bucket, "photos"),
    await find(kinds.bucket, "old"),
    await find(kinds.bucket, "archive"),
    await find(secretKind, "photos-creds"),
    await find(secretKind, "old"),
    ...(await contents()),
  ];

  before(async () => {
    workflow = await Workflow202002.start();
    const account = { apiVersion: "v1", kind: "ServiceAccount", plural: "serviceaccounts" };
    await workflow.cluster.client.create(account, {
      metadata: { namespace: workflow.namespace, name: "default" },
    });
    stack = await workflow.stack(program());
    ({ text: firstPreview } = await stack.run(["preview", "--diff"]));
    assert.deepEqual(workflow.driver.rpcs(), []);
    await workflow.restart();
    // A create gets no response until the other one has arrived, so `up` succeeds only if they run in parallel.
    const bothArrived = Promise.withResolvers<undefined>();
    workflow.driver.on("received", () => {
      const names = workflow.driver.requests().create.map(({ RequestBucketName }) => RequestBucketName);
      if (new Set(names).size === 2) bothArrived.resolve(undefined);
      return bothArrived.promise;
    });
    const upResult = await stack.run(up);
    assert.equal(upResult.code, 0, upResult.text);
    firstUp = upResult.text;
    created = await workflow.timeline.texts();
  });

  after(() => workflow.stop());

  it("shows no placeholder name in its first preview [K02-023]", () => {
    assert.match(firstPreview, /cosi:cosi20200227:Bucket/);
    assert.doesNotMatch(firstPreview, /YosemitePhotos-[0-9a-f]{8}-/);
  });

  it("deploys in one up, with each Bucket as the parent of its resources [K02-001] [K02-002] [K02-004]", async () => {
    assert.deepEqual(workflow.driver.rpcs().sort(), ["create", "create", "grant"]);
    const { resources } = await stack.state();
    const childrenOf = (parent: string): string[] =>
      resources
        .filter((resource) => resource.parent?.endsWith(parent) === true)
        .map(({ type }) => type.replace(/^.*:/, ""))
        .sort();
    const own = [
      "Bucket",
      "Bucket",
      "BucketBinding",
      "ContentBinding",
      "NameGuard",
      "SourceSecret",
      "WorkloadAnchor",
    ];
    assert.deepEqual(childrenOf("cosi20200227:Bucket::photos"), own);
    assert.deepEqual(childrenOf("cosi20200227:Bucket::old"), own);
    assert.deepEqual(childrenOf("cosi20200227:Bucket::archive"), [
      "Bucket",
      "BucketBinding",
      "ContentBinding",
      "NameGuard",
      "WorkloadAnchor",
    ]);
    for (const content of await contents()) assert.equal(statusOf(content)["phase"], "Bound");
    assert.equal((await contents()).length, 4);
  });

  it("creates the Buckets of one class in parallel, each with its own bucket and key [K02-073]", async () => {
    const secrets = [await find(secretKind, "photos-creds"), await find(secretKind, "videos")].map(dataOf);
    assert.deepEqual(
      new Set(secrets.map(({ bucketName }) => bucketName)),
      new Set(workflow.driver.buckets.keys()),
    );
    assert.equal(new Set(secrets.map(({ accessKeyId }) => accessKeyId)).size, 2);
  });

  it("starts the workload after the Secret exists [K02-011] [K02-072]", async () => {
    assertInOrder(
      created,
      "CreateBucket done",
      "Secret photos-creds added",
      'Bucket photos status {"bucketContentName"',
    );
    const pod = await find(podKind, "web");
    const secret = await find(secretKind, "photos-creds");
    assert.ok(Number(pod?.metadata.resourceVersion) > Number(secret?.metadata.resourceVersion));
    const volumes = JSON.stringify(specOf(pod)["volumes"]);
    assert.match(volumes, /"secretName":"photos-creds"/);
  });

  it("keeps credentials out of the output, the state and all objects except Secrets [K02-076]", async () => {
    const accounts = [...workflow.driver.accounts.values()];
    assert.equal(accounts.length, 3);
    for (const [index, { secretKey }] of accounts.entries())
      stack.registerSecret(`secret key ${index}`, secretKey);
    const { text: exported } = await stack.run(["stack", "export"]);
    const objects = await Promise.all(["photos", "old"].map((name) => find(kinds.bucket, name)));
    const plain = [firstPreview, firstUp, exported, JSON.stringify([objects, await contents()])];
    for (const { secretKey } of accounts) {
      for (const form of [
        secretKey,
        Buffer.from(secretKey).toString("base64"),
        encodeURIComponent(secretKey),
      ]) {
        assert.ok(plain.every((text) => !text.includes(form)));
      }
    }
    for (const { accessKeyId } of accounts)
      assert.ok([firstUp, exported].every((text) => !text.includes(accessKeyId)));
  });

  it("has an empty second preview and up, with no RPC or write, even after a refresh [K02-115] [K02-116]", async () => {
    const before = await written();
    workflow.driver.forget();
    await stack.succeed(["preview", "--expect-no-changes"]);
    await stack.succeed([...up, "--expect-no-changes"]);
    await stack.succeed(["refresh", "--yes", "--expect-no-changes"]);
    assert.deepEqual(workflow.driver.rpcs(), []);
    assert.deepEqual(await written(), before);
  });

  it("destroys the workload, Secrets, backend resources and objects in order, and reports what is retained [K02-011] [K02-089] [K02-093] [K02-094]", async () => {
    await workflow.restart();
    const { code, text } = await stack.run(destroy);
    assert.equal(code, 0, text);
    assert.match(text, /old: is retained .* driver rgw.example.com, protocol s3, bucket legacy/);
    assert.deepEqual(workflow.driver.rpcs().sort(), ["delete", "delete", "revoke"]);
    const ended = await workflow.timeline.texts();
    assertInOrder(ended, "Secret photos-creds deleted", "DeleteBucket received", "Bucket photos deleted");
    for (const name of ["photos", "videos", "old", "archive"])
      assert.equal(await find(kinds.bucket, name), undefined);
    assert.deepEqual([await find(podKind, "web"), await contents()], [undefined, []]);
    assert.deepEqual([workflow.driver.buckets.size, workflow.driver.accounts.size], [0, 0]);
  });
});
