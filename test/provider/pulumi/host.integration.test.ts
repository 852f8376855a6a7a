import assert from "node:assert/strict";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { answers, driverName, alwaysOkDriver, paths, secretKey } from "../../support/cosi-v1alpha1";
import { assertCode } from "../../support/errors";
import type { FakeDriver } from "../../support/fake-driver";
import { wire, type Properties } from "../../support/lifecycle";
import { failedResourceOf, FakeEngine, ProviderHost } from "../../support/provider-host";
import { driverReference, quickSettings } from "../../support/settings";
import { eventually, StubDriver } from "../../support/stub-driver";

/** The serialized provider in the state. See the resource class tests. */
const providerText = (file: string): string =>
  `exports.handler = () => require("pulumi-cosi/provider/${file}").provider;`;
const driverProvider = providerText("driver-resource/provider");
const bucketProvider = providerText("bucket/provider");
const accessProvider = providerText("bucket-access/provider");

/** For a user without credentials. */
function kubeconfigOf(server: http.Server): string {
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "c", cluster: { server: url, "insecure-skip-tls-verify": true } }],
    users: [{ name: "u", user: {} }],
    contexts: [{ name: "x", context: { cluster: "c", user: "u" } }],
    "current-context": "x",
  });
}

describe("Pulumi's host of dynamic providers", () => {
  let engine: FakeEngine;
  let host: ProviderHost;
  let driver: FakeDriver;

  beforeEach(async () => {
    engine = await new FakeEngine().start();
    driver = await alwaysOkDriver().start();
  });

  afterEach(async () => {
    await host.kill();
    engine.kill();
    driver.stop();
  });

  const bucketInputs = (changes: Properties = {}): Properties => ({
    driver: driverReference(driver.endpoint),
    logicalName: "photos",
    __provider: bucketProvider,
    ...changes,
  });
  const accessInputs = (changes: Properties = {}): Properties => ({
    driver: driverReference(driver.endpoint),
    logicalName: "photos-rw",
    bucketName: "b1",
    bucketId: "b1",
    __provider: accessProvider,
    ...changes,
  });

  /** The engine starts a host per run. */
  const startRun = async (config = {}, variables = {}, flags: string[] = []): Promise<void> => {
    host = await ProviderHost.start(engine, variables, flags);
    await host.configure(config);
  };
  const nextRun = async (): Promise<void> => {
    await host.kill();
    await startRun();
  };

  it("runs the full lifecycle of a driver, bucket and access", async () => {
    await startRun({ "app:color": "blue" });
    const settings = { ...quickSettings(driver.endpoint), logicalName: "store", __provider: driverProvider };
    const store = await host.create((await host.check({}, settings)).inputs);
    assert.equal(store.id, "store");
    assert.equal(store.outputs["__provider"], driverProvider);
    const { driverName: name, seed } = store.outputs;
    const reference = { ...quickSettings(driver.endpoint), driverName: name, seed };

    const news = bucketInputs({ driver: reference, deletionPolicy: "Delete" });
    const bucket = await host.create((await host.check({}, news)).inputs);
    assert.equal(bucket.outputs["bucketId"], bucket.id);
    const { bucketId, bucketInfo } = bucket.outputs;
    const accessNews = accessInputs({ driver: reference, bucketName: bucket.id, bucketId, bucketInfo });
    const access = await host.create((await host.check({}, accessNews)).inputs);
    assert.equal(access.outputs["__provider"], accessProvider);
    assert.deepEqual(access.outputs["accessSecretKey"], {
      "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
      value: secretKey,
    });

    // The next run: nothing has changed, also after a refresh.
    await nextRun();
    const calls = driver.calls.length;
    for (const [state, program] of [
      [store, settings],
      [bucket, news],
      [access, accessNews],
    ] as const) {
      const read = await host.read(state.id, state.outputs);
      assert.deepEqual(wire(read.outputs), wire(state.outputs));
      const { inputs } = await host.check(read.inputs, program);
      assert.deepEqual(inputs, wire(read.inputs));
      assert.deepEqual(await host.diff(state.id, read.outputs, inputs), { changes: false, replaces: [] });
    }
    assert.equal(driver.calls.length, calls);

    const moved = accessInputs({ ...accessNews, defaultRegion: "eu-2" });
    const updated = await host.update(
      access.id,
      access.outputs,
      (await host.check(access.outputs, moved)).inputs,
    );
    assert.equal(updated["defaultRegion"], "eu-2");
    assert.equal(updated["accountId"], access.outputs["accountId"]);

    await nextRun();
    await host.delete(access.id, updated);
    await host.delete(bucket.id, bucket.outputs);
    await host.delete(store.id, store.outputs);
    assert.deepEqual(driver.paths(), [
      "DriverGetInfo",
      "DriverCreateBucket",
      "DriverGrantBucketAccess",
      "DriverGetInfo",
      "DriverRevokeBucketAccess",
      "DriverDeleteBucket",
    ]);
    assert.equal(host.errors, "");
  });

  it("names the changed inputs in a diff, unless that would hide a change or cause a replacement", async () => {
    await startRun();
    const shown = async (given: Properties, edit: Properties) => {
      const program = { ...given, __internal: "{}" };
      const { inputs: stored } = await host.check({}, program);
      const { inputs } = await host.check(stored, { ...program, ...edit });
      const response = await host.diffResponse(
        "id",
        { ...stored, bucketId: "b1", accountId: "a", granted: null, schemaVersion: 1 },
        inputs,
      );
      return response.getHasdetaileddiff() ? [...response.getDetaileddiffMap().keys()] : "all";
    };
    const [rotation, unprotected] = [{ rotation: { trigger: 1 } }, { protectData: false }];
    const ofClass = accessInputs({
      logicalName: "classed",
      bucketAccessClassName: "keys",
      parameters: { a: "1" },
    });
    assert.deepEqual(await shown(accessInputs(), rotation), ["name", "rotation"]);
    assert.equal(await shown(ofClass, { ...rotation, parameters: { a: "2" } }), "all");
    assert.deepEqual(await shown(bucketInputs(), unprotected), ["protectData"]);
    const disposable = { logicalName: "replaced", deletionPolicy: "Delete", ...unprotected };
    assert.equal(await shown(bucketInputs(disposable), { parameters: { a: "1" } }), "all");
    assert.equal(
      await shown(bucketInputs({ logicalName: "forced", __replacesOnChanges: true }), unprotected),
      "all",
    );
  });

  it("reports an unconfirmed create as a failed resource with its full state [CASE-U16] [CASE-U31]", async () => {
    driver
      .on(paths.create, (_, earlier) => (earlier < 3 ? { code: status.UNKNOWN } : answers.created("b-7")))
      .on(paths.grant, (_, earlier) => (earlier < 3 ? { code: status.UNKNOWN } : answers.granted("u-7")));
    await startRun();
    for (const [news, output, id] of [
      [bucketInputs({ parameters: { k: "v" } }), "bucketId", "b-7"],
      [accessInputs({ parameters: { k: "v" } }), "accountId", "u-7"],
    ] as const) {
      const { inputs } = await host.check({}, news);
      const error: unknown = await host.create(inputs).catch((thrown: unknown) => thrown);
      const failed = failedResourceOf(error);
      assert.equal(failed?.id, inputs["name"]);
      assert.equal(failed?.reasons.length, 1);
      assert.equal(failed.properties["__provider"], news["__provider"]);
      for (const [key, value] of Object.entries(inputs)) assert.deepEqual(failed.properties[key], value, key);
      assert.equal(failed.properties[output], null);
      const updated = await host.update(failed.id, failed.properties, inputs);
      assert.equal(updated[output], id);
    }
  });

  it("reports failures of a check, and a rejected create as an error without a resource", async () => {
    driver.on(paths.create, () => ({ code: status.INVALID_ARGUMENT, message: "nope" }));
    await startRun();
    const { failures } = await host.check({}, bucketInputs({ name: "-x", deletionPolicy: "delete" }));
    assert.equal(failures.length, 2);
    const { inputs } = await host.check({}, bucketInputs());
    const error: unknown = await host.create(inputs).catch((thrown: unknown) => thrown);
    assertCode(error, "DriverCallFailed", /nope.*\nDriverCreateBucket: INVALID_ARGUMENT/);
    assert.equal(failedResourceOf(error), undefined);
  });

  it("reports every error to the engine without printing it or a stack trace [GRPC-062]", async () => {
    for (const path of [paths.create, paths.delete, paths.grant, paths.revoke]) {
      driver.on(path, () => ({ code: status.PERMISSION_DENIED, message: "" }));
    }
    await startRun();
    const policy = { deletionPolicy: "Delete", name: "fixed" };
    const { inputs } = await host.check({}, bucketInputs(policy));
    const bucket = { ...inputs, bucketId: "b1", bucketInfo: null, drift: null, schemaVersion: 1 };
    const changed = (await host.check(inputs, bucketInputs({ ...policy, parameters: { k: "v" } }))).inputs;
    const accessChecked = (await host.check({}, accessInputs({ name: "a" }))).inputs;
    const granted = { protocol: "S3", secrets: { accessKeyID: "AK1234", accessSecretKey: secretKey } };
    const access = { ...accessChecked, accountId: "u", granted, drift: null, schemaVersion: 1 };
    const where = `driver ${driverName} at ${driver.endpoint}`;
    const denied = (rpc: string, subject: string) =>
      `[DriverCallFailed] the driver gave no reason. Grant this permission to the driver's identity in the store.\n` +
      `${rpc}: PERMISSION_DENIED [${subject}, ${where}]`;

    for (const [call, text] of [
      // A process does not delete resources that it tried to create. See OwnershipIndex.
      [() => host.delete("fixed", bucket), denied("DriverDeleteBucket", "bucket fixed, id b1")],
      [
        () => host.delete("a", access),
        denied("DriverRevokeBucketAccess", "access a to bucket b1, account u"),
      ],
      [() => host.create(inputs), denied("DriverCreateBucket", "bucket fixed")],
      [() => host.create(accessChecked), denied("DriverGrantBucketAccess", "access a to bucket b1")],
      [
        () => host.diff("fixed", bucket, changed),
        "[DataProtected] The bucket fixed of driver fake.example.com would be replaced",
      ],
      [() => host.read("old", { __provider: bucketProvider }), "[UnsupportedOption] The bucket old"],
      [
        () => host.read("old", { __provider: accessProvider }),
        "[UnsupportedOption] Access old cannot be looked up by id. Declare it in the program instead.",
      ],
      [
        () => host.read("old", { __provider: driverProvider }),
        "[UnsupportedOption] Driver old cannot be imported",
      ],
    ] as const) {
      const error: unknown = await call().then(
        () => undefined,
        (thrown: unknown) => thrown,
      );
      assert.ok(error instanceof Error && "details" in error, `no error where this is due: ${text}`);
      const details = String(error.details);
      assert.ok(details.startsWith(text), details);
      assert.ok(!/undefined|\n {4}at /.test(details), details);
    }
    const shortTimeouts = { ...driverReference(driver.endpoint), retryBudgetSeconds: 0.05 };
    for (const code of [...Array.from({ length: 16 }, (_, n) => n + 1), 77]) {
      driver.on(paths.create, () => ({ code, message: "bad luck" }));
      const news = { ...inputs, driver: shortTimeouts };
      const error: unknown = await host.create(news).catch((thrown: unknown) => thrown);
      const text = String(error instanceof Error && "details" in error ? error.details : error);
      const errorCode = code === status.ALREADY_EXISTS ? "BucketAlreadyExists" : "DriverCallFailed";
      const [first = "", call = "", ...others] = text.split("\n");
      assert.match(first, new RegExp(`^\\[${errorCode}\\] bad luck\\. [A-Z].{20}`));
      assert.ok(call.startsWith(`DriverCreateBucket: ${status[code] ?? "code 77"} `), text);
      assert.match(call, /\[bucket fixed, driver fake\.example\.com at unix:.*\.sock\]$/);
      assert.deepEqual(others, []);
    }
    const printed = host.output + host.errors;
    assert.ok(!/^\s+at /m.test(printed), printed);
    for (const word of ["PERMISSION_DENIED", "would be replaced", "cannot be imported"]) {
      assert.ok(!printed.includes(word), `${word} is printed beside: ${printed}`);
    }
  });

  it("configures providers even if the first calls are concurrent [CASE-U31]", async () => {
    const asked: (string | undefined)[] = [];
    const server = http.createServer((request, response) => {
      asked.push(request.url);
      response.writeHead(404, { "content-type": "application/json" });
      response.end('{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","code":404}');
    });
    await new Promise<void>((resolve) => {
      server.listen(0, "127.0.0.1", resolve);
    });
    const kubeconfig = kubeconfigOf(server);
    try {
      await startRun({ "kubernetes:kubeconfig": kubeconfig }, { KUBECONFIG: "/no/such/kubeconfig" });
      const secret = (name: string): Properties => ({
        namespace: "shop",
        name,
        data: {},
        owner: { uid: "1" },
        __provider: providerText("kubernetes/secret"),
      });
      const names = ["one", "two", "three"];
      await Promise.all(names.map((name) => host.read(`shop/${name}`, secret(name))));
      for (const name of names) {
        assert.ok(
          asked.some((path) => path?.endsWith(`/namespaces/shop/secrets/${name}`)),
          asked.join(),
        );
      }
    } finally {
      server.close();
    }
  });

  it("reports a shared error to each call [GRPC-062]", async () => {
    // Slow enough that all calls wait for the same cluster lookup.
    const server = http.createServer((_request, response) => {
      setTimeout(() => {
        response.writeHead(401, { "content-type": "application/json" });
        response.end(
          '{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Unauthorized","message":"no","code":401}',
        );
      }, 500);
    });
    await new Promise<void>((resolve) => {
      server.listen(0, "127.0.0.1", resolve);
    });
    try {
      await startRun({ "kubernetes:kubeconfig": kubeconfigOf(server) });
      const secret = {
        namespace: "shop",
        data: {},
        owner: { uid: "1" },
        __provider: providerText("kubernetes/secret"),
      };
      const texts = await Promise.all(
        ["one", "two", "three"].map((name) =>
          host.read(`shop/${name}`, { ...secret, name }).then(
            () => "no error",
            (error: unknown) => String(error),
          ),
        ),
      );
      for (const text of texts)
        assert.match(text, /get Namespace kube-system: 401 Unauthorized: no \(.+\)\. Renew/);
    } finally {
      server.close();
    }
  });

  it("runs as long as the engine, and exits with it even if it called no driver", async () => {
    await startRun();
    await host.check({}, bucketInputs());
    await sleep(1_000);
    assert.ok(host.isRunning);
    assert.deepEqual(driver.calls, []);
    engine.kill();
    await eventually("the host has ended", () => !host.isRunning);
  });

  it("leaves no driver, no host and no folder, however the run ends [GRPC-107]", async () => {
    for (const end of ["the engine stops it", "it is killed", "the engine is killed"] as const) {
      const stub = new StubDriver();
      try {
        await startRun();
        const waits = { ...driverReference("unused"), endpoint: undefined, connectTimeoutSeconds: 25 };
        const environment = stub.environment({ STUB_CHILD: "1", STUB_STUBBORN: "1" });
        const started = { ...waits, driverName: StubDriver.driverName, command: stub.command, environment };
        const { inputs } = await host.check({}, bucketInputs({ driver: started }));
        await host.create(inputs);
        assert.ok(stub.remains());
        if (end === "the engine stops it") await host.kill("SIGINT");
        else if (end === "it is killed") await host.kill("SIGKILL");
        else engine.kill();
        await eventually(`nothing is left after ${end}`, () => !host.isRunning && !stub.remains());
      } finally {
        stub.dispose();
      }
    }
  });

  it("finds the engine's address after logging and tracing flags", async () => {
    const tracer = await new FakeEngine().start();
    try {
      await startRun({}, {}, ["--logtostderr", "-v=3", "--tracing", tracer.address]);
      const { inputs } = await host.check({}, bucketInputs());
      await host.create(inputs);
      assert.ok(host.isRunning);
      engine.kill();
      await eventually("the host has exited", () => !host.isRunning);
    } finally {
      tracer.kill();
    }
  });

  it("shows the cause of the first failed attempt, and stops retrying when the run is cancelled", async () => {
    driver.on(paths.create, () => ({ code: status.UNAVAILABLE, message: "connect ECONNREFUSED" }));
    await startRun();
    const patient = { retryBudgetSeconds: 3600, firstRetryDelayMilliseconds: 5000 };
    const { inputs } = await host.check(
      {},
      bucketInputs({ driver: driverReference(driver.endpoint, patient) }),
    );
    const failure = host.create(inputs).then(() => undefined, failedResourceOf);
    await eventually("the retry is reported", () => host.output.includes("attempt 1"));
    assert.match(host.output, /^connect ECONNREFUSED\. .*UNAVAILABLE, attempt 1, \d+ s of 3600 s\)\n/m);
    await host.cancel();
    // The call may have taken effect, so the bucket stays in the state.
    const failed = await failure;
    assert.equal(failed?.id, inputs["name"]);
    assertCode(failed?.reasons.join() ?? "", "DriverCallFailed", /ECONNREFUSED.*The run was cancelled/);
  });
});
