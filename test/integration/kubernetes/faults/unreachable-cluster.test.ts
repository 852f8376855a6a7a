import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { createProvider } from "../../../../provider/resources/kubernetes/app-secret";
import { startLocalStore } from "../../../../tools/local/store";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { Cluster } from "../../../support/kubernetes/cluster";
import { withEnvironment } from "../../../support/environment";
import { assertCode, errorWith } from "../../../support/errors";
import { assertSucceeded } from "../../../support/program-stack";
import { Lifecycle, printed } from "../../../support/lifecycle";
import { ObjectBucketFixture } from "../../../support/models/objectbucket/fixture";
import { bucketProvider } from "../../../support/providers";
import { beginRun, ctx, inCurrentRun } from "../../../support/run";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { inventory } from "../../../support/stores/probes";
import { asNobody, cluster, newNamespace } from "../../../support/kubernetes/shared-cluster";

const confirmed = <T>(action: () => Promise<T>) =>
  withEnvironment({ PULUMI_K8S_DELETE_UNREACHABLE: "true" }, action);
/** Fails at once, whereas a refused connection is retried. */
const removed = { context: "removed-with-the-cluster" };
const gone = { KUBECONFIG: "/missing/kubeconfig", KUBERNETES_SERVICE_HOST: "" };

describe("a Secret whose cluster was deleted", function () {
  this.timeout(120_000);
  const secret = new Lifecycle(inCurrentRun(createProvider));

  async function stateWith(target: object) {
    const kube = await cluster();
    const reference = { namespace: await newNamespace(kube), name: "photos" };
    const owner = { stack: "organization/shop/dev", resource: "cosi:index:AppBucket::photos" };
    const { outputs } = await secret.create({
      ...reference,
      ...owner,
      kubernetes: kube.target,
      data: { KEY: "first-value" },
    });
    beginRun();
    return { ...outputs, ...reference, kubernetes: { ...kube.target, ...target } };
  }

  it("is kept by a refresh and removed by a delete, after the error's advice is followed", async () => {
    const state = await stateWith(removed);
    await assert.rejects(
      secret.delete(state),
      errorWith("InvalidKubeconfig", "PULUMI_K8S_DELETE_UNREACHABLE=true"),
    );
    const lines = await printed(() =>
      confirmed(async () => {
        assert.deepEqual((await secret.read(state)).outputs, state);
        await secret.delete(state);
      }),
    );
    assertCode(lines.join(), "KubernetesUnavailable", "not refreshed", "removed from the state");
  });

  it("follows its provider's setting, and not that of the default provider", async () => {
    await printed(async () => secret.delete(await stateWith({ ...removed, deleteUnreachable: "true" })));
    const state = await stateWith(removed);
    ctx.clusters.useStackConfig({ deleteUnreachable: "true" });
    await assert.rejects(secret.delete(state), errorWith("InvalidKubeconfig"));
  });

  it("is not abandoned in a cluster that responds", async () => {
    const kube = await cluster();
    const state = await stateWith({ kubeconfig: asNobody(kube) });
    await assert.rejects(
      confirmed(() => secret.delete(state)),
      errorWith("KubernetesRejected"),
    );
    await confirmed(() => secret.delete({ ...state, kubernetes: kube.target }));
    assert.equal(await kube.client.get(secretKind, state), undefined);
  });
});

describe("a claim whose cluster was deleted", function () {
  this.timeout(120_000);
  let fixture: ObjectBucketFixture;

  before(async () => {
    fixture = await ObjectBucketFixture.start();
  });
  after(() => fixture.stop());

  it("has its key revoked and its data retained, unless the program still declares it", async () => {
    const { driver } = fixture;
    const { stack } = await fixture.stack();
    assertSucceeded(await stack.up());
    const restore = stack.backUp();
    const bucket = stack.outputs("bucket");
    assert.deepEqual([bucket["deletionPolicy"], driver.liveKeys().length], ["Delete", 1]);

    beginRun();
    const lifecycle = new Lifecycle(bucketProvider);
    await withEnvironment(gone, async () => {
      await lifecycle.check(bucket, bucket);
      await assert.rejects(
        confirmed(() => lifecycle.delete(bucket)),
        errorWith("InvalidKubeconfig", "from the program"),
      );
    });

    assertSucceeded(await confirmed(() => stack.destroy({ variables: gone })));
    assert.deepEqual([driver.liveKeys(), driver.buckets.size], [[], 1]);

    // The API server is shared with other tests.
    restore();
    assertSucceeded(await stack.destroy());
  });
});

describe("a stack on a real store whose cluster was deleted", function () {
  this.timeout(120_000);
  const [namespace, deletionPolicy, driver] = ["shop", "Delete", { $resource: "store" }];
  const claim = { namespace, bucketClass: { $resource: "gold" }, bucketName: "logs", protocols: ["S3"] };
  const access = { namespace, bucketClaim: { $resource: "logs" }, bucketAccessClass: { $resource: "keys" } };
  const program = [
    { type: "Driver", name: "store", args: { command: ["cosi-driver-s3"] } },
    { type: "AppBucket", name: "photos", args: { namespace, driver, deletionPolicy } },
    { type: "objectstorage.BucketClass", name: "gold", args: { driver, deletionPolicy } },
    { type: "objectstorage.BucketAccessClass", name: "keys", args: { driver, authenticationType: "Key" } },
    { type: "objectstorage.BucketClaim", name: "logs", args: claim },
    {
      type: "objectstorage.BucketAccess",
      name: "writer",
      args: { ...access, credentialsSecretName: "logs" },
    },
  ];

  const stops: (() => Promise<void>)[] = [];
  after(async () => {
    for (const stop of stops) await stop();
  });

  it("revokes the keys of an AppBucket and a claim, whose owners the store checks", async () => {
    const store = await startLocalStore("seaweedfs");
    stops.unshift(() => store.stop());
    const kube = await Cluster.start({ controllerManager: false });
    stops.unshift(() => kube.stop());
    const executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
    await kube.createNamespace(namespace);
    const empty = await inventory(administratorOf(store));
    const stack = await executor.createStack("test");
    const run = async (command: "up" | "destroy", more: Record<string, string>, targets?: string[]) => {
      const variables = { ...driverEnvironment(store), ...more };
      const { status, output } = await stack.run({
        command,
        program,
        variables,
        targets,
        skipPreview: true,
      });
      assert.equal(status, "succeeded", output);
    };
    await run("up", kube.variables);
    // The fake of @pulumi/kubernetes has no such switch, so its objects are not targeted.
    const targets = ["cosi:Bucket::photos", "cosi:BucketAccess::writer"];
    await confirmed(() => run("destroy", gone, targets));
    assert.deepEqual(await inventory(administratorOf(store)), { ...empty, buckets: ["logs"] });
  });
});
