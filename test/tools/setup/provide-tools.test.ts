import assert from "node:assert/strict";

import { toolsOfDemo, toolsOfTests } from "../../../tools/setup/provide-tools";
import { tools } from "../../../tools/toolchain/tools";

describe("the tools prepared before the tests", () => {
  it("include all tools if the user provides none", () => {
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

  it("exclude a user-provided control plane and store for the demo", () => {
    const given = {
      PULUMI_COSI_TEST_KUBECONFIG: "kubeconfig",
      PULUMI_COSI_TEST_S3_ENDPOINT: "http://127.0.0.1:1",
    };
    assert.deepEqual(toolsOfDemo(given), ["pulumi", "pulumi-language-nodejs", "pulumi-resource-kubernetes"]);
  });
});
