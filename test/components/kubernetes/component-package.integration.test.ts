import assert from "node:assert/strict";
import * as path from "node:path";
import { ConstructRequest } from "@pulumi/pulumi/proto/provider_pb";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";
import { FakeMonitor, stackUrn } from "../../provider/plugin/support/fake-monitor";
import { PluginProcess } from "../../provider/plugin/support/plugin-process";
import { RecordingEngine } from "../../provider/plugin/support/recording-engine";
import type { Properties } from "../../support/lifecycle";

function requestTo({ address }: FakeMonitor): ConstructRequest {
  const request = new ConstructRequest().setOrganization("acme").setProject("shop").setStack("test");
  return request.setDryrun(true).setParallel(16).setMonitorendpoint(address).setParent(stackUrn);
}

describe("two instances of a component package", () => {
  let engine: RecordingEngine;
  let monitor: FakeMonitor;
  let plugin: PluginProcess;

  before(async () => {
    engine = await new RecordingEngine().start();
    const program = path.join(__dirname, "../../support/programs/components/test-package.ts");
    plugin = await PluginProcess.start(engine, ["--require", typescriptLoader, program]);
  });
  // Each test is another run, with its own monitor. All stay open, so that none gets the port of an earlier one.
  const monitors: FakeMonitor[] = [];
  beforeEach(async () => {
    monitor = await new FakeMonitor().start();
    monitors.push(monitor);
  });
  after(async () => {
    await plugin.kill();
    engine.kill();
    for (const one of monitors) one.stop();
  });

  function construct(type: string, name: string) {
    return plugin.construct(requestTo(monitor).setType(`test:index:${type}`).setName(name), {});
  }

  /** @returns The names of the `CustomResourceDefinitions` resources, which must have no parent. */
  async function constructTwo(type: string): Promise<string[]> {
    await Promise.all(["photos", "films"].map((name) => construct(type, name)));
    const urns = monitor.registered.map(({ urn }) => urn);
    assert.deepEqual(urns, [...new Set(urns)]);
    const shared = monitor.registered.filter(({ urn }) => urn.includes(":CustomResourceDefinitions::"));
    assert.deepEqual(new Set(shared.map(({ request }) => request.getParent())), new Set([""]));
    return shared.map(({ request }) => request.getName()).sort();
  }

  it("share the default cluster's installation of each model and mode", async () => {
    assert.deepEqual(await constructTwo("EveryModel"), [
      "cosi20200227",
      "cosi20200708",
      "deployment",
      "objectbucket",
      "objectbucket-controller",
      "objectstorage",
      "objectstorage-controller",
    ]);
  });

  it("keep the installations that they name", async () => {
    assert.deepEqual(await constructTwo("Named"), ["films", "photos"]);
  });

  it("share the copy of a provider", async () => {
    await constructTwo("OwnProvider");
    const { urn } = monitor.of("kubernetes", "mine-upsert");
    const objects = monitor.registered.filter(({ request }) => request.getType().startsWith("kubernetes:"));
    assert.deepEqual(
      objects.map(({ request }) => request.getProvider().startsWith(`${urn}::`)),
      [true, true],
    );
  });

  for (const [first, second, name, title] of [
    ["Elsewhere", "Elsewhere", "objectstorage-controller", "select their clusters"],
    ["Unnamed", "Unnamed", "objectstorage", "call install"],
    ["Unnamed", "EveryModel", "objectstorage", "disagree on calling install"],
  ] as const) {
    it(`need resourceName if they ${title}`, async () => {
      await construct(first, "photos");
      const details = new RegExp(
        `^\\[InvalidArgument\\] .*objectstorage.install .*resourceName.* keep "${name}"`,
      );
      await assert.rejects(construct(second, "films"), { details });
    });
  }
});

describe("the plugin under pulumi:disable-default-providers", () => {
  it("passes the program's provider to an Installation and to a component's children", async () => {
    const [engine, monitor] = await Promise.all([new RecordingEngine().start(), new FakeMonitor().start()]);
    const plugin = await PluginProcess.start(engine);
    const dynamic = "urn:pulumi:test::shop::pulumi:providers:pulumi-nodejs::dynamic::1";
    const construct = (type: string, inputs: Properties) => {
      const request = requestTo(monitor).setType(`cosi:objectstorage:${type}`).setName("gold");
      request.getConfigMap().set("pulumi:disable-default-providers", '["*"]');
      request.getProvidersMap().set("pulumi-nodejs", dynamic);
      return plugin.construct(request, inputs);
    };
    try {
      const { urn } = await construct("Installation", { context: "prod", mode: "controller" });
      await construct("BucketClass", { installation: urn, driverName: "s3.example.com" });
    } finally {
      await plugin.kill();
      engine.kill();
      monitor.stop();
    }
    for (const type of ["CustomResourceDefinitions", "NameGuard", "DeletionGuard"])
      assert.equal(monitor.of(type, "gold").request.getProvider(), dynamic, type);
  });
});
