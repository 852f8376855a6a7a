import assert from "node:assert/strict";
import * as grpc from "@grpc/grpc-js";
import { isSecretOutput } from "../../../provider/util/values";
import { contractsUnderTest } from "../../support/contracts-under-test";
import { alwaysOkController, paths as paths202007, provisioner } from "../../support/cosi-2020-07";
import { answers, driverName, alwaysOkDriver, paths, secretKey } from "../../support/cosi-v1alpha1";
import { assertCode } from "../../support/errors";
import type { FakeDriver } from "../../support/fake-driver";
import type { Properties } from "../../support/lifecycle";
import { message } from "../../support/protobuf";
import { failedResourceOf } from "../../support/provider-host";
import { PluginProcess, type PluginResource } from "./support/plugin-process";
import { RecordingEngine } from "./support/recording-engine";
import { secret, unknown } from "./support/wire-values";

const urn = (type: string, name: string, parents = ""): string =>
  `urn:pulumi:dev::shop::${parents}cosi:index:${type}::${name}`;
const store = urn("Driver", "store");
const photos = urn("Bucket", "photos");
const readers = urn("BucketAccess", "photos-rw");

interface SchemaResource {
  readonly properties: Readonly<Record<string, { readonly secret?: boolean }>>;
}

/** Driver inputs that make calls fail quickly. */
const waits = {
  connectTimeoutSeconds: 5,
  callTimeoutSeconds: 5,
  retryBudgetSeconds: 1,
  firstRetryDelayMilliseconds: 10,
};

