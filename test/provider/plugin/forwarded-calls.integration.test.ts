import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import {
  DriverCreateBucketRequest,
  DriverDeleteBucketRequest,
} from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { readRecord } from "../../../provider/util/values";
import { answers, alwaysOkDriver, paths } from "../../support/cosi-v1alpha1";
import type { FakeDriver } from "../../support/fake-driver";
import type { Properties } from "../../support/lifecycle";
import { failedResourceOf, FakeEngine, ProviderHost } from "../../support/provider-host";
import { PluginProcess } from "./support/plugin-process";

const urn = (type: string, name: string) => `urn:pulumi:test::shop::cosi:index:${type}::${name}`;
const __provider = `exports.handler = () => require("pulumi-cosi/provider/bucket/provider").provider;`;

/** The two processes of one run. */
async function startRun(TMPDIR: string) {
  const engine = await new FakeEngine().start();
  const [plugin, host] = await Promise.all([
    PluginProcess.start(engine, undefined, { TMPDIR }),
    ProviderHost.start(engine, { TMPDIR }),
  ]);
  await Promise.all([plugin.configure(), host.configure({})]);
  return {
    plugin,
    host,
    /** Declares the bucket of a component. */
    child: async (logicalName: string, inputs: Properties) => {
      const news = { ...inputs, logicalName, parent: urn("AppBucket", logicalName), __provider };
      return host.create((await host.check({}, news)).inputs);
    },
    stop: async () => {
      await Promise.all([plugin.kill(), host.kill()]);
      engine.kill();
    },
  };
}

describe("a run with the plugin and the host of dynamic providers", () => {
  let driver: FakeDriver;
  let folder: string;
  let first: Awaited<ReturnType<typeof startRun>>;
  let second: typeof first;
  let reference: unknown;

  before(async () => {
    driver = await alwaysOkDriver().start();
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "run-"));
    [first, second] = await Promise.all([startRun(folder), startRun(folder)]);
    const store = { endpoint: driver.endpoint, retryBudgetSeconds: 0.01, maxConcurrentCalls: 1 };
    reference = (await first.plugin.checkAndCreate(urn("Driver", "store"), store)).outputs["reference"];
  });
  after(async () => {
    await Promise.all([first.stop(), second.stop()]);
    driver.stop();
    fs.rmSync(folder, { recursive: true });
  });

  const bucket = (name: string) => ({ driver: reference, name, deletionPolicy: "Delete" });

  it("keeps a bucket with the policy Delete that moves to or from a component, and deletes one that is removed", async () => {
    const core = await first.plugin.checkAndCreate(urn("Bucket", "inward"), bucket("inward"));
    const children = [
      await first.child("outward", bucket("outward")),
      await first.child("gone", bucket("gone")),
    ];

    await second.child("inward", bucket("inward"));
    await second.plugin.checkAndCreate(urn("Bucket", "outward"), bucket("outward"));
    await second.plugin.delete(urn("Bucket", "inward"), core);
    for (const { id, outputs } of children) await second.host.delete(id, outputs);
    const deleted = driver.calls.filter((call) => call.path === paths.delete);
    assert.deepEqual(
      deleted.map(({ body }) => DriverDeleteBucketRequest.decode(body).bucketId),
      ["gone"],
    );
  });

  it("applies maxConcurrentCalls to both together", async () => {
    driver.on(paths.create, async (body) => {
      await setTimeout(200);
      return answers.created(DriverCreateBucketRequest.decode(body).name);
    });
    await Promise.all([
      second.child("one", bucket("one")),
      second.plugin.checkAndCreate(urn("Bucket", "two"), bucket("two")),
    ]);
    assert.equal(Math.max(...driver.calls.map(({ inFlight }) => inFlight)), 1);
  });

  it("passes on errors with their codes and partial state, and does not continue without the plugin", async () => {
    const { plugin, host, child } = second;
    driver.on(paths.create, () => ({ code: status.DEADLINE_EXCEEDED }));
    const error = await child("lost", bucket("lost")).catch((one: unknown) => one);
    assert.match(String(readRecord(error)["details"]), /^\[DriverCallFailed\] /);
    const { id = "", properties = {} } = failedResourceOf(error) ?? {};
    assert.deepEqual([id, properties["__provider"]], ["lost", __provider]);

    const before = fs.readdirSync(folder).length;
    await plugin.kill();
    assert.equal(fs.readdirSync(folder).length, before - 2, "the plugin removes its link and its socket");
    await assert.rejects(host.delete(id, properties), { details: /^\[PluginUnreachable\] / });
    assert.doesNotMatch(host.errors, /\.js:\d+/);
  });
});
