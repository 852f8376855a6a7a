import assert from "node:assert/strict";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { KubernetesError } from "../../../provider/kubernetes/kubernetes-error";
import { deploymentKind, type KubernetesObject } from "../../../provider/kubernetes/object";
import { replicasOf, workloadReader } from "../../../provider/kubernetes/workloads";

describe("the workload of a Pod, with a fake client", () => {
  const podOf = (kind: string, labels = {}, owner = "web", creationTimestamp = "2100-01-01T00:00:00Z") => ({
    metadata: {
      name: "web-1",
      labels,
      creationTimestamp,
      ownerReferences: [{ apiVersion: "apps/v1", kind, name: owner, uid: "1", controller: true }],
    },
  });
  const read = (get: () => Promise<unknown>, pod: KubernetesObject, others: KubernetesObject[] = []) =>
    workloadReader({ get } as unknown as KubernetesClient, "shop", [pod, ...others])(pod);
  const failing = (code: number, reason: string) => () =>
    Promise.reject(
      new KubernetesError({
        verb: "get",
        kind: deploymentKind,
        reference: { name: "web" },
        code,
        reason,
        detail: "",
      }),
    );

  const stateful = podOf("StatefulSet", { "controller-revision-hash": "a" });
  const daemon = podOf("DaemonSet", { "pod-template-generation": "1" });
  const changed = { status: { updateRevision: "b" } };
  const template = (generation: string) => ({
    metadata: { annotations: { "deprecated.daemonset.template.generation": generation } },
  });
  for (const [title, pod, object, expected] of [
    ["a current StatefulSet", stateful, { status: { updateRevision: "a" } }, false],
    ["a StatefulSet with a new revision", stateful, changed, true],
    [
      "an unobserved change",
      stateful,
      { metadata: { generation: 2 }, status: { observedGeneration: 1 } },
      true,
    ],
    ["OnDelete", stateful, { ...changed, spec: { updateStrategy: { type: "OnDelete" } } }, false],
    [
      "a partition above it",
      stateful,
      { ...changed, spec: { updateStrategy: { rollingUpdate: { partition: 2 } } } },
      false,
    ],
    ["a current DaemonSet", daemon, template("1"), false],
    ["a DaemonSet with a new template", daemon, template("2"), true],
    ["a deleted workload", daemon, undefined, true],
  ] as const) {
    it(`${expected ? "replaces" : "leaves"} the Pod under ${title}`, async () => {
      const workload = await read(() => Promise.resolve(object && { metadata: {}, ...object }), pod);
      assert.equal(workload.isReplacingPod, expected);
    });
  }

  const terminating = { metadata: { ...daemon.metadata, deletionTimestamp: "2100-01-02T00:00:00Z" } };
  for (const [title, status, listedAgain, expected] of [
    ["is complete", {}, [daemon], false],
    ["has not reached every node", { updatedNumberScheduled: 1 }, [daemon], true],
    ["is not observed yet", { observedGeneration: 2 }, [daemon], true],
    ["has deleted it since it was listed", {}, [], true],
    ["has begun to delete it since", {}, [terminating], true],
  ] as const) {
    it(`${expected ? "replaces" : "leaves"} an older Pod of a DaemonSet whose rollback ${title} [DATA-015]`, async () => {
      const object = {
        metadata: { ...template("3").metadata, generation: 3 },
        status: { observedGeneration: 3, desiredNumberScheduled: 2, updatedNumberScheduled: 2, ...status },
      };
      const client = { get: () => Promise.resolve(object), list: () => Promise.resolve(listedAgain) };
      const workload = await workloadReader(client as unknown as KubernetesClient, "shop", [daemon])(daemon);
      assert.equal(workload.isReplacingPod, expected);
    });
  }

  it("finds a rollout from the other Pods if it may not be read", async () => {
    const old = podOf("ReplicaSet", { "pod-template-hash": "x1" }, "web-x1");
    const newer = (owner: string) =>
      podOf("ReplicaSet", { "pod-template-hash": "x2" }, owner, "2101-01-01T00:00:00Z");
    assert.equal((await read(failing(403, "Forbidden"), old, [newer("web-x2")])).isReplacingPod, true);
    assert.equal((await read(failing(403, "Forbidden"), old, [newer("other-x2")])).isReplacingPod, false);
  });

  it("does not take a failed read for an idle workload", async () => {
    await assert.rejects(read(failing(503, "ServiceUnavailable"), stateful), /KubernetesUnavailable/);
  });
});

describe("the replicas that a rollout has made available", () => {
  const counts = (replicas: number, updatedReplicas: number, availableReplicas: number) => ({
    replicas,
    updatedReplicas,
    availableReplicas,
  });
  const partition = { updateStrategy: { rollingUpdate: { partition: 1 } } };
  const daemons = { desiredNumberScheduled: 2, updatedNumberScheduled: 1, numberAvailable: 2 };
  for (const [title, kind, status, rolledOut, spec = {}] of [
    ["a finished Deployment", "Deployment", counts(2, 2, 2), 2],
    ["a Deployment whose old Pods are the available ones", "Deployment", counts(4, 2, 2), 0],
    ["a status from before the change", "Deployment", { ...counts(2, 2, 2), observedGeneration: 1 }, 0],
    ["a StatefulSet halfway", "StatefulSet", counts(2, 1, 2), 1],
    ["a StatefulSet at its partition", "StatefulSet", counts(2, 1, 2), 2, partition],
    ["a DaemonSet halfway", "DaemonSet", daemons, 1],
  ] as const) {
    it(`are ${rolledOut} for ${title}`, () => {
      const object = {
        metadata: { name: "web", generation: 2 },
        spec: { replicas: 2, ...spec },
        status: { observedGeneration: 2, ...status },
      };
      assert.deepEqual(replicasOf({ ...deploymentKind, kind }, object), {
        wanted: 2,
        available: 2,
        rolledOut,
      });
    });
  }
});