describe("the plugin's provider protocol", () => {
  let engine: RecordingEngine;
  let plugin: PluginProcess;
  let driver: FakeDriver;

  before(async () => {
    engine = await new RecordingEngine().start();
    plugin = await PluginProcess.start(engine);
  });
  after(async () => {
    await plugin.kill();
    engine.kill();
  });

  // Use a separate socket per test, so that runs do not share resources.
  beforeEach(async () => {
    driver = await alwaysOkDriver().start();
  });
  afterEach(() => {
    driver.stop();
  });

  const makeDriver = (inputs: Properties = {}): Promise<PluginResource> =>
    plugin.checkAndCreate(store, { endpoint: driver.endpoint, ...waits, ...inputs });

  const makeBucket = async (inputs: Properties = {}): Promise<PluginResource> => {
    const { outputs } = await makeDriver();
    return plugin.checkAndCreate(photos, {
      driver: outputs["reference"],
      deletionPolicy: "Delete",
      ...inputs,
    });
  };

  const makeAccess = async (inputs: Properties = {}): Promise<PluginResource> => {
    const { outputs } = await makeBucket();
    return plugin.checkAndCreate(readers, { bucket: outputs["reference"], ...inputs });
  };

  it("rejects an expiry that loses its declared filter, unless ignoreChanges takes it from a refresh", async () => {
    const rule = { id: "tmp", expirationDays: 1 };
    const settings = { lifecycleRules: [rule] };
    const bucket = await makeBucket();
    const __declaredRules = secret(JSON.stringify([{ ...rule, prefix: "tmp/" }]));
    const refreshed = { ...bucket, outputs: { ...bucket.outputs, settings, __declaredRules } };
    const news = { ...bucket.inputs, settings };
    await assert.rejects(plugin.diff(photos, refreshed, news), /DataProtected/);
    assert.deepEqual((await plugin.diff(photos, refreshed, news, ["settings.lifecycleRules"])).replaces, []);
  });

  it("warns in a preview that customTimeouts has no effect", async () => {
    const { inputs } = await plugin.check(store, { endpoint: driver.endpoint });
    await plugin.previewCreate(store, inputs);
    assert.doesNotMatch(JSON.stringify(engine.logs), /OptionIgnored/);
    await plugin.previewCreate(store, inputs, 60);
    assert.match(JSON.stringify(engine.logs.splice(0)), /\[OptionIgnored\] the option customTimeouts/);
  });

  it("advertises support for secrets, previews, output values and resource references", async () => {
    const hands = await plugin.handshake(engine);
    assert.deepEqual(
      [hands.getAcceptSecrets(), hands.getAcceptResources(), hands.getAcceptOutputs()],
      [true, true, true],
    );
    const configured = await plugin.configure();
    assert.deepEqual(
      [configured.getAcceptsecrets(), configured.getSupportspreview(), configured.getAcceptresources()],
      [true, true, true],
    );
  });

  /** Starts a plugin for a stack whose `cosi:leaveData` has this move. */
  const startLeaving = (old: PluginResource, successor: string): Promise<PluginProcess> => {
    const leaveData = JSON.stringify({ [String(old.outputs["bucketId"])]: successor });
    return PluginProcess.start(engine, undefined, { PULUMI_CONFIG: JSON.stringify({ leaveData }) });
  };

  it("keeps the old bucket when one update sets Retain and replaces it", async () => {
    const olds = await makeBucket({ protectData: false, parameters: { tier: "1" } });
    // The update runs in a new process, which does not know the bucket from its create.
    const next = await startLeaving(olds, "photos");
    try {
      const { outputs } = await makeDriver();
      const news = { driver: outputs["reference"], deletionPolicy: "Retain", parameters: { tier: "2" } };
      const { inputs } = await next.check(photos, news, olds.inputs);
      assert.deepEqual((await next.diff(photos, olds, inputs)).replaces, ["parameters"]);
      await next.check(photos, news);
      await next.delete(photos, olds);
      assert.deepEqual(driver.bodies("DriverDeleteBucket"), []);
      assert.match(
        engine.logs
          .splice(0)
          .map((line) => line.message)
          .join(),
        /"Retain" wins/,
      );
    } finally {
      await next.kill();
    }
  });

  it("returns the package version and a matching schema", async () => {
    const { version, name } = await plugin.schema();
    assert.equal((await plugin.info()).getVersion(), version);
    assert.equal(name, "cosi");
    await assert.rejects(plugin.schema(7), /schema .*version 7/);
  });

  it("accepts any provider configuration without replacement", async () => {
    assert.deepEqual(await plugin.checkConfig({ version: "0.1.0" }), { version: "0.1.0" });
    assert.equal(await plugin.diffConfig({}, { version: "0.2.0" }), 1);
  });

  it("aborts no call on cancel, and reports unsupported methods as unimplemented", async () => {
    await plugin.cancel();
    for (const method of ["invoke", "call", "parameterize"] as const) {
      assert.equal(await plugin.codeOf(method), grpc.status.UNIMPLEMENTED, method);
    }
    assert.equal(await plugin.mappings(), "");
  });

  it("names an unknown type and lists the supported ones", async () => {
    await assert.rejects(
      plugin.check(urn("Buckets", "photos"), {}),
      /\[InvalidArgument\] .*"cosi:index:Buckets".* cosi:index:Bucket,/,
    );
  });

  it("manages the lifecycle of a driver, a bucket and an access through the contract's RPCs", async () => {
    const bucket = await makeBucket();
    const access = await plugin.checkAndCreate(readers, { bucket: bucket.outputs["reference"] });
    assert.equal(access.outputs["bucketName"], bucket.id);
    assert.equal(access.outputs["endpoint"], "http://127.0.0.1:9");
    // Destroy needs a new run. A run never deletes what it created, so that renamed resources keep their buckets.
    const destroy = await PluginProcess.start(engine);
    try {
      await destroy.delete(readers, access);
      await destroy.delete(photos, bucket);
    } finally {
      await destroy.kill();
    }
    assert.deepEqual(driver.paths(), [
      "DriverGetInfo",
      "DriverCreateBucket",
      "DriverGrantBucketAccess",
      "DriverGetInfo",
      "DriverRevokeBucketAccess",
      "DriverDeleteBucket",
    ]);
  });

  it("marks credentials and secret inputs as secret", async () => {
    const { outputs, inputs } = await makeAccess({ parameters: { note: secret("a secret word") } });
    for (const key of ["credentials", "accessSecretKey", "granted", "accessKeyId"]) {
      assert.equal((outputs[key] as Properties)["value"] === undefined, false, `${key} is marked`);
    }
    assert.deepEqual(inputs["parameters"], { note: secret("a secret word") });
    assert.deepEqual(outputs["parameters"], { note: secret("a secret word") });
    assert.equal(JSON.stringify(outputs).split(secretKey).length > 1, true);
  });

  it("keeps a driver's environment and private key secret, including in its reference and dependents", async () => {
    const { inputs } = await plugin.check(store, {
      command: ["cosi-driver-s3"],
      environment: { KEY: "hush" },
    });
    assert.deepEqual(inputs["environment"], secret({ KEY: "hush" }));
    const tls = { key: "PEM" };
    const checked = await plugin.check(store, { endpoint: "dns:///cosi.example.com:1", tls });
    assert.deepEqual((checked.inputs["tls"] as Properties)["key"], secret("PEM"));
    const { outputs } = await plugin.previewCreate(store, inputs);
    const { value } = outputs["reference"] as { readonly value: Properties };
    assert.deepEqual(outputs["reference"], secret(value));
    assert.deepEqual(value["environment"], { KEY: "hush" });
    const reference = secret({ ...value, driverName, seed: "00" });
    const bucket = await plugin.check(photos, { driver: reference });
    assert.deepEqual(bucket.failures, []);
    const driver = bucket.inputs["driver"] as Properties;
    assert.deepEqual([driver["environment"], driver["seed"]], [secret({ KEY: "hush" }), "00"]);
  });

  /** Makes the driver omit the store's location from grants. */
  const tellNoPlace = (): void => {
    const keys = { accessKeyID: "AKEXAMPLE", accessSecretKey: secretKey };
    driver.on(paths.grant, () => answers.granted("account-id", keys));
  };

  it("marks outputs of a secret input as secret, even if the provider renames the input", async () => {
    tellNoPlace();
    const places = [secret("http://user:pw@one"), secret("http://user:pw@two")];
    const access = await makeAccess({ endpoint: places[0], region: secret("eu-9") });
    assert.deepEqual([access.outputs["endpoint"], access.outputs["region"]], [places[0], secret("eu-1")]);
    assert.deepEqual((await plugin.read(readers, access)).outputs, access.outputs);
    const news = { bucket: access.inputs["bucket"], endpoint: places[1], region: "eu-9" };
    const { inputs } = await plugin.check(readers, news, access.inputs);
    const { outputs } = await plugin.update(readers, access, inputs);
    assert.deepEqual([outputs["endpoint"], outputs["region"]], [places[1], "eu-1"]);
  });

  it("marks a URL as secret only if it contains a signature [GRPC-084]", async () => {
    const signed = "https://store.example.com/c?sv=2024&sig=hunter2hunter2";
    const keys = { accessKeyID: "AKEXAMPLE", accessSecretKey: secretKey, endpoint: signed };
    driver.on(paths.grant, () => answers.granted("account-id", keys));
    const access = await makeAccess();
    assert.deepEqual(access.outputs["endpoint"], secret(signed));
    const { outputs } = await plugin.read(readers, access);
    assert.deepEqual(outputs["endpoint"], secret(signed));
    driver.on(paths.grant, () => answers.granted("other-id", { ...keys, endpoint: "https://s3" }));
    const other = await plugin.checkAndCreate(urn("BucketAccess", "other"), {
      bucket: access.inputs["bucket"],
    });
    assert.equal(other.outputs["endpoint"], "https://s3");
  });

  it("marks a bucket info URL with a password as secret, including in the reference [GRPC-084]", async () => {
    const endpoint = "https://app:hunter2hunter2@store.example.com";
    const driver202007 = await alwaysOkController()
      .on(paths202007.create, () =>
        message([1, message([1, "photos"], [2, message([4, message([1, { endpoint }])])], [3, provisioner])]),
      )
      .start();
    try {
      const created = await plugin.checkAndCreate(urn("Driver", "july"), {
        endpoint: driver202007.endpoint,
        ...waits,
        contract: "cosi-2020-07",
        driverName: provisioner,
      });
      const bucket = await plugin.checkAndCreate(urn("Bucket", "july-photos"), {
        driver: created.outputs["reference"],
        name: "photos",
      });
      const { reference } = bucket.outputs;
      assert.ok(isSecretOutput(reference) && JSON.stringify(reference).includes(endpoint));
      const access = await plugin.checkAndCreate(urn("BucketAccess", "july-rw"), { bucket: reference });
      const { bucketInfo } = access.inputs["bucket"] as Properties;
      assert.ok(isSecretOutput(bucketInfo));
      assert.deepEqual(bucketInfo, bucket.outputs["bucketInfo"]);
      const marked = (value: unknown): string =>
        JSON.stringify(value, (_key, part: unknown) => (isSecretOutput(part) ? "[secret]" : part));
      for (const state of [access.inputs, access.outputs, bucket.outputs]) {
        assert.ok(!marked(state).includes("hunter2"), marked(state));
      }
    } finally {
      driver202007.stop();
    }
  });

  it("updates the derived outputs when an input becomes secret", async () => {
    tellNoPlace();
    const access = await makeAccess({ endpoint: "http://one" });
    const news = { bucket: access.inputs["bucket"], endpoint: secret("http://one") };
    const { inputs } = await plugin.check(readers, news, access.inputs);
    const found = await plugin.diff(readers, access, inputs);
    assert.deepEqual([found.changes, found.replaces], [true, []]);
    const updated = await plugin.update(readers, access, inputs);
    assert.deepEqual(updated.outputs["endpoint"], secret("http://one"));
    assert.equal((await plugin.diff(readers, updated, inputs)).changes, false);
  });

  it("reports no diff and makes no call for an unchanged resource", async () => {
    const access = await makeAccess();
    const calls = driver.paths().length;
    const { inputs } = await plugin.check(readers, { bucket: access.inputs["bucket"] }, access.inputs);
    const found = await plugin.diff(readers, access, inputs);
    assert.deepEqual([found.changes, found.replaces, found.detailed], [false, [], {}]);
    assert.equal(driver.paths().length, calls);
  });

  it("previews a create with only the inputs known", async () => {
    const { inputs } = await plugin.check(store, { endpoint: driver.endpoint });
    const { id, outputs } = await plugin.previewCreate(store, inputs);
    assert.equal(id, "");
    assert.equal(outputs["endpoint"], driver.endpoint);
    assert.deepEqual([outputs["driverName"], outputs["seed"]], [unknown, unknown]);
    assert.deepEqual(driver.paths(), []);
  });

  it("accepts an unknown reference in the first preview", async () => {
    const bucket = await plugin.check(photos, { driver: unknown, parameters: { long: "x".repeat(5000) } });
    assert.deepEqual(bucket.failures, []);
    assert.equal(bucket.inputs["driver"], unknown);
    const { outputs } = await plugin.previewCreate(photos, bucket.inputs);
    assert.equal((outputs["reference"] as Properties)["bucketId"], unknown);
    const access = await plugin.check(readers, { bucket: unknown });
    assert.deepEqual([access.failures, access.inputs["bucket"]], [[], unknown]);
    const database = await plugin.check(urn("Deployment", "orders"), { driver: unknown, name: "my_orders" });
    assert.deepEqual(database.failures, []);
  });

  it("keeps stable outputs known in an update preview, so that dependents show no change", async () => {
    const bucket = await makeBucket();
    const { inputs } = await plugin.check(
      photos,
      { driver: bucket.inputs["driver"], deletionPolicy: "Retain" },
      bucket.inputs,
    );
    const found = await plugin.diff(photos, bucket, inputs);
    assert.deepEqual([found.changes, found.replaces], [true, []]);
    assert.equal(found.detailed["deletionPolicy"], "UPDATE");
    const calls = driver.paths().length;
    const { outputs } = await plugin.update(photos, bucket, inputs, true);
    assert.deepEqual(outputs["reference"], bucket.outputs["reference"]);
    assert.equal(outputs["deletionPolicy"], "Retain");
    assert.equal(driver.paths().length, calls);
    assert.equal(
      (await plugin.update(photos, bucket, inputs)).outputs["bucketId"],
      bucket.outputs["bucketId"],
    );
  });

  it("reports a replacement with the program's input names, and creates first", async () => {
    const access = await makeAccess();
    const bucket = { ...(access.inputs["bucket"] as Properties), name: "other", bucketId: "other" };
    const { inputs } = await plugin.check(
      readers,
      { bucket, endpoint: "http://x", parameters: { a: "b" } },
      access.inputs,
    );
    const found = await plugin.diff(readers, access, inputs);
    assert.deepEqual(found.replaces, ["bucket", "parameters"]);
    assert.equal(found.deleteBeforeReplace, false);
    assert.deepEqual(found.detailed, {
      "bucket.name": "UPDATE_REPLACE",
      "bucket.bucketId": "UPDATE_REPLACE",
      parameters: "ADD_REPLACE",
      endpoint: "ADD",
    });
    assert.deepEqual(found.stables, ["name", "accountId"]);
  });

  it("replaces an access with its bucket when the engine diffs it before deleting the bucket", async () => {
    const access = await makeAccess();
    const found = await plugin.diff(readers, access, { ...access.inputs, bucket: unknown });
    assert.deepEqual(found.replaces, ["bucket"]);
  });

  it("creates the new account first in a rotation", async () => {
    // The plugin remembers the accesses of earlier tests, and would take this one for their successor.
    const rotating = urn("BucketAccess", "photos-rotating");
    const bucket = (await makeBucket()).outputs["reference"];
    const access = await plugin.checkAndCreate(rotating, { bucket, rotation: { trigger: "one" } });
    const { inputs } = await plugin.check(
      rotating,
      { bucket: access.inputs["bucket"], rotation: { trigger: "two" } },
      access.inputs,
    );
    const found = await plugin.diff(rotating, access, inputs);
    assert.deepEqual([found.replaces, found.deleteBeforeReplace], [["rotation"], false]);
  });

  it("protects a bucket with data from a destructive replacement", async () => {
    const bucket = await makeBucket();
    const { inputs } = await plugin.check(
      photos,
      { driver: bucket.inputs["driver"], deletionPolicy: "Delete", parameters: { class: "cold" } },
      bucket.inputs,
    );
    await assert.rejects(plugin.diff(photos, bucket, inputs), /\[DataProtected\]/);
  });

  it("returns the stored state and inputs on refresh without a call", async () => {
    const access = await makeAccess({ region: "eu-9" });
    const calls = driver.paths().length;
    const seen = await plugin.read(readers, access);
    assert.deepEqual(seen.inputs, access.inputs);
    assert.deepEqual({ ...seen.outputs }, { ...access.outputs });
    assert.equal(driver.paths().length, calls);
  });

  it("drops the old entry of a recreated resource without a call, and reports what remains and what to do", async () => {
    const { outputs } = await makeBucket();
    const twice = urn("BucketAccess", "photos-twice");
    const access = await plugin.checkAndCreate(twice, { bucket: outputs["reference"] });
    const again = await plugin.checkAndCreate(twice, { bucket: outputs["reference"] });
    assert.equal(again.id, access.id);
    engine.logs.length = 0;
    const calls = driver.paths().length;
    await plugin.delete(twice, access);
    assert.equal(driver.paths().length, calls);
    const warnings = engine.logs.filter(({ message }) => message.includes("nothing was replaced"));
    assert.equal(warnings.length, 1);
    assert.deepEqual([warnings[0]?.severity, warnings[0]?.urn], ["WARNING", twice]);
    assert.match(warnings[0]?.message ?? "", /old account is unchanged.*deleteBeforeReplace/);
  });

  it("does not warn if the old entry is deleted first or the bucket is retained anyway", async () => {
    const access = await makeAccess();
    const kept = urn("Bucket", "kept");
    const { outputs } = await makeDriver();
    const bucket = await plugin.checkAndCreate(kept, { driver: outputs["reference"] });
    await plugin.checkAndCreate(kept, { driver: outputs["reference"] });
    engine.logs.length = 0;
    await plugin.delete(kept, bucket);
    await plugin.delete(urn("BucketAccess", "photos-other"), access);
    assert.deepEqual(
      engine.logs.filter(({ message }) => message.includes("nothing was replaced")),
      [],
    );
  });

  it("creates first, and reports no gap, when a bucket and its access move to another Driver", async () => {
    const bucket = await makeBucket({ name: "photos", deletionPolicy: "Retain" });
    const other = await alwaysOkDriver().start();
    const next = await startLeaving(bucket, "photos");
    async function move(resource: string, olds: PluginResource, news: Properties): Promise<PluginResource> {
      const { inputs } = await next.check(resource, news, olds.inputs);
      const { replaces, deleteBeforeReplace } = await next.diff(resource, olds, inputs);
      assert.deepEqual([replaces.length, deleteBeforeReplace], [1, false]);
      return next.checkAndCreate(resource, news);
    }
    try {
      const access = await plugin.checkAndCreate(readers, { bucket: bucket.outputs["reference"] });
      const { outputs } = await makeDriver({ endpoint: other.endpoint });
      engine.logs.length = 0;
      const copy = await move(photos, bucket, { driver: outputs["reference"], name: "photos" });
      await move(readers, access, { bucket: copy.outputs["reference"] });
      await next.delete(photos, { ...bucket, outputs: { ...bucket.outputs, deletionPolicy: "Delete" } });
      assert.doesNotMatch(JSON.stringify(engine.logs), /AccessInterrupted|nothing was replaced/);
    } finally {
      other.stop();
      await next.kill();
    }
  });

  it("logs the stack of an unexpected error", async () => {
    await assert.rejects(plugin.read("broken", { id: "a", inputs: {}, outputs: {} }), /not a resource URN/);
    assert.match(JSON.stringify(engine.logs), /at parseUrn/);
  });

  it("rejects reading an unmanaged bucket and explains how to adopt it", async () => {
    await assert.rejects(
      plugin.read(photos, { id: "company-archive", inputs: {}, outputs: {} }),
      /\[UnsupportedOption\] .*company-archive .* existingBucketId/,
    );
  });

  it("reports an invalid input without printing its value or making the engine print it", async () => {
    const { outputs } = await makeDriver();
    const policy = await plugin.check(photos, { driver: outputs["reference"], deletionPolicy: "Keep" });
    assert.match(policy.failures.join(), /^\[InvalidArgument\] deletionPolicy is "Keep"/);
    const missing = (await plugin.check(photos, {})).failures;
    assert.equal(missing.length, 1);
    assertCode(missing[0], "InvalidArgument", "driver is required", "reference output", "cosi:Driver");
    const { failures } = await plugin.check(readers, { bucket: "photos", driver: "store" });
    assert.equal(failures.length, 2);
    assertCode(failures[0], "InvalidArgument", "] bucket ", "not a reference", "cosi:Bucket");
    assertCode(failures[1], "InvalidArgument", "] driver ", "not a reference", "cosi:Driver");
    assert.doesNotMatch(failures.join(), /photos|store/);
  });

  it("stores a create with an unknown outcome, preserving secrets, and completes it in the next update", async () => {
    const lost = await alwaysOkDriver()
      .on(paths.create, (_body, earlier) =>
        earlier < 3 ? { code: grpc.status.UNAVAILABLE, message: "gone" } : answers.created("photos-id"),
      )
      .start();
    try {
      const { outputs } = await plugin.checkAndCreate(store, {
        endpoint: lost.endpoint,
        ...waits,
        retryBudgetSeconds: 0.001,
      });
      const inputs = { driver: outputs["reference"], parameters: { word: secret("hidden word") } };
      let failed: ReturnType<typeof failedResourceOf>;
      try {
        await plugin.checkAndCreate(photos, inputs);
      } catch (error) {
        failed = failedResourceOf(error);
      }
      assert.ok(failed);
      assert.equal(failed.properties["bucketId"], null);
      assert.deepEqual(failed.properties["parameters"], { word: secret("hidden word") });
      assert.match(failed.reasons.join(), /DriverCreateBucket/);
      const { inputs: checked } = await plugin.check(photos, inputs);
      const olds = { id: failed.id, inputs: checked, outputs: failed.properties };
      const again = await plugin.check(photos, inputs, checked);
      assert.equal((await plugin.diff(photos, olds, again.inputs)).changes, true);
      while (lost.bodies("DriverCreateBucket").length < 3) {
        await assert.rejects(plugin.update(photos, olds, again.inputs));
      }
      const repaired = await plugin.update(photos, olds, again.inputs);
      assert.equal(repaired.outputs["bucketId"], "photos-id");
    } finally {
      lost.stop();
    }
  });

  it("adopts a dynamic resource's state through an alias with one update and no replacement", async () => {
    const bucket = await makeBucket();
    const __provider = "exports.handler = () => 0;";
    const dynamic = {
      id: bucket.id,
      inputs: { ...bucket.inputs, __provider },
      outputs: { ...bucket.outputs, __provider },
    };
    Reflect.deleteProperty(dynamic.outputs, "reference");
    const news = { driver: bucket.inputs["driver"], deletionPolicy: "Delete" };
    const { inputs } = await plugin.check(photos, news, dynamic.inputs);
    const found = await plugin.diff(photos, dynamic, inputs);
    assert.deepEqual([found.changes, found.replaces], [true, []]);
    const calls = driver.paths().length;
    const taken = await plugin.update(photos, dynamic, inputs);
    assert.equal(driver.paths().length, calls, "the bucket is not touched");
    assert.deepEqual(taken.outputs["reference"], bucket.outputs["reference"]);
    assert.equal((await plugin.diff(photos, taken, inputs)).changes, false);
  });

  it("declares every public output in the schema and marks the secret ones", async () => {
    const { resources } = (await plugin.schema()) as { resources: Record<string, SchemaResource> };
    const created = {
      Driver: await makeDriver(),
      Bucket: await makeBucket(),
      BucketAccess: await makeAccess(),
    };
    for (const [type, { outputs }] of Object.entries(created)) {
      const described = resources[`cosi:index:${type}`]?.properties ?? {};
      for (const [name, property] of Object.entries(described)) {
        assert.ok(name in outputs, `${type}.${name} is an output`);
        const isMarked = JSON.stringify(outputs[name]).startsWith(JSON.stringify(secret("")).slice(0, 30));
        if (isMarked) assert.equal(property.secret, true, `${type}.${name} is secret`);
      }
    }
  });

  it("manages the lifecycle of a deployment and its access", async () => {
    const { deployment: contract } = contractsUnderTest;
    const postgres = await contract.alwaysOkDriver().start();
    const destroy = await PluginProcess.start(engine);
    try {
      const orders = urn("Deployment", "orders");
      const writer = urn("DeploymentAccess", "orders-rw");
      const { outputs } = await plugin.checkAndCreate(urn("Driver", "postgres"), {
        endpoint: postgres.endpoint,
        contract: "deployment.v1alpha1",
        ...waits,
      });
      const deployment = await plugin.checkAndCreate(orders, {
        driver: outputs["reference"],
        deletionPolicy: "Delete",
      });
      const access = await plugin.checkAndCreate(writer, { deployment: deployment.outputs["reference"] });
      assert.equal(access.outputs["deploymentName"], deployment.id);
      assert.ok(JSON.stringify(access.outputs["credentials"]).includes(secretKey));
      const again = await plugin.check(
        writer,
        { deployment: deployment.outputs["reference"] },
        access.inputs,
      );
      assert.equal((await plugin.diff(writer, access, again.inputs)).changes, false);
      const gone = await plugin.diff(writer, access, { ...access.inputs, deployment: unknown });
      assert.deepEqual(gone.replaces, ["deployment"]);
      await destroy.delete(writer, access);
      await destroy.delete(orders, deployment);
      // The fake driver records them under their cosi.v1alpha1 names.
      assert.deepEqual(postgres.paths().slice(-2), ["DriverRevokeBucketAccess", "DriverDeleteBucket"]);
      const wrong = await plugin.check(photos, { driver: outputs["reference"] });
      assertCode(wrong.failures.join(), "InvalidArgument", "cosi.Deployment");
    } finally {
      await destroy.kill();
      postgres.stop();
    }
  });

  it("generates distinct names for same-named resources with different parents", async () => {
    const { outputs } = await makeDriver();
    const inputs = { driver: outputs["reference"] };
    const [plain, inside] = [photos, urn("Bucket", "photos", "my:index:App$")];
    const names = [await plugin.check(plain, inputs), await plugin.check(inside, inputs)];
    assert.notEqual(names[0]?.inputs["name"], names[1]?.inputs["name"]);
    assert.equal(names[1]?.inputs["parent"], "my:index:App");
  });

  it("stores only the name and ID of an additional bucket, and validates its reference", async () => {
    const bucket = (await makeBucket()).outputs["reference"] as Properties;
    const driver = { ...(bucket["driver"] as Properties), environment: { TOKEN: "hidden" } };
    const logs = { name: "logs", bucketId: "logs-id" };
    const check = (other: unknown) =>
      plugin.check(readers, { bucket, additionalBuckets: [{ bucket: other, accessMode: "ro" }] });
    const { inputs, failures } = await check(
      secret({ ...logs, driver, secretParts: [["driver", "environment"]] }),
    );
    assert.deepEqual([inputs["additionalBuckets"], failures], [[{ bucket: logs, accessMode: "ro" }], []]);
    const { outputs } = await plugin.previewCreate(readers, inputs);
    assert.deepEqual(outputs["additionalBuckets"], [
      { bucketName: "logs", bucketId: "logs-id", accessMode: "ro" },
    ]);
    assert.deepEqual((await check(unknown)).failures, []);
    assertCode((await check("logs")).failures.join(), "InvalidArgument", "reference");
    assertCode(
      (await check({ ...logs, driver: { seed: "other" } })).failures.join(),
      "InvalidArgument",
      "additionalBuckets",
      "another Driver",
    );
  });

  it("generates secretData in place", async () => {
    const bucket = (await makeBucket()).outputs["reference"];
    const before = await plugin.checkAndCreate(readers, { bucket });
    const { inputs } = await plugin.check(
      readers,
      { bucket, secretKeys: { KEY: "secretAccessKey" } },
      before.inputs,
    );
    assert.deepEqual((await plugin.diff(readers, before, inputs)).replaces, []);
    assert.deepEqual(
      (await plugin.update(readers, before, inputs, true)).outputs["secretData"],
      secret(unknown),
    );
    assert.deepEqual(
      (await plugin.update(readers, before, inputs)).outputs["secretData"],
      secret({ KEY: secretKey }),
    );
  });
});

