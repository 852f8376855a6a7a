import assert from "node:assert/strict";
import {
  configMapKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import {
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../../../provider/models/objectbucket/kinds";
import { errors } from "../../../support/programs/output";
import { assertCode } from "../../../support/errors";
import { ClaimWorkflow } from "../../../support/models/objectbucket/workflow";
import type { Stack } from "../../../support/stack";
import { assertInOrder } from "../../../support/models/in-order";
import { classPreviewEnvironment } from "../../../support/models/objectbucket/class-preview";

const up = ["up", "--yes", "--skip-preview"];
const destroy = ["destroy", "--yes", "--skip-preview"];

/** Disables the automatic confirmation that all other commands use. */
const interactive = { PULUMI_SKIP_CONFIRMATIONS: "" };

interface Choice {
  readonly prefix: string;
  readonly team: string;
  readonly policy: "Delete" | "Retain";
  readonly tier: string;
  readonly protectData: boolean;
  readonly className: string;
  /** Additional arguments of the claim `photos`, as source code. */
  readonly more: string;
}

const first: Choice = {
  prefix: "photos",
  team: "one",
  policy: "Delete",
  tier: "gold",
  protectData: true,
  className: "gold",
  more: "",
};

describe("a program with object bucket claims, with the Pulumi CLI and only an API server", function () {
  this.timeout(600_000);
  let workflow: ClaimWorkflow;
  let stack: Stack;
  let firstPreview: string;
  let firstUp: string;
  let secondPreview: string;
  let destroyJson: string;
  let created: string[];
  const ofCluster = () => `cluster-${workflow.namespace}`;

  const program = (choice: Choice): string => `${workflow.programHead()}
const gold = new objectbucket.StorageClass("gold", {
  driver, name: ${JSON.stringify(choice.className)} + "-" + namespace, reclaimPolicy: ${JSON.stringify(choice.policy)},
  parameters: { tier: ${JSON.stringify(choice.tier)} },
});
const photos = new objectbucket.ObjectBucketClaim("photos", {
  namespace, storageClass: gold, generateBucketName: ${JSON.stringify(choice.prefix)}, labels: { team: ${JSON.stringify(choice.team)} },
  extraKeys: { configMap: { AWS_ENDPOINT_URL: "endpointUrl" } }, protectData: ${String(choice.protectData)},
  ...({ objectBucketName: "of-the-program" }), ${choice.more}
});
const archive = new objectbucket.StorageClass("archive", { driver, name: "archive-" + namespace, parameters: { bucketName: "archive-2019" } });
new objectbucket.ObjectBucketClaim("reader", {
  namespace, storageClass: archive, bucketName: "ignored", brownfield: true, keySets: ["seed"],
  secretName: "reader-keys", configMapName: "reader-where", additionalConfig: null,
});
new objectbucket.ObjectBucketClaim("looked-up", {
  namespace, storageClassName: ${JSON.stringify(ofCluster())}, driver, generateBucketName: "looked-up", keySets: ["rook"],
});
import * as k8s from "@pulumi/kubernetes";
new k8s.core.v1.ConfigMap("user", {
  metadata: { namespace, name: "user", annotations: { "pulumi.com/deletionPropagationPolicy": "background" } },
  data: { host: photos.bucketHost },
});
export const bucketName = photos.bucketName;
export const bucketHost = photos.bucketHost;
export const bucketPort = photos.bucketPort;
export const ssl = photos.ssl;
export const region = photos.region;
export const endpointUrl = photos.endpointUrl;
export const secretName = photos.secretName;
export const configMapName = photos.configMapName;
export const objectBucketName = photos.objectBucketName;
export const phase = photos.phase;
export const checksum = photos.checksum;
export const accessKeyId = photos.accessKeyId;
export const secretAccessKey = photos.secretAccessKey;
`;

  const find = (kind: KubernetesKind, name: string): Promise<KubernetesObject | undefined> =>
    workflow.cluster.client.get(kind, { name, namespace: workflow.namespace });
  const findClass = (name: string): Promise<KubernetesObject | undefined> =>
    workflow.cluster.client.get(storageClassKind, { name });
  const findObjectBucket = (name: string): Promise<KubernetesObject | undefined> =>
    workflow.cluster.client.get(objectBucketKind, { name: `obc-${workflow.namespace}-${name}` });
  /** Everything that is written for the claims. */
  const written = async (): Promise<(KubernetesObject | undefined)[]> => [
    ...(await Promise.all(
      ["photos", "reader", "looked-up"].map((name) => find(objectBucketClaimKind, name)),
    )),
    ...(await Promise.all(["photos", "reader", "looked-up"].map(findObjectBucket))),
    ...(await Promise.all(["photos", "reader-keys", "looked-up"].map((name) => find(secretKind, name)))),
    ...(await Promise.all(["photos", "reader-where", "looked-up"].map((name) => find(configMapKind, name)))),
  ];
  const edited = (changes: Partial<Choice>): void => {
    stack.write(program({ ...first, ...changes }));
  };

  before(async () => {
    workflow = await ClaimWorkflow.start();
    await workflow.cluster.client.create(storageClassKind, {
      metadata: { name: ofCluster() },
      provisioner: "cosi.objectbucket.io/fake.example.com",
      reclaimPolicy: "Retain",
      parameters: { tier: "of-the-cluster" },
    });
    stack = await workflow.stack(program(first));
    workflow.driver.fake.kill();
    const preview = await stack.run(["preview", "--diff"], { KUBECONFIG: "/nowhere/kubeconfig" });
    assert.equal(preview.code, 0, preview.text);
    firstPreview = preview.text;
    await workflow.driver.fake.start();
    assert.deepEqual(workflow.driver.rpcs(), []);
    await workflow.restart();
    const upResult = await stack.run(up);
    assert.equal(upResult.code, 0, upResult.text);
    firstUp = upResult.text;
    created = await workflow.timeline.texts();
    secondPreview = await stack.succeed(["preview", "--expect-no-changes"]);
    destroyJson = await stack.succeed(["destroy", "--preview-only", "--json"], interactive);
  });

  after(() => workflow.stop());

  it("runs its first preview without a driver or cluster, and reports the effect of a declared class [OBC-040] [OBC-101]", () => {
    assert.match(firstPreview, /cosi:objectbucket:ObjectBucketClaim/);
    assert.match(firstPreview, /deletionPolicy\s*: "Delete"/);
    assert.match(firstPreview, /onDelete\s*: "keeps the bucket and its data \(it existed before\)"/);
    assert.doesNotMatch(firstPreview, /photos-[0-9a-f]{8}-/);
  });

  it("creates a new bucket and an account for an existing bucket in one up [OBC-002] [OBC-009]", async () => {
    assert.deepEqual(workflow.driver.rpcs().sort(), ["create", "create", "grant", "grant", "grant"]);
    for (const object of await written()) assert.ok(object);
    const parameters = workflow.driver
      .requests()
      .create.map((request) => Object.fromEntries(request.parameters));
    assert.ok(parameters.some(({ tier }) => tier === "of-the-cluster"));
  });

  it("warns about ignored inputs in the run that sets them [OBC-023] [OBC-025]", async () => {
    assert.match(firstUp, /reader: bucketName and generateBucketName are ignored/);
    assert.match(firstUp, /photos: objectBucketName is ignored/);
    const claim = await find(objectBucketClaimKind, "photos");
    const spec = claim?.["spec"] as Record<string, unknown>;
    assert.equal(spec["objectBucketName"], `obc-${workflow.namespace}-photos`);
    assert.doesNotMatch(secondPreview, /ignored/);
  });

  it("writes the class with Retain by default and its driver's provisioner [OBC-032] [OBC-036]", async () => {
    const archive = await findClass(`archive-${workflow.namespace}`);
    assert.equal(archive?.["reclaimPolicy"], "Retain");
    assert.equal(archive["provisioner"], "cosi.objectbucket.io/fake.example.com");
    assert.equal((await findClass(`gold-${workflow.namespace}`))?.["reclaimPolicy"], "Delete");
  });

  it("writes the requested key sets, names and extra keys [OBC-041] [OBC-043] [OBC-046]", async () => {
    const keysOf = async (kind: KubernetesKind, name: string): Promise<string[]> =>
      Object.keys((await find(kind, name))?.["data"] ?? {}).sort();
    assert.deepEqual(await keysOf(secretKind, "reader-keys"), ["ACCESS_KEY_ID", "SECRET_ACCESS_KEY"]);
    assert.deepEqual(await keysOf(configMapKind, "reader-where"), [
      "S3_BUCKET_HOST",
      "S3_BUCKET_NAME",
      "S3_BUCKET_PORT",
      "S3_BUCKET_REGION",
      "S3_BUCKET_SSL",
    ]);
    assert.deepEqual(await keysOf(secretKind, "looked-up"), ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]);
    assert.ok((await keysOf(configMapKind, "photos")).includes("AWS_ENDPOINT_URL"));
    assert.equal(await find(secretKind, "reader"), undefined);
  });

  it("exposes everything as outputs, with the keys as secrets [OBC-114]", async () => {
    const outputs = await stack.outputs();
    const uid = (await find(objectBucketClaimKind, "photos"))?.metadata.uid ?? "";
    const { accessKeyId, secretAccessKey, checksum, ...shown } = outputs;
    assert.match(String(checksum), /^[0-9a-f]{32}$/);
    assert.deepEqual(shown, {
      bucketName: `photos-${uid}`,
      bucketHost: "127.0.0.1",
      bucketPort: 9,
      ssl: false,
      region: "eu-1",
      endpointUrl: "http://127.0.0.1:9",
      secretName: "photos",
      configMapName: "photos",
      objectBucketName: `obc-${workflow.namespace}-photos`,
      phase: "Bound",
    });
    assert.match(String(accessKeyId), /^AKEXAMPLE\d$/);
    assert.equal(secretAccessKey, `s3cr3t/of+${String(accessKeyId)}`);
  });

  it("makes consumers of its outputs wait for Bound [OBC-115]", async () => {
    const user = await find(configMapKind, "user");
    const claim = await find(objectBucketClaimKind, "photos");
    assert.ok(Number(user?.metadata.resourceVersion) > Number(claim?.metadata.resourceVersion));
    assertInOrder(created, 'ObjectBucketClaim photos status {"phase":"Bound"}', "ConfigMap user added");
  });

  it("leaks no key to the output, the state or objects other than Secrets [OBC-104]", async () => {
    const keys = workflow.driver.liveKeys();
    assert.equal(keys.length, 3);
    for (const key of keys) stack.registerSecret(`secret key ${key}`, `s3cr3t/of+${key}`);
    const { text: exported } = await stack.run(["stack", "export"]);
    const objects = (await written()).filter((object) => object?.["type"] !== "Opaque");
    const plain = [firstPreview, firstUp, exported, destroyJson, JSON.stringify(objects)];
    for (const text of plain) assert.doesNotMatch(text, /AKEXAMPLE|s3cr3t/);
  });

  it("replaces only the class when the class is edited [OBC-039]", async () => {
    workflow.driver.forget();
    edited({ tier: "iron" });
    const { code, text } = await stack.run(["preview"], await classPreviewEnvironment());
    assert.equal(code, 0, text);
    const changed = text.split("\n").filter((line) => /^\s*(~|\+-|\+|-)\s/.test(line));
    assert.ok(
      changed.length > 0 &&
        changed.every((line) => /StorageClass\s+gold|(Name|Deletion)Guard\s+gold/.test(line)),
      text,
    );
    assert.deepEqual(workflow.driver.rpcs(), []);
  });

  it("rejects a change that would delete data in the preview, and explains how to proceed [OBC-077] [OBC-094]", async () => {
    edited({ className: "other" });
    const { code, text } = await stack.run(["preview"]);
    assert.notEqual(code, 0);
    assertCode(errors(text).join("\n"), "DataProtected", /because of .*reclaimPolicy Delete/);
    assert.match(text, /reclaimPolicy .*"Retain".*pulumi up/);
    assert.deepEqual(workflow.driver.rpcs(), []);
  });

  it("shows in the preview of a destroy what becomes of each bucket [OBC-094]", async () => {
    edited({});
    const { text } = await stack.run(["destroy", "--preview-only", "--diff"], interactive);
    assert.match(text, /onDelete\s*: "DELETES the bucket photos-[0-9a-f-]{36} /);
    assert.match(text, /onDelete\s*: "keeps the bucket and its data \(it existed before\)"/);
    assert.match(text, /onDelete\s*: "keeps the bucket and its data \(deletionPolicy Retain\)"/);
    assert.match(destroyJson, /"onDelete":\s*"DELETES the bucket photos-/);
    assert.match(destroyJson, /"onDelete":\s*"keeps the bucket and its data \(it existed before\)"/);
    assert.match(destroyJson, /"onDelete":\s*"keeps the bucket and its data \(deletionPolicy Retain\)"/);
  });

  it("rotates the account, updates the Secret and ObjectBucket in place, and revokes the old account last [OBC-045]", async () => {
    const before = await find(secretKind, "photos");
    // None of the other edits replaces the claim.
    edited({ more: "rotation: { trigger: 1 },", team: "two", prefix: "pictures", protectData: false });
    await workflow.restart();
    const { code, text } = await stack.run(up);
    assert.equal(code, 0, text);
    assert.deepEqual(workflow.driver.rpcs(), ["grant", "revoke"]);
    const after = await find(secretKind, "photos");
    assert.equal(after?.metadata.uid, before?.metadata.uid);
    assert.notDeepEqual(after?.["data"], before?.["data"]);
    assertInOrder(
      await workflow.timeline.texts(),
      "DriverGrantBucketAccess done",
      "Secret photos",
      "DriverRevokeBucketAccess received",
    );
    const [grant] = workflow.driver.requests().grant;
    const spec = (await findObjectBucket("photos"))?.["spec"] as { additionalState: Record<string, string> };
    assert.equal(spec.additionalState["cosi.accountID"], grant?.name);
  });

  // One claim has been rotated, and the other two are as the first up left them.
  it("has no changes, calls or writes in the next up, even after a refresh [OBC-024] [OBC-062] [OBC-082]", async () => {
    const before = await written();
    workflow.driver.forget();
    await stack.succeed([...up, "--refresh", "--expect-no-changes"]);
    assert.deepEqual(workflow.driver.rpcs(), []);
    assert.deepEqual(await written(), before);
  });

  it("is destroyed in order: dependents, Secret and ConfigMap, calls, ObjectBucket, claim [OBC-083] [OBC-084] [OBC-115]", async () => {
    await workflow.restart();
    const { code, text } = await stack.run(destroy);
    assert.equal(code, 0, text);
    assert.deepEqual(workflow.driver.rpcs().sort(), ["delete", "revoke", "revoke", "revoke"]);
    const ended = await workflow.timeline.texts();
    assertInOrder(
      ended,
      "ConfigMap user deleted",
      "Secret photos deleted",
      "DriverRevokeBucketAccess received",
      "DriverDeleteBucket received",
      `ObjectBucket obc-${workflow.namespace}-photos deleted`,
      "ObjectBucketClaim photos deleted",
    );
    assert.deepEqual(
      (await written()).filter((object) => object !== undefined),
      [],
    );
    assert.ok(await findClass(ofCluster()));
    assert.deepEqual(workflow.driver.liveKeys(), []);
  });
});
