import assert from "node:assert/strict";
import { usedSecretsOf, userOf } from "../../../provider/keys/secret-users";
import type { KubernetesObject } from "../../../provider/kubernetes/object";
import { iso } from "./support/situations";

const envFrom = { envFrom: [{ secretRef: { name: "creds" } }] };
const volume = (secretName: string) => ({ volumes: [{ secret: { secretName } }] });

/** A Pod that was created at second 10. */
function pod(spec: object, status: object = {}, fields: object = {}): KubernetesObject {
  const metadata = { name: "web", creationTimestamp: iso(10_000), ...fields };
  return { apiVersion: "v1", kind: "Pod", metadata, spec: { ...spec }, status: { ...status } };
}

describe("the Secrets that a Pod uses", () => {
  const rows: [string, object, string[]][] = [
    ["envFrom", { containers: [envFrom] }, ["creds"]],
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
  const rows: [string, object, object, first: number, last: number][] = [
    ["two containers", {}, { containerStatuses: running(30, 20) }, 20, 30],
    [
      "a sidecar",
      { initContainers: [envFrom] },
      { initContainerStatuses: running(15), containerStatuses: running(20) },
      15,
      20,
    ],
    ["a node whose clock is behind", {}, { containerStatuses: running(5) }, 10, 10],
    [
      "a container that has never started",
      {},
      { containerStatuses: [{ state: { waiting: {} } }] },
      Infinity,
      10,
    ],
    ["a mounted Secret", volume("creds"), { containerStatuses: running(20) }, 20, Infinity],
    ["another mounted Secret", volume("other"), { containerStatuses: running(20) }, 20, 20],
  ];
  for (const [title, spec, status, first, last] of rows) {
    it(`are seconds ${first} and ${last} with ${title}`, () => {
      const { readAt, lastReadAt } = userOf(pod({ containers: [envFrom], ...spec }, status), "creds");
      assert.deepEqual([readAt / 1000, lastReadAt / 1000], [first, last]);
    });
  }

  it("end with the grace period of a terminating Pod", () => {
    assert.equal(userOf(pod({}), "creds").terminatesAt, undefined);
    assert.equal(userOf(pod({}, {}, { deletionTimestamp: iso(40_000) }), "creds").terminatesAt, 40_000);
  });
});
