import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { readConformanceArguments } from "../../../../cli/conformance/arguments";
import type { DriverReference } from "../../../../provider/driver/reference";
import { defaultTimeouts, locationKey } from "../../../../provider/driver/settings";
import { driverKind } from "../../../../provider/plugin/kinds/driver";
import { isOtherDriver } from "../../../../provider/resources/driver/driver-reference";
import { createProvider } from "../../../../provider/resources/driver/provider";
import { holdsSecret } from "../../../../provider/util/values";
import { assertCode } from "../../../support/errors";
import { Lifecycle } from "../../../support/lifecycle";
import { inCurrentRun } from "../../../support/run";

const unknown = pulumi.runtime.unknownValue;
const pod = { namespace: "ceph", selector: "app=ceph" };

async function failures(changes: object): Promise<string> {
  const inputs = { ...defaultTimeouts, contract: "cosi.v1alpha1", logicalName: "ceph", pod, ...changes };
  return (await new Lifecycle(inCurrentRun(createProvider)).check({}, inputs)).failures.join();
}

describe("the pod input of a Driver", () => {
  it("accepts set-based selectors, unknown values and contracts without an identity RPC", async () => {
    for (const selector of ["app.kubernetes.io/name==a, tier in (x, y),!canary,b!=", unknown]) {
      assert.equal(await failures({ pod: { ...pod, selector } }), "");
    }
    assert.equal(await failures({ pod: unknown }), "");
    assert.equal(await failures({ contract: "cosi-2020-07", driverName: "ceph/rgw" }), "");
  });

  for (const [key, value] of [
    ["namespace", undefined],
    ["namespace", "Ceph"],
    ["selector", ""],
    ["selector", "app: ceph"],
    ["selector", { app: "ceph" }],
    ["container", ""],
    ["socket", "unix:///cosi.sock"],
    ["socket", "/cosi.sock,retry=3"],
    ["clusterUid", "prod"],
  ] as const) {
    it(`rejects ${key} ${JSON.stringify(value)}`, async () => {
      assert.match(await failures({ pod: { ...pod, [key]: value } }), new RegExp(`pod\\.${key}\\b`));
    });
  }

  it("cannot be combined with another way to reach a driver", async () => {
    const others = { endpoint: "unix:///a.sock", tls: {}, command: ["a"], s3: { region: "eu-west-1" } };
    for (const [key, value] of Object.entries(others)) {
      assertCode(
        await failures({ [key]: value }),
        "InvalidArgument",
        `${key} cannot be combined`,
        "with pod",
      );
    }
  });

  it("identifies a driver by its cluster and Pod, not by the credentials or the relay", () => {
    const first: DriverReference = {
      contract: "cosi.v1alpha1",
      driverName: "a",
      seed: "1",
      pod,
      clusterUid: "east",
    };
    for (const [change, differs] of [
      [{ pod: { ...pod, kubeconfig: "renewed", container: "socat" } }, false],
      [{ pod: { ...pod, namespace: "other" } }, true],
      [{ clusterUid: "west" }, true],
    ] as const) {
      const second = { ...first, seed: "2", ...change };
      assert.equal(isOtherDriver(first, second), differs);
      assert.equal(locationKey(first) !== locationKey(second), differs);
    }
  });

  it("is part of the plugin's reference, with a secret kubeconfig", () => {
    assert.deepEqual(driverKind.reference?.({ pod, clusterUid: "east" }), { pod, clusterUid: "east" });
    assert.ok(holdsSecret(driverKind.complete({ pod: { ...pod, kubeconfig: "token" } })["pod"]));
  });

  it("is validated on the conformance command line", () => {
    for (const [line, problem] of [
      ["--selector app=a", /both --namespace and --selector/],
      ["--namespace a --selector app=a --endpoint unix:///a.sock", /cannot be combined/],
      ["--namespace a --selector app=a --socket a.sock", /--socket .*absolute path/],
    ] as const) {
      assert.throws(() => readConformanceArguments(line.split(" "), {}), problem);
    }
  });
});
