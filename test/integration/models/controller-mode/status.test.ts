import assert from "node:assert/strict";
import { mock } from "node:test";
import { KeyTrials } from "../../../../cli/status/key-trial";
import { storedAccesses } from "../../../../cli/status/stored-access";
import { DriverGrantBucketAccessRequest } from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { bucketAccessClassKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { RunContext } from "../../../../provider/run/context";
import { secretOutput } from "../../../../provider/util/values";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { adminClient, s3Client } from "../../../../tools/local/stores/clients";
import { storeError } from "../../../drivers/s3/support/fake-store";
import { startFaultProxy, type FaultProxy } from "../../../drivers/s3/support/fault-proxy";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { accessesIn, rowOf, runStatus } from "../../../support/cli/status";
import { alwaysOkDriver, answers, paths } from "../../../support/cosi-v1alpha1";
import { withEnvironment } from "../../../support/environment";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import type {
  Declaration,
  Executor,
  Invocation,
  StackExecutor,
} from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { TlsProxy } from "../../../support/tls-proxy";

describe("pulumi-cosi status for a team, on MinIO with a simulated engine and stand-in controllers", function () {
  const stops: (() => unknown)[] = [];
  let env: ControllerEnvironment, executor: Executor, stack: StackExecutor, proxy: FaultProxy;
  let namespace: string, variables: Record<string, string>, requests: string[];
  let count = 0;

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
    proxy = await startFaultProxy(env.store.endpoint);
    stops.unshift(() => proxy.stop());
  });
  beforeEach(async () => {
    namespace = `team-${++count}`;
    await env.cluster.createNamespace(namespace);
    variables = { KUBECONFIG: await env.namespacedUser(namespace) };
    const roleKind = { apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", plural: "roles" };
    const { metadata, rules } = await env.cluster.get(roleKind, "team", namespace);
    const ofWorkloads = [
      { apiGroups: [""], resources: ["secrets"], verbs: ["create", "update", "patch", "delete"] },
      { apiGroups: [""], resources: ["pods"], verbs: ["list"] },
    ];
    await env.client.patch(roleKind, metadata, { rules: [rules, ofWorkloads].flat() });
    stack = await executor.createStack(namespace);
    respondWith("pass");
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  function respondWith(action: ReturnType<FaultProxy["actionFor"]>): void {
    requests = [];
    proxy.actionFor = ({ url }) => {
      requests.push(url);
      return action;
    };
  }
  const app = (args: object) => [{ type: "AppBucket", name: "photos", args: { namespace, ...args } }];
  const claimed = (args: object = {}) =>
    app({ bucketClassName: "gold", bucketAccessClassName: "keys", ...args });
  async function up(program: readonly Declaration[], options: Partial<Invocation> = {}): Promise<void> {
    const result = await stack.run({ command: "up", program, variables, ...options });
    assert.equal(result.status, "succeeded", result.output);
  }
  async function status(state?: readonly object[], ...args: string[]) {
    const result = await withEnvironment(variables, async () =>
      runStatus(state ?? (await stack.state()), "--json", ...args),
    );
    const [access = assert.fail(result.err)] = accessesIn(result);
    const verdict = [result.code, access.keys[0]?.atStore, ...access.findings.map(({ code }) => code)];
    return { ...access, verdict: verdict.join(" "), text: result.out + result.err };
  }
  async function expect(verdict: string, ...parts: string[]): Promise<void> {
    const result = await status();
    assert.equal(result.verdict, verdict, result.text);
    for (const part of parts) assert.ok(result.text.includes(part), result.text);
  }
  const secret = async () => decoded(secretFormat, await env.cluster.get(secretKind, "photos", namespace));
  const deleteKey = async () =>
    adminClient(env.store, "minio")("DELETE", "remove-user", {
      accessKey: (await secret())["AWS_ACCESS_KEY_ID"] ?? "",
    });

  it("finds a deleted key, and its advice works with rights in one namespace", async () => {
    await up(claimed());
    await expect("0 works", `list, at ${env.store.endpoint}`, '"check": "rights"');
    await deleteKey();
    await expect("1 dead dead-key", `${env.store.endpoint} does not know the key. Change rotation.trigger`);
    await up(claimed({ rotation: { trigger: 1 } }));
    await expect("0 works");
  });

  for (const [kind, program] of Object.entries({
    BucketClaim: () => claimed(),
    ObjectBucketClaim: () => app({ storageClassName: "gold" }),
  })) {
    it(`finds that the bucket is gone although its ${kind} exists, until it is restored`, async () => {
      await up(program());
      const [administrator, name = ""] = [administratorOf(env.store), (await secret())["BUCKET_NAME"]];
      await administrator.deleteBucket(name);
      await expect("1 unknown missing-bucket", `${env.store.endpoint} does not have bucket ${name}`);
      await administrator.createBucket(name);
      await expect("0 works");
    });
  }

  it("trusts the error document of a fake R2, but not a proxy's response with the same status", async () => {
    await up(claimed({ endpointOverride: proxy.endpoint }));
    for (const [code, reason] of [
      [401, "Unauthorized"],
      [404, "NoSuchBucket"],
    ] as const) {
      for (const body of ["", reason, `<html><title>${reason}</title></html>`, `{"Code":"${reason}"}`]) {
        respondWith({ status: code, body });
        await expect("3 unknown");
      }
    }
    respondWith(storeError(401, "Unauthorized", "Unauthorized"));
    await expect("1 dead dead-key", "has probably expired or been deleted. Change rotation.trigger");
  });

  it("never reuses the response about one key for another, however long the checks take", async () => {
    await up(claimed({ endpointOverride: proxy.endpoint }));
    const state = (await stack.state()).map(({ urn, outputs }) => ({ urn, outputs }));
    const [access = assert.fail()] = storedAccesses(state);
    const trials = new KeyTrials(new RunContext());
    const tryKey = async () => (await trials.try(access, () => Promise.resolve(undefined)))?.key;
    respondWith(storeError(401, "Unauthorized", "Unauthorized"));
    assert.equal(await tryKey(), "dead");
    respondWith("pass");
    mock.timers.enable({ apis: ["Date"], now: Date.now() + 10_000 });
    try {
      assert.equal(await tryKey(), "works");
    } finally {
      mock.timers.reset();
    }
  });

  it("reports a key that is wider than its class, if the team may read the class", async () => {
    const metadata = { name: namespace };
    const edit = (parameters: object) => env.client.patch(bucketAccessClassKind, metadata, { parameters });
    const program = (trigger: number) => claimed({ bucketAccessClassName: namespace, rotation: { trigger } });
    async function write() {
      const {
        AWS_ACCESS_KEY_ID: accessKeyId = "",
        AWS_SECRET_ACCESS_KEY: secretAccessKey = "",
        BUCKET_NAME: Bucket,
      } = await secret();
      await s3Client({ ...env.store, accessKeyId, secretAccessKey }).putObject({
        Bucket,
        Key: "a",
        Body: "data",
      });
    }
    await env.client.create(bucketAccessClassKind, {
      metadata,
      driverName: env.driverName,
      authenticationType: "Key",
    });
    await up(program(1));
    await expect("0 works", '"check": "class"', "may not be read");
    await env.bindClusterReader(namespace);
    await expect("0 works", "does not record the rights");
    await up(program(2));

    await edit({ prefix: "hidden/" });
    await up(program(2), { refresh: true });
    const narrowed = await status();
    assert.deepEqual(
      [narrowed.verdict, narrowed.text.includes("hidden/")],
      ["1 works wider-than-class", false],
    );
    await edit({ prefix: null, accessMode: "ro" });
    await write();
    await expect("1 works wider-than-class", "gives: write", "Change rotation.trigger");
    const released = (await stack.state()).map(({ urn, outputs }) => ({
      urn,
      outputs: { ...outputs, __grantedRights: undefined },
    }));
    assert.equal((await status(released)).verdict, "1 works wider-than-class");

    await up(program(3));
    await assert.rejects(write(), { name: "AccessDenied" });
    await expect("0 works");
    await edit({ accessMode: "rw" });
    await expect("0 works");
  });

  it("reports a denied listing only for a key that was granted one, and its advice works", async () => {
    await env.bindClusterReader(namespace);
    const classes = { rw: {}, ro: { accessMode: "ro", prefix: "hidden/" }, wo: { accessMode: "wo" } };
    for (const [mode, parameters] of Object.entries(classes)) {
      const metadata = { name: `${namespace}-${mode}` };
      await env.client.create(bucketAccessClassKind, {
        metadata,
        driverName: env.driverName,
        authenticationType: "Key",
        parameters,
      });
    }
    const deploy = (mode: string, trigger: number) =>
      up(claimed({ bucketAccessClassName: `${namespace}-${mode}`, rotation: { trigger } }));
    async function removeRights() {
      const userOrGroup = (await secret())["AWS_ACCESS_KEY_ID"] ?? "";
      const query = { policyName: "diagnostics", userOrGroup, isGroup: "false" };
      await adminClient(env.store, "minio")("PUT", "set-user-or-group-policy", query);
    }
    await deploy("rw", 1);
    const table = await withEnvironment(variables, async () => runStatus(await stack.state()));
    assert.equal(rowOf(table, "photos")["STATUS"], "key ok");
    assert.match(table.out, /Cannot check rights, other keys: in controller mode/);
    assert.match(table.out, /Cannot check quota: .*ask whether the bucket is full/);
    await removeRights();
    await expect("1 unknown denied-rights", "was granted rw access", "change rotation.trigger");
    await deploy("rw", 2);
    await expect("0 works");

    // This key may not list the root of the bucket.
    await deploy("ro", 2);
    await expect("0 works");
    await removeRights();
    const { verdict, text, findings } = await status();
    assert.deepEqual([verdict, text.includes("hidden/")], ["1 unknown denied-rights", false]);
    const [, allow = ""] = /`--allow (\S+)`/.exec(findings[0]?.message ?? "") ?? [];
    assert.equal((await status(undefined, "--allow", allow)).verdict, "0 unknown");

    await deploy("wo", 2);
    await expect("0 unknown", "returned AccessDenied");

    const bucketAccessClassName = `${namespace}-rw`;
    await up(claimed({ bucketAccessClassName, rotation: { trigger: 2 }, endpointOverride: proxy.endpoint }));
    for (const body of ["", "AccessDenied", "<html><title>403 Forbidden</title></html>"]) {
      respondWith({ status: 403, body });
      await expect("3 unknown");
    }
  });

  it("finds the deleted key of an ObjectBucketClaim, and its advice takes the operator's new key", async () => {
    const program = app({ storageClassName: "gold" });
    await up(program);
    await expect("0 works");
    await deleteKey();
    await expect("1 dead dead-key", env.store.endpoint, "pulumi up --refresh", "Do not delete the claim");
    const key = await env.driver.grant((await secret())["BUCKET_NAME"] ?? "", "replacement");
    const stringData = { AWS_ACCESS_KEY_ID: key.accessKeyId, AWS_SECRET_ACCESS_KEY: key.secretAccessKey };
    await env.client.patch(secretKind, { namespace, name: "photos-obc" }, { stringData });
    await up(program, { refresh: true });
    await expect("0 works");
  });

  it("finds the deleted key of a vendor's fake driver, and names no secret endpoint", async () => {
    const { endpoint, region } = env.store;
    await administratorOf(env.store).createBucket(namespace);
    const vendor = alwaysOkDriver().on(paths.grant, async (body) => {
      const key = await env.driver.grant(namespace, DriverGrantBucketAccessRequest.decode(body).name);
      return answers.granted(key.accountId, {
        endpoint,
        region,
        accessKeyID: key.accessKeyId,
        accessSecretKey: key.secretAccessKey,
      });
    });
    await vendor.start();
    stops.unshift(vendor.stop.bind(vendor));
    const program = (trigger: number) => [
      { type: "Driver", name: "vendor", args: { endpoint: vendor.endpoint } },
      ...app({ driver: { $resource: "vendor" }, bucketName: namespace, rotation: { trigger } }),
    ];
    await up(program(1));
    await expect("0 works");
    await deleteKey();
    await expect("1 dead dead-key", `${endpoint} does not know the key. Change rotation.trigger`);
    const hidden = await status(
      (await stack.state()).map(({ urn, outputs }) => ({
        urn,
        outputs: { ...outputs, endpoint: { ...secretOutput({}), plaintext: JSON.stringify(endpoint) } },
      })),
    );
    assert.deepEqual([hidden.verdict, hidden.text.includes(endpoint)], ["1 dead dead-key", false]);
    await up(program(2));
    await expect("0 works");
  });

  it("reports the bucket of a vendor's fake driver as missing only under the name that workloads get", async () => {
    const { endpoint, region } = env.store;
    const administrator = administratorOf(env.store);
    const key = await administrator.createUser(namespace, "*");
    await administrator.createBucket(namespace);
    const secrets = { endpoint, region, accessKeyID: key.accessKeyId, accessSecretKey: key.secretAccessKey };
    const vendor = alwaysOkDriver().on(paths.grant, () => answers.granted(namespace, secrets));
    await vendor.start();
    stops.unshift(vendor.stop.bind(vendor));
    const driver = { $resource: "vendor" };
    const bucket = { $resource: "bucket" };
    await up([
      { type: "Driver", name: "vendor", args: { endpoint: vendor.endpoint } },
      { type: "Bucket", name: "bucket", args: { driver, existingBucketId: "opaque-id" } },
      { type: "BucketAccess", name: "unnamed", args: { bucket } },
      { type: "BucketAccess", name: "named", args: { bucket, storeBucketName: namespace } },
      ...app({ driver, storeBucketName: namespace }),
    ]);
    async function verdicts() {
      const result = await withEnvironment(variables, async () => runStatus(await stack.state(), "--json"));
      return accessesIn(result).map(({ name, keys, findings }) =>
        [name, keys[0]?.atStore, ...findings.map(({ code }) => code)].join(" "),
      );
    }
    assert.deepEqual(await verdicts(), ["named works", "photos works", "unnamed unknown"]);
    await administrator.deleteBucket(namespace);
    assert.deepEqual(await verdicts(), [
      "named unknown missing-bucket",
      "photos unknown missing-bucket",
      "unnamed unknown",
    ]);
  });

  it("sends nothing to an endpoint that was edited into the Secret, even after refreshes", async () => {
    await up(claimed());
    await env.client.patch(
      secretKind,
      { namespace, name: "photos" },
      { stringData: { AWS_ENDPOINT_URL_S3: proxy.endpoint } },
    );
    for (let refreshes = 0; refreshes < 3; refreshes++) {
      assert.deepEqual([(await status()).verdict, requests], ["1 works changed-secret", []]);
      await up(claimed(), { command: "refresh" });
    }
  });

  it("contacts nothing offline, follows no redirect, and waits once for an endpoint that does not respond", async () => {
    await up(claimed({ endpointOverride: proxy.endpoint }));
    assert.deepEqual([(await status(undefined, "--offline")).verdict, requests], ["0 unknown", []]);
    for (const code of [307, 403]) {
      respondWith({ status: code, body: "", headers: { location: `${proxy.endpoint}/elsewhere` } });
      await expect("3 unknown");
      assert.equal(requests.length, 1);
    }

    respondWith(new Promise(() => undefined));
    const entries = await stack.state();
    const copies = Array.from({ length: 40 }, (_, copy) =>
      entries.map(({ urn, outputs }) => ({ urn: `${urn}${copy}`, outputs })),
    );
    assert.equal((await status(copies.flat(), "--allow-unreachable")).verdict, "0 unknown");
    // The command checks 16 accesses at a time.
    assert.ok(requests.length > 0 && requests.length <= 16, `${requests.length} requests`);
  });

  it("fails the check if the store is down, unless this machine is not meant to reach it", async () => {
    const stopped = await startFaultProxy(env.store.endpoint);
    await up(claimed({ endpointOverride: stopped.endpoint }));
    await stopped.stop();
    await expect("3 unknown", "pass --allow-unreachable");
    assert.equal((await status(undefined, "--allow-unreachable")).verdict, "0 unknown");

    await up(claimed({ endpointOverride: proxy.endpoint }));
    respondWith(storeError(503, "ServiceUnavailable"));
    await expect("3 unknown", "ServiceUnavailable");
    respondWith("pass");
    await deleteKey();
    assert.equal((await status(undefined, "--allow-unreachable")).verdict, "1 dead dead-key");
  });

  it("leaves a key unknown at an untrusted certificate, and trusts caBundle", async () => {
    const authority = new CertificateAuthority();
    const tls = new TlsProxy(Number(new URL(env.store.endpoint).port), {
      ...authority.issue(["127.0.0.1"]),
      ALPNProtocols: ["http/1.1"],
    });
    await tls.start();
    stops.unshift(tls.stop.bind(tls));
    const endpointOverride = `https://127.0.0.1:${tls.port}`;
    await up(claimed({ endpointOverride }));
    await expect("3 unknown", "certificate");
    await up(claimed({ endpointOverride, caBundle: authority.cert }));
    await expect("0 works");
  });

  it("tries the name of a Service only from inside that cluster", async () => {
    await up(claimed());
    const state = JSON.stringify(await stack.state()).replaceAll(
      env.store.endpoint,
      "http://minio.storage.svc",
    );
    const { hostname, port } = new URL(env.client.server);
    const results: string[] = [];
    for (const KUBERNETES_SERVICE_HOST of ["", "127.0.0.2", hostname]) {
      // The proxy stands in for the cluster's DNS.
      Object.assign(variables, {
        HTTP_PROXY: proxy.endpoint,
        NO_PROXY: hostname,
        KUBERNETES_SERVICE_HOST,
        KUBERNETES_SERVICE_PORT: port,
      });
      const { keys, text } = await status(JSON.parse(state) as object[]);
      results.push([keys[0]?.atStore, requests.length, text.includes("is a name inside the cluster")].join());
    }
    assert.deepEqual(results, ["unknown,0,true", "unknown,0,true", "works,1,false"]);
  });
});
