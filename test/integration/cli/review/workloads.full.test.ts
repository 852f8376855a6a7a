import assert from "node:assert/strict";
import type { Review } from "../../../../cli/review/review";
import { namespaceKind } from "../../../../provider/kubernetes/object";
import { withoutNodes } from "../../../../tools/demo/without-nodes";
import { startLocalStore } from "../../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../../tools/local/store-access";
import { reviewOf } from "../../../support/cli/review";
import { Cluster } from "../../../support/kubernetes/cluster";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const program = (app: string, options = "") => `${withoutNodes}
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const namespace = "shop";
const app = new cosi.AppBucket("${app}", { driver, namespace, deletionPolicy: "Delete", protectData: false }, { ${options} });
const key = new cosi.BucketAccess("key", { name: "key", bucket: new cosi.Bucket("logs", { driver }) });

const deployment = (name: string, container: object) =>
  new k8s.apps.v1.Deployment(name, {
    metadata: { namespace, name },
    spec: {
      selector: { matchLabels: { name } },
      template: { metadata: { labels: { name } }, spec: { containers: [{ name, image: "app", ...container }] } },
    },
  });
deployment("web", { envFrom: app.envFrom });
deployment("shipper", { args: [key.id] });
`;

describe("the review of a program with an AppBucket and workloads", function () {
  this.timeout(600_000);
  const cleanups: (() => unknown)[] = [];
  let store: LocalStore;
  let cluster: Cluster;
  let stack: Stack;

  before(async function () {
    store = await skipIfUnavailable(this, "seaweedfs", startLocalStore("seaweedfs"));
    cleanups.unshift(() => store.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanups.unshift(() => cluster.stop());
    await cluster.client.create(namespaceKind, { metadata: { name: "shop" } });
    stack = await Stack.create(
      { source: program("photos") },
      { ...cluster.variables, ...driverEnvironment(store), ...quickProgram },
    );
    cleanups.unshift(() => stack.remove());
    await stack.up();
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  async function review(...args: string[]): Promise<Review["findings"]> {
    const preview = await stack.succeed([
      "preview",
      "--json",
      "--show-replacement-steps",
      "--show-sames",
      ...args,
    ]);
    return (JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review).findings;
  }

  it("names a renamed AppBucket and its store, and suggests an alias that leaves no findings", async () => {
    stack.write(program("pictures"));
    const [loss] = await review();
    assert.deepEqual(
      [loss?.category, loss?.declaredAs, loss?.store, loss?.rename?.to],
      ["data-loss", "AppBucket photos", new URL(store.endpoint).host, ["AppBucket pictures"]],
    );
    stack.write(program("pictures", loss?.rename?.option));
    assert.deepEqual(await review(), []);
  });

  it("reports exactly the workloads that --replace deletes, and the gap in access", async () => {
    stack.write(program("photos"));
    const uids = async () => {
      const kind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };
      const all = await cluster.client.list(kind, { namespace: "shop" });
      return all.map(({ metadata }) => ({ name: metadata.name, uid: metadata.uid }));
    };
    const replace = ["--replace", "urn:pulumi:test::program::pulumi-nodejs:dynamic/cosi:BucketAccess::key"];
    const disrupted = (await review(...replace)).filter(({ category }) => category === "workload-disrupted");
    assert.deepEqual(
      disrupted.map(({ declaredAs }) => declaredAs),
      ["Deployment shipper", "BucketAccess key"],
    );

    const before = await uids();
    await stack.succeed(["up", "--yes", "--skip-preview", ...replace]);
    const recreated = (await uids()).filter(({ uid }) => !before.some((old) => old.uid === uid));
    assert.deepEqual(
      recreated.map(({ name }) => name),
      ["shipper"],
    );
  });
});
