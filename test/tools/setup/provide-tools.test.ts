import assert from "node:assert/strict";

import { toolsOfDemo, toolsOfTests } from "../../../tools/setup/provide-tools";
import { tools } from "../../../tools/toolchain/tools";

describe("the tools that are made ready before the tests", () => {
  it("are all of them on a machine that gives nothing", () => {
    assert.deepEqual(toolsOfTests({}, "test:full"), [
      "pulumi",
      "pulumi-language-nodejs",
      "pulumi-resource-kubernetes",
      "etcd",
      "kube-apiserver",
      "kube-controller-manager",
      "weed",
      "pulumi-language-yaml",
      "actionlint",
      "cosi-recorder",
      "cosi-recorder-v0.1",
    ]);
  });

  it("are none for test:unit, and need no Go build for npm test", () => {
    assert.deepEqual(toolsOfTests({}, "test:unit"), []);
    assert.deepEqual(
      toolsOfTests({}, "test").filter((name) => "absent" in tools[name].release("linux-x64")),
      [],
    );
  });

  it("of the demo leave out the control plane and the store when the user gives them", () => {
    const given = {
      PULUMI_COSI_TEST_KUBECONFIG: "kubeconfig",
      PULUMI_COSI_TEST_S3_ENDPOINT: "http://127.0.0.1:1",
    };
    assert.deepEqual(toolsOfDemo(given), ["pulumi", "pulumi-language-nodejs", "pulumi-resource-kubernetes"]);
  });
});
