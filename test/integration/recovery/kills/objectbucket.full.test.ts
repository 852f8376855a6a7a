import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { configMapKind, secretKind } from "../../../../provider/kubernetes/object";
import { objectBucketClaimKind, objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { readObjectBucket } from "../../../../provider/models/objectbucket/records";
import { provisioner } from "../../../support/cosi-2020-02";
import { StoringHandler } from "../../../support/models/cosi-2020-02/storing-handler";
import { destroyArgs, upArgs } from "../../../support/recovery/kills/commands";
import { KillableProgram } from "../../../support/recovery/kills/objectbucket/killable-program";
import { objectBuckets } from "../../../support/recovery/kills/objectbucket/subject";
import { pointsOf, type NamedPoint } from "../../../support/recovery/kills/point";
import {
  assertAsAfterUp,
  assertNothingLeft,
  assertOneLiveKey,
  assertShared,
  defineKillTests,
} from "../../../support/recovery/kills/kill-scenarios";
import { sampleOfLostReplies } from "../../../support/recovery/kills/sample";
import { dataOf } from "../../../support/recovery/kills/subject";
import { installObjectBuckets } from "../../../support/models/objectbucket/workflow";
import type { RecordingDriver } from "../../../support/models/recorded-workflow";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";
import { cluster, newNamespace, type Cluster } from "../../../support/kubernetes/shared-cluster";

const claimCreated = /POST .*\/objectbucketclaims$/;
const claimPatched = /PATCH .*\/objectbucketclaims\/[^/]+$/;
const secretCreated = /POST .*\/secrets$/;
const objectBucketCreated = /POST .*\/objectbuckets$/;
const objectBucketDeleted = /DELETE .*\/objectbuckets\/[^/]+$/;

/** Named kill points where this model differs from the other models. */
const namedPoints: readonly NamedPoint[] = [
  ...pointsOf("up", [
    ["everything between the claim and its bucket's name", { request: claimCreated, stage: "after" }, "all"],
    [
      "everything after the create had its effect, before its reply [OBC-066] [CASE-P32]",
      { rpc: "create", stage: "after" },
      "all",
    ],
    ["the host alone before the grant [CASE-P26]", { rpc: "grant", stage: "before" }, "host"],
    [
      "everything after the grant had its effect, before its reply [OBC-118]",
      { rpc: "grant", stage: "after" },
      "all",
    ],
    [
      "everything between the grant's reply and its account in the claim",
      { request: claimPatched, stage: "before", since: "grant" },
      "all",
    ],
    ["Ctrl-C when the Secret is written", { request: secretCreated, stage: "after" }, "interrupt"],
    [
      "everything between the ObjectBucket and the claim's Bound",
      { request: objectBucketCreated, stage: "after" },
      "all",
    ],
  ]),
  ...pointsOf("change-config", [
    ["everything after the create had its effect", { rpc: "create", stage: "after" }, "all"],
  ]),
  ...pointsOf("replace-bucket", [
    [
      "everything between the old ObjectBucket's end and the old claim's",
      { request: objectBucketDeleted, stage: "after" },
      "all",
    ],
  ]),
  ...pointsOf("rotate", [
    ["everything after the grant had its effect", { rpc: "grant", stage: "after" }, "all"],
  ]),
  ...pointsOf("destroy", [
    ["the driver alone before the revoke [OBC-085]", { rpc: "revoke", stage: "before" }, "driver"],
    ["everything after the delete had its effect", { rpc: "delete", stage: "after" }, "all"],
    ["the CLI alone before the ObjectBucket's end", { request: objectBucketDeleted, stage: "before" }, "cli"],
  ]),
  ...pointsOf("share", [
    [
      "everything after the second grant had its effect",
      { rpc: "grant", stage: "before", since: "grant", later: 1 },
      "all",
    ],
  ]),
  ...pointsOf("finish", [
    ["everything after the first revoke had its effect", { rpc: "revoke", stage: "after" }, "all"],
  ]),
];

describe("interrupting and rerunning a command on object bucket claims (objectbucket.io/v1alpha1)", function () {
  this.timeout(1_800_000);
  const sample = sampleOfLostReplies(objectBuckets, namedPoints);
  const scenarios = defineKillTests(objectBuckets, sample);

  for (const [command, result, assertResult] of [
    ["up", "one bucket and one valid key, stored in its Secret", assertOneLiveKey],
    ["change-config", "one bucket and one valid key, stored in its Secret", assertOneLiveKey],
    ["rotate", "one bucket and one valid key, stored in its Secret", assertOneLiveKey],
    ["share", "one bucket and one valid key per account", assertShared],
    ["replace-bucket", "the same objects as after up", assertAsAfterUp],
    ["destroy", "nothing", assertNothingLeft],
    ["finish", "nothing", assertNothingLeft],
  ] as const) {
    if (!sample.some(([, point]) => point.command === command)) continue;
    it(`has a baseline of ${result}: ${command}`, () => assertResult(scenarios(), command));
  }
});

/** The error for a claim whose bucket or account is missing from the state. */
const unknownBackend = /\[UntrackedResource\] ObjectBucketClaim .*`pulumi up( --stack \S+)?`/;

const takenUp = /warning: bucket \S+: .*response was lost/;

describe("a claim whose up was killed after its create (objectbucket.io/v1alpha1)", function () {
  this.timeout(600_000);
  let kube: Cluster;
  let namespace: string;

  beforeEach(async () => {
    kube = await cluster();
    await installObjectBuckets(kube);
    namespace = await newNamespace(kube);
  });

  /** A claim for a new bucket with policy Delete. */
  function programOf(
    driver: RecordingDriver,
    args: Readonly<Record<string, string>> = {},
  ): Promise<KillableProgram> {
    const source = `
import { Driver, objectbucket } from "pulumi-cosi";
const namespace = ${JSON.stringify(namespace)};
const driver = new Driver("store", ${JSON.stringify({ endpoint: driver.fake.endpoint, ...args })});
const gold = new objectbucket.StorageClass("gold", { driver, name: "gold-" + namespace, reclaimPolicy: "Delete" });
new objectbucket.ObjectBucketClaim("photos", { namespace, storageClass: gold, generateBucketName: "photos" });
`;
    return KillableProgram.create(source, driver, kube.target.kubeconfig ?? "");
  }

  it("rejects a destroy while its bucket is missing from the state, and recovers with an up [OBC-066] [OBC-067] [CASE-C03]", async () => {
    const driver = await new StoringDriver().start();
    const program = await programOf(driver);
    try {
      await program.killAfter("create");
      driver.forget();
      const refused = await program.stack.run(destroyArgs);
      assert.notEqual(refused.code, 0);
      assert.match(refused.text, unknownBackend);
      assert.deepEqual(driver.rpcs(), []);
      const [name, ...others] = driver.buckets.keys();
      assert.deepEqual(others, []);
      // Some drivers return this for a bucket that they created.
      driver.reject("create", { code: status.ALREADY_EXISTS, message: `${name ?? ""} is there` });
      const { code, text } = await program.stack.run(upArgs);
      assert.equal(code, 0, text);
      assert.match(text, takenUp);
      const { create, grant } = driver.requests();
      assert.deepEqual(
        [create.map((request) => request.name), grant.map(({ bucketId }) => bucketId)],
        [[name], [name]],
      );
      assert.deepEqual([[...driver.buckets.keys()], driver.liveKeys().length], [[name], 1]);
      await program.stack.succeed(destroyArgs);
      assert.deepEqual([driver.buckets.size, driver.accounts.size], [0, 0]);
      await assertNothingOf(kube, namespace);
    } finally {
      await program.remove();
      driver.fake.stop();
    }
  });

  it("uses the account from the latest create with a cosi-2020-02 driver [OBC-066]", async () => {
    const handler = await new StoringHandler().start();
    const program = await programOf(handler, { contract: "cosi-2020-02", driverName: provisioner });
    try {
      await program.killAfter("create");
      await program.stack.succeed(upArgs);
      const names = handler.requests().create.map(({ RequestBucketName }) => RequestBucketName);
      assert.deepEqual([names.length, new Set(names).size, handler.buckets.size], [2, 1, 1]);
      const [account, ...others] = handler.accounts.values();
      assert.deepEqual(others, []);
      const secret = await kube.client.get(secretKind, { namespace, name: "photos" });
      assert.equal(dataOf(secret, "AWS_ACCESS_KEY_ID"), account?.accessKeyId);
      await program.killAfter("delete", destroyArgs);
      await program.stack.succeed(destroyArgs);
      assert.deepEqual([handler.buckets.size, handler.accounts.size], [0, 0]);
      await assertNothingOf(kube, namespace);
    } finally {
      await program.remove();
      handler.fake.stop();
    }
  });
});

/** Asserts that no claim objects or ObjectBuckets remain for the namespace. */
async function assertNothingOf({ client }: Cluster, namespace: string): Promise<void> {
  const kinds = [objectBucketClaimKind, secretKind, configMapKind];
  const left = await Promise.all(kinds.map((kind) => client.list(kind, { namespace })));
  const objectBuckets = await client.list(objectBucketKind);
  const ofClaim = objectBuckets.filter(
    (object) => readObjectBucket(object).claimRef?.namespace === namespace,
  );
  assert.deepEqual(
    [...left.flat(), ...ofClaim].map(({ metadata }) => metadata.name),
    [],
  );
}
