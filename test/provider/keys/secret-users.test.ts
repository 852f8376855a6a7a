import assert from "node:assert/strict";
import { usedSecretsOf, userOf } from "../../../provider/keys/secret-users";
import type { KubernetesObject } from "../../../provider/kubernetes/object";
import { iso } from "./support/situations";

const envFrom = { envFrom: [{ secretRef: { name: "creds" } }] };
const volume = (secretName: string) => ({ volumes: [{ secret: { secretName } }] });

const csiVolume = { volumes: [{ csi: { nodePublishSecretRef: { name: "creds" } } }] };

/** A Pod that was created at second 10. */
function pod(spec: object, status: object = {}, fields: object = {}): KubernetesObject {
  const metadata = { name: "web", creationTimestamp: iso(10_000), ...fields };
  return { apiVersion: "v1", kind: "Pod", metadata, spec: { ...spec }, status: { ...status } };
}

describe("the Secrets that a Pod uses", () => {
  const rows: [string, object, string[]][] = [
    ["envFrom", { containers: [envFrom] }, ["creds"]],
    [
      "envFrom with a prefix",
      { containers: [{ envFrom: [{ prefix: "LOGS_", secretRef: { name: "creds" } }] }] },
      ["creds"],
    ],
    [
      "a variable",
      { containers: [{ env: [{ valueFrom: { secretKeyRef: { name: "creds" } } }] }] },
      ["creds"],
    ],
    ["an init container", { initContainers: [envFrom] }, ["creds"]],
    ["a volume", volume("creds"), ["creds"]],
    [
      "a projected volume",
      { volumes: [{ projected: { sources: [{ secret: { name: "creds" } }] } }] },
      ["creds"],
    ],
    ["an ephemeral container", { ephemeralContainers: [envFrom] }, ["creds"]],
    ["imagePullSecrets", { imagePullSecrets: [{ name: "creds" }] }, ["creds"]],
    ["a CSI volume", csiVolume, ["creds"]],
    ["an azureFile volume", { volumes: [{ azureFile: { secretName: "creds" } }] }, ["creds"]],
    ...["cephfs", "cinder", "flexVolume", "iscsi", "rbd", "scaleIO", "storageos"].map(
      (plugin): [string, object, string[]] => [
        `a volume of ${plugin}`,
        { volumes: [{ [plugin]: { secretRef: { name: "creds" } } }] },
        ["creds"],
      ],
    ),
    ["a ConfigMap", { containers: [{ envFrom: [{ configMapRef: { name: "creds" } }] }] }, []],
  ];
  for (const [title, spec, expected] of rows) {
    it(`${expected.length > 0 ? "include" : "exclude"} the name in ${title}`, () => {
      assert.deepEqual(usedSecretsOf(pod(spec)), expected);
    });
  }
});

describe("the times at which a Pod read a Secret [DATA-015]", () => {
  const running = (...seconds: number[]) =>
    seconds.map((second) => ({ state: { running: { startedAt: iso(second * 1000) } } }));
  const init = (container: object, more = {}) => ({
    initContainers: [{ name: "init", ...container }],
    ...more,
  });
  /** The init container ran at second 12. The main one has restarted at second 50, or is in CrashLoopBackOff. */
  const afterInit = (exitCode: number, containerStatuses: object[] = running(50)) => ({
    initContainerStatuses: [{ name: "init", state: { terminated: { exitCode, startedAt: iso(12_000) } } }],
    containerStatuses,
  });
  const waiting = [{ state: { waiting: { reason: "CrashLoopBackOff" } } }];
  const mounts = { volumeMounts: [{ name: "key" }] };
  const keyVolume = { volumes: [{ name: "key", secret: { secretName: "creds" } }] };
  const rows: [string, object, object, first: number, last: number][] = [
    ["two containers", {}, { containerStatuses: running(30, 20) }, 20, 30],
    [
      "a sidecar",
      { initContainers: [envFrom] },
      { initContainerStatuses: running(15), containerStatuses: running(20) },
      15,
      20,
    ],
    ["an init container and a restart", init(envFrom), afterInit(0), 12, 50],
    ["an init container and a crash loop", init(envFrom), afterInit(0, waiting), 12, 12],
    ["an init container that mounts it", init(mounts, keyVolume), afterInit(0), 12, Infinity],
    ["an init container that does not mount it", init({}, keyVolume), afterInit(0), 50, Infinity],
    ["an init container that does not read it", init({}), afterInit(0), 50, 50],
    ["an init container that has failed", init(envFrom), afterInit(1, waiting), Infinity, 10],
    ["a node whose clock is behind", {}, { containerStatuses: running(5) }, 10, 10],
    [
      "a container that has never started",
      {},
      { containerStatuses: [{ state: { waiting: {} } }] },
      Infinity,
      10,
    ],
    ["a mounted Secret", volume("creds"), { containerStatuses: running(20) }, 20, Infinity],
    [
      "a CSI mount and a restart",
      csiVolume,
      { startTime: iso(11_000), containerStatuses: running(50) },
      11,
      Infinity,
    ],
    ["a CSI mount before any container", csiVolume, { startTime: iso(11_000) }, 11, Infinity],
    ["a CSI volume and no node", csiVolume, {}, Infinity, Infinity],
    [
      "an ephemeral container",
      {},
      { containerStatuses: running(20), ephemeralContainerStatuses: running(40) },
      20,
      40,
    ],
    ["another mounted Secret", volume("other"), { containerStatuses: running(20) }, 20, 20],
  ];
  for (const [title, spec, status, first, last] of rows) {
    it(`are seconds ${first} and ${last} with ${title}`, () => {
      const user = userOf(pod({ containers: [envFrom], ...spec }, status), "creds");
      assert.deepEqual(
        [user.readAt / 1000, user.mountsSecret ? Infinity : user.lastStartedAt / 1000],
        [first, last],
      );
    });
  }

  it("are kept for each variable of a running container", () => {
    const containers = [{ name: "app", ...envFrom }, { name: "proxy" }];
    const containerStatuses = running(30, 20).map((one, index) => ({
      ...one,
      name: containers[index]?.name,
    }));
    const { variables } = userOf(pod({ containers }, { containerStatuses }), "creds");
    assert.deepEqual(variables, [{ readAt: 30_000, keys: [] }]);
  });

  it("end with the grace period of a terminating Pod", () => {
    assert.equal(userOf(pod({}), "creds").terminatesAt, undefined);
    assert.equal(userOf(pod({}, {}, { deletionTimestamp: iso(40_000) }), "creds").terminatesAt, 40_000);
  });
});
