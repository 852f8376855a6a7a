import assert from "node:assert/strict";
import type { AdminAccess, LocalStore } from "../../../tools/local/store-access";
import { AccessStack } from "../../support/access-stack";
import { accessesIn, runStatus } from "../../support/cli/status";
import type { Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import {
  forwardTo,
  StoreProxy,
  type StoreReply,
  type StoreRequest,
} from "../../support/sequences/stores/store-proxy";
import { buckets, exported, GarageAdmin, garageDriver } from "../../support/stores/garage-stack";
import { assertWorks, keyOf } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

type Handler = (request: StoreRequest) => Promise<StoreReply>;

describe("a request that Garage rejects as AccessDenied", () => {
  const servers: { stop(): Promise<void> }[] = [];
  let store: LocalStore, direct: AdminAccess, admin: GarageAdmin, server: StoreDriver;
  /** What the proxies in front of the two addresses do. */
  let s3: Handler, adminApi: Handler;
  let name: string;
  let count = 0;

  before(async function () {
    servers.unshift((store = await startStoreOrSkip(this, "garage")));
    direct = store.admin ?? assert.fail();
    admin = new GarageAdmin(direct);
    const [{ endpoint }, adminProxy] = [
      await StoreProxy.start((request) => s3(request), true),
      await StoreProxy.start((request) => adminApi(request), true),
    ];
    server = await startStoreDriver({
      ...store,
      endpoint,
      admin: { ...direct, endpoint: adminProxy.endpoint },
    });
    servers.unshift(server);
  });
  after(async () => {
    await closeConnections();
    for (const running of servers) await running.stop();
  });
  beforeEach(() => {
    name = `photos-${++count}`;
    [s3, adminApi] = [forwardTo(store.endpoint), forwardTo(direct.endpoint)];
    beginRun();
  });

  const inputs = (driver: object = garageDriver(server.endpoint)) => ({
    driver,
    logicalName: name,
    name,
    deletionPolicy: "Delete",
  });
  const rewritingHost: Handler = (request) =>
    forwardTo(store.endpoint)({
      ...request,
      headers: { ...request.headers, host: new URL(store.endpoint).host },
    });
  const createToken = (scope: string[]) =>
    admin.call<{ id: string; secretToken: string }>("CreateAdminToken", { scope });
  const exists = () => admin.bucket(name).then(Boolean, () => false);

  it("names the source of a deleted admin token and its override, which then works", async () => {
    const { id, secretToken: adminToken } = await createToken(["*"]);
    const settings = { endpoint: store.endpoint, adminEndpoint: direct.endpoint, adminToken };
    const driver = { ...garageDriver(""), endpoint: undefined, s3: settings };
    const { outputs } = await buckets.create(inputs(driver));
    await admin.call(`DeleteAdminToken?id=${id}`);

    beginRun();
    const message = await buckets.delete(outputs).then(
      () => assert.fail("The delete succeeded."),
      (error: unknown) => String(error),
    );
    assert.match(message, /rejects the admin token, which is wrong, expired or deleted.*s3\.adminToken/);
    assert.doesNotMatch(message, /Grant this permission/);
    const [, variable = ""] =
      /override the stored credentials with (\w+)/.exec(message) ?? assert.fail(message);
    await closeConnections();
    process.env[variable] = direct.token;
    try {
      beginRun();
      await buckets.delete(outputs);
    } finally {
      Reflect.deleteProperty(process.env, variable);
    }
    assert.equal(await exists(), false);
  });

  it("names the operation that a valid token's scope lacks", async () => {
    const { secretToken } = await createToken(["GetBucketInfo"]);
    const forward = adminApi;
    const headers = { authorization: `Bearer ${secretToken}` };
    adminApi = (request) => forward("authorization" in request.headers ? { ...request, headers } : request);
    await assert.rejects(
      server.client.create(name),
      /PERMISSION_DENIED.*scope of the admin token lacks ListKeys/,
    );
  });

  it("names a proxy that drops the admin token", async () => {
    const forward = adminApi;
    adminApi = (request) => forward({ ...request, headers: {} });
    await assert.rejects(
      buckets.create(inputs()),
      /make the proxy in front of it pass on the Authorization header/,
    );
  });

  it("names a proxy that rewrites Host, and succeeds once that is corrected", async () => {
    const { outputs } = await buckets.create(inputs());
    const settings = { lifecycleRules: [{ id: "old", expirationDays: 1 }] };
    const forward = s3;
    s3 = rewritingHost;
    for (const action of [
      () => buckets.update(outputs, { ...inputs(), settings }),
      () => buckets.delete(outputs),
    ]) {
      beginRun();
      await assert.rejects(action(), ({ message }: Error) => {
        assert.match(message, /make the proxy pass on the Host header/);
        assert.doesNotMatch(message, /Grant this permission|not empty/);
        return true;
      });
    }
    s3 = forward;
    await buckets.delete(outputs);
    assert.equal(await exists(), false);
  });

  describe("when a key is tried at the S3 address", () => {
    let bucket: Properties, access: AccessStack;

    beforeEach(async () => {
      bucket = (await buckets.create(inputs())).outputs;
      const driver = garageDriver(server.endpoint);
      access = new AccessStack({ driver, logicalName: name, bucketName: name, bucketId: name });
      await access.up();
    });

    async function status() {
      const result = await runStatus(
        [exported("Bucket", bucket), exported("BucketAccess", access.outputs)],
        "--json",
      );
      const [{ findings, unchecked } = assert.fail(result.err)] = accessesIn(result);
      const isUnchecked = unchecked.some(({ check }) => check === "key");
      return { code: result.code, findings: findings.map(({ summary }) => summary), isUnchecked };
    }

    it("is reported by status and a refresh, and nothing is reissued", async () => {
      assert.deepEqual(await status(), { code: 0, findings: [], isUnchecked: false });
      const [forward, key, methods] = [s3, keyOf(access.outputs), new Set<string>()];
      s3 = (request) => {
        methods.add(request.method);
        return rewritingHost(request);
      };
      assert.deepEqual(await status(), { code: 1, findings: ["key rejected"], isUnchecked: false });
      await access.refresh();
      assert.match(access.warnings.join("\n"), /KeyRejected.*proxy/);
      assert.equal(await access.hasChanges(), false);
      assert.deepEqual([...methods], ["GET"]);
      s3 = forward;
      await assertWorks(key);
    });

    it("does not take a proxy's denial of a write-only key for Garage's", async () => {
      const inbox = {
        logicalName: "inbox",
        bucketName: name,
        bucketId: name,
        parameters: { accessMode: "wo" },
      };
      access = new AccessStack({ driver: garageDriver(server.endpoint), ...inbox });
      await access.up();
      assert.equal((await status()).isUnchecked, false);
      s3 = () => Promise.resolve({ status: 403, headers: {}, body: "Forbidden" });
      assert.deepEqual(await status(), { code: 0, findings: [], isUnchecked: true });
    });

    const obstacles: Record<string, Handler> = {
      "does not respond": () => Promise.reject(new Error("The connection is closed.")),
      "only denies the request": () => Promise.resolve({ status: 403, headers: {}, body: "Forbidden" }),
    };
    for (const [obstacle, handler] of Object.entries(obstacles)) {
      it(`leaves the key unchecked if the address ${obstacle}`, async () => {
        s3 = handler;
        assert.deepEqual(await status(), { code: 0, findings: [], isUnchecked: true });
      });
    }
  });
});
