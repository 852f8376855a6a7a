import assert from "node:assert/strict";

import { provideConsumers } from "../../../tools/consumers/provide-consumers";
import { provideCeph } from "../../../tools/local/stores/ceph-programs";
import { chooseDemoStore } from "../../../tools/setup/demo-store";
import { buildNotice } from "../../../tools/setup/provide-tools";
import { optionalTools, storesOfTests, toolsOfDemo, toolsOfTests } from "../../../tools/setup/required-tools";
import { mayInstall, providedToolsVariable } from "../../../tools/toolchain/inside-tests";
import { provideTool, ToolUnavailableError } from "../../../tools/toolchain/toolchain";
import { tools } from "../../../tools/toolchain/tools";

describe("the tools installed before the tests", () => {
  it("include every tool and store for test:full", () => {
    assert.deepEqual(
      toolsOfTests("test:full").toSorted(),
      [
        ...Object.keys(tools),
        "azurite",
        "ceph",
        "ceph-20",
        "containerd",
        "package-managers",
        "python-packages",
        "python-clients",
        "go-packages",
        "moto",
      ].sort(),
    );
  });

  it("are none for test:unit, and need no Go build for npm test", () => {
    assert.deepEqual(toolsOfTests("test:unit"), []);
    const withoutRelease = Object.values(tools)
      .filter((tool) => "absent" in tool.release("linux-x64"))
      .map(({ name }) => name);
    assert.deepEqual(
      withoutRelease.filter((name) => toolsOfTests("test").includes(name) && !optionalTools.includes(name)),
      [],
    );
  });

  it("include Ceph 20 only for test:full, and Ceph 18 only if it is selected", () => {
    const cephs = (names: readonly string[]) => names.filter((name) => name.startsWith("ceph"));
    assert.deepEqual(cephs(toolsOfTests("test")), ["ceph"]);
    assert.deepEqual(cephs(storesOfTests("test", {})), ["ceph"]);
    assert.deepEqual(cephs(storesOfTests("test:full", {})), ["ceph", "ceph-20"]);
    const selected = { PULUMI_COSI_TEST_STORES: "ceph-18" };
    assert.deepEqual(storesOfTests("test:full", selected), ["ceph-18"]);
    assert.deepEqual(cephs(toolsOfTests("test", selected)), ["ceph", "ceph-18"]);
    assert.throws(() => storesOfTests("test", { PULUMI_COSI_TEST_STORES: "ceph-19" }), /"ceph-19".*ceph-20/);
  });

  it("announce the builds", () => {
    assert.match(buildNotice(["pulumi", "minio", "weed"]) ?? "", /^Building pulumi, weed with Go\./);
    assert.equal(buildNotice(["minio", "ceph"]), undefined);
  });
});

describe("a tool that a test asks for", () => {
  const provided = process.env[providedToolsVariable];
  after(() => {
    process.env[providedToolsVariable] = provided;
  });

  it("is never installed", () => {
    assert.notEqual(provided, undefined);
    assert.equal(mayInstall("etcd", { [providedToolsVariable]: "weed,etcd" }), false);
    assert.equal(mayInstall("etcd", {}), true);
  });

  it("fails the test, cached or not, unless the tier lists it", async () => {
    process.env[providedToolsVariable] = "weed";
    for (const provide of [() => provideTool("etcd"), provideCeph, provideConsumers]) {
      await assert.rejects(provide(), (error: Error) => {
        // That class would skip the test.
        assert.ok(!(error instanceof ToolUnavailableError));
        return error.message.includes("required-tools.ts");
      });
    }
  });
});

describe("the demo", () => {
  const choose = (args: string[], prebuilt: string[], environment = {}) =>
    chooseDemoStore(args, environment, (name) => Promise.resolve(prebuilt.includes(name)));

  it("prefers a prebuilt store, and builds SeaweedFS only if there is none", async () => {
    assert.deepEqual(await choose([], ["weed", "minio"]), { args: ["--store", "seaweedfs"], tools: [] });
    assert.deepEqual(await choose(["--keep"], ["minio"]), { args: ["--store", "minio"], tools: [] });
    assert.deepEqual(await choose([], []), { args: ["--store", "seaweedfs"], tools: ["weed"] });
  });

  it("installs the store that the user selects", async () => {
    for (const args of [
      ["--store", "ceph"],
      ["--keep", "--store=ceph"],
    ]) {
      assert.deepEqual(await choose(args, ["minio"]), { args: [], tools: ["ceph"] });
    }
  });

  it("installs no server that the user supplies", async () => {
    const given = {
      PULUMI_COSI_TEST_KUBECONFIG: "kubeconfig",
      PULUMI_COSI_TEST_S3_ENDPOINT: "http://127.0.0.1:1",
    };
    assert.deepEqual(toolsOfDemo(given), ["pulumi", "pulumi-language-nodejs", "pulumi-resource-kubernetes"]);
    assert.deepEqual(await choose([], ["minio"], given), { args: [], tools: [] });
  });
});
