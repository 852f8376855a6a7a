import assert from "node:assert/strict";
import { usePodCluster } from "../../../support/apps/pods/pod-cluster";
import { RunningApp } from "../../../support/apps/pods/running-app";
import { hostedStorePrograms } from "../../../support/docs/hosted-stores";
import { edited } from "../../../support/docs/moving-in";
import { startKeyApi } from "../../../support/stores/key-api";

describe("docs/hosted-stores.md, with real Pods", function () {
  this.timeout(900_000);
  const cluster = usePodCluster();
  const cleanups: (() => unknown)[] = [];
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0)) await cleanup();
  });

  /** Adds a workload that only the default restart moves, and one that Pulumi rolls out. Their Pods exit slowly. */
  function withWorkloads(program: string): string {
    const body = edited(edited(program, /^import .*/gm, ""), 'namespace: "shop"', "namespace");
    return `${body}
      const slow = { env: { SHUTDOWN_SECONDS: 8 } };
      deployment("web", photos, slow);
      deployment("chart", { envFrom: photos.envFrom }, slow);`;
  }

  it("rotates another provider's key without a failed request", async () => {
    const { store, node } = cluster();
    const api = await startKeyApi(store);
    cleanups.push(api.stop);
    const { first, rotated, variables } = hostedStorePrograms(store, node.endpoint);
    const app = await RunningApp.create(cluster(), "shop", { ...variables, ...api.variables });
    cleanups.push(() => app.remove());
    await app.deploy(withWorkloads(first), ["web", "chart"]);
    assert.match(await app.rollOut(withWorkloads(rotated)), /releasing the old key of access photos/);
  });
});
