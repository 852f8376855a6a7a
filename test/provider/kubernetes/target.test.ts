import assert from "node:assert/strict";
import { keepTarget } from "../../../provider/kubernetes/target";
import { ctx } from "../../support/run";

const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

function configure(values: Record<string, string>): void {
  const get = (key: string) => values[key];
  const require = (key: string) => values[key] ?? "";
  // Not awaited, because the host's next call does not wait either.
  void ctx.clusters.configure({ config: { get, require } });
}

describe("the API server of a dynamic resource", () => {
  afterEach(() => {
    configure({});
  });

  it("is the resource's own, else the stack's, else the environment's", () => {
    assert.deepEqual(ctx.clusters.resolve({}), { kubeconfig: undefined, context: undefined });
    configure({ "kubernetes:kubeconfig": "stack", "kubernetes:context": "blue" });
    assert.deepEqual(ctx.clusters.resolve({}), { kubeconfig: "stack", context: "blue" });
    assert.deepEqual(ctx.clusters.resolve({ context: "green" }), { kubeconfig: "stack", context: "green" });
  });

  it("does not apply the stack's context to its own kubeconfig", () => {
    configure({ "kubernetes:kubeconfig": "stack", "kubernetes:context": "blue" });
    assert.deepEqual(ctx.clusters.resolve({ kubeconfig: "own" }), { kubeconfig: "own", context: undefined });
  });

  it("is in the recorded cluster while unknown in a preview", () => {
    const recorded = { clusterUid: "uid" };
    assert.deepEqual(keepTarget(recorded, { clusterUid: unknown }), { clusterUid: "uid" });
    assert.deepEqual(keepTarget(recorded, { clusterUid: "other" }), { clusterUid: "other" });
    assert.deepEqual(keepTarget(undefined, { clusterUid: unknown }), { clusterUid: unknown });
    assert.deepEqual(keepTarget({ stackId: "id" }, { stackId: unknown }), { stackId: "id" });
    assert.deepEqual(keepTarget(undefined, { stackId: unknown }), { stackId: unknown });
    assert.deepEqual(keepTarget({ stackId: "id" }, { stackId: "anew" }), { stackId: "anew" });
  });
});
