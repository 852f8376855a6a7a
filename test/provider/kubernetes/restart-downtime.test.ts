import assert from "node:assert/strict";
import { stopsForRestart } from "../../../provider/kubernetes/workloads";

describe("whether a restart leaves a workload without a Pod [DATA-015]", () => {
  const deployment = (replicas: number, rollingUpdate: object) => ({ replicas, strategy: { rollingUpdate } });
  const rows: [kind: string, spec: object, stops: boolean, nodes?: number][] = [
    ["Deployment", { replicas: 1 }, false],
    ["Deployment", { replicas: 3, strategy: { type: "Recreate" } }, true],
    ["Deployment", deployment(1, { maxUnavailable: 1 }), true],
    ["Deployment", deployment(2, { maxUnavailable: 1, maxSurge: 0 }), false],
    ["Deployment", deployment(4, { maxUnavailable: "100%" }), true],
    ["Deployment", deployment(1, { maxUnavailable: "25%", maxSurge: 0 }), true],
    ["StatefulSet", { replicas: 1 }, true],
    ["StatefulSet", { replicas: 2 }, false],
    ["StatefulSet", { replicas: 2, updateStrategy: { rollingUpdate: { maxUnavailable: 2 } } }, true],
    ["DaemonSet", {}, true, 1],
    ["DaemonSet", {}, false, 2],
    ["DaemonSet", { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }, false, 1],
  ];
  for (const [kind, spec, stops, nodes] of rows) {
    it(`is ${stops} for a ${kind} with ${JSON.stringify({ ...spec, nodes })}`, () => {
      const object = { metadata: { name: "web" }, spec, status: { desiredNumberScheduled: nodes } };
      assert.equal(stopsForRestart({ kind, object }), stops);
    });
  }
});