describe("the plugin's process", () => {
  it("logs warnings and call traces to the engine under their resource before responding", async () => {
    const engine = await new RecordingEngine().start();
    const driver = await alwaysOkDriver().start();
    const plugin = await PluginProcess.start(engine, undefined, { PULUMI_COSI_TRACE: "1" });
    try {
      const { outputs } = await plugin.checkAndCreate(store, { endpoint: driver.endpoint, ...waits });
      const [call] = engine.logs;
      assert.deepEqual([engine.logs.length, call?.severity, call?.urn], [1, "INFO", store]);
      assert.match(call?.message ?? "", /^rpc \/cosi.v1alpha1.Identity\/DriverGetInfo OK /);
      const bucket = await plugin.checkAndCreate(photos, { driver: outputs["reference"] });
      engine.logs.length = 0;
      await plugin.check(readers, { bucket: bucket.outputs["reference"], authenticationType: "KEY" });
      assert.deepEqual(engine.logs, [
        {
          severity: "WARNING",
          urn: readers,
          message: 'access photos-rw: authenticationType "KEY" is interpreted as "Key"',
        },
      ]);
      assert.equal(plugin.output, "", "what a plugin prints nobody sees");
    } finally {
      await plugin.kill();
      driver.stop();
      engine.kill();
    }
  });

  it("exits when the engine exits", async () => {
    const engine = await new RecordingEngine().start();
    const plugin = await PluginProcess.start(engine);
    try {
      await plugin.check(store, { endpoint: "unix:///run/cosi/cosi.sock" });
      engine.kill();
      for (let waited = 0; plugin.isRunning && waited < 10_000; waited += 50) {
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
      assert.equal(plugin.isRunning, false);
    } finally {
      await plugin.kill();
    }
  });
});
