import assert from "node:assert/strict";
import { collectWarnings } from "../../../../../drivers/common/calls/call-warnings";
import { StoreGuard, WrongStoreError } from "../../../../../drivers/common/calls/store-guard";
import { createLog } from "../../../../../drivers/common/log";
import type { StoreConfig } from "../../../../../drivers/s3/config";
import { createDriver } from "../../../../../drivers/s3/core/driver";
import { storeProbe } from "../../../../../drivers/s3/store-probe";
import {
  type Answer,
  type FakeStore,
  type StoreRequest,
  startFakeStore,
  storeError,
} from "../../support/fake-store";
import { fakeStoreConfig } from "../../support/fake-store-config";
import { configure, outcomeOf } from "../../support/plain-calls";
import { SmallStore } from "../../support/small-store";

const NONE = new Map<string, string>();
const ok = (body = ""): Answer => ({ status: 200, body });
const internal = (message: string) => storeError(500, "InternalError", message);

/** A fake of the admin API, written from the source of RustFS 1.0. The store suite runs RustFS itself only on request. */
class FakeRustfs {
  readonly s3 = new SmallStore();
  readonly policies = new Map<string, string>();
  /** The policy of each user. */
  readonly users = new Map<string, string>();
  health = ok('{"status":"ok","service":"rustfs-endpoint"}');
  info = ok('{"info":{"deploymentID":"first"}}');
  missingPolicy = internal("policy does not exist");
  notifications = "<NotificationConfiguration/>";
  hasTargets = true;

  answer(request: StoreRequest, isSigned: boolean): Answer {
    const { pathname, searchParams: query } = new URL(request.url, "http://store");
    if (pathname === "/health") return this.health;
    if (!isSigned) return storeError(403, "AccessDenied", "Signature is required");
    if (request.action !== undefined) return storeError(501, "NotImplemented");
    if (query.has("notification")) {
      if (request.body === "") return ok(this.notifications);
      this.notifications = request.body;
      return this.hasTargets ? ok() : internal("Failed to add rules: Configuration error: no targets");
    }
    if (!pathname.startsWith("/minio/admin/v3/")) return this.s3.answer(request);
    const name = query.get("name") ?? query.get("accessKey") ?? query.get("userOrGroup") ?? "";
    const missingUser = `user &apos;${name}&apos; does not exist`;
    switch (pathname.replace("/minio/admin/v3/", "")) {
      case "info":
        return this.info;
      case "info-canned-policy":
        return this.policies.has(name)
          ? ok(`{"policy":${this.policies.get(name) ?? ""}}`)
          : this.missingPolicy;
      case "add-canned-policy":
        if (request.body.includes("admin:ChangeMyPassword")) return storeError(400, "InvalidRequest");
        this.policies.set(name, request.body);
        return ok();
      case "remove-canned-policy":
        if ([...this.users.values()].includes(name)) return internal("policy in use");
        this.policies.delete(name);
        return ok();
      case "user-info":
        return this.users.has(name) ? ok("{}") : storeError(404, "NoSuchResource", missingUser);
      case "add-user":
      case "set-user-or-group-policy":
        this.users.set(name, query.get("policyName") ?? "");
        return ok();
      case "remove-user":
        return this.users.delete(name)
          ? ok()
          : internal(`failed to query temporary user state: ${missingUser}`);
      case "kms/status":
        return internal("KMS service not initialized");
      default:
        return storeError(400, "InvalidRequest");
    }
  }
}

describe("the minio backend, on a fake of RustFS", () => {
  let http: FakeStore;
  let fake: FakeRustfs;

  beforeEach(async () => {
    [http, fake] = [await startFakeStore(), new FakeRustfs()];
    http.answer = (request) => fake.answer(request, http.headers.at(-1)?.authorization !== undefined);
  });
  afterEach(() => http.stop());

  const start = (backend?: StoreConfig["backend"]) =>
    createDriver(
      "s3.test.dev",
      { ...fakeStoreConfig(http.endpoint), backend },
      createLog("error", () => undefined),
    );

  it("detects it, and creates, grants, revokes and deletes with both forms of its errors", async () => {
    for (const missingPolicy of [fake.missingPolicy, storeError(404, "NoSuchResource")]) {
      fake.missingPolicy = missingPolicy;
      const { buckets, accounts } = start();
      await buckets.create("photos", NONE);
      const { accountId } = await accounts.grant("photos", "app", NONE);
      assert.deepEqual([...fake.users], [[accountId, accountId]]);
      await accounts.revoke("photos", accountId);
      await buckets.delete("photos");
      assert.deepEqual([fake.users.size, fake.policies.size, fake.s3.buckets.size], [0, 0, 0]);
    }
  });

  it("does not retry a policy in use, and completes the revoke once it is free", async () => {
    const { buckets, accounts } = start();
    await buckets.create("photos", NONE);
    const { accountId } = await accounts.grant("photos", "app", NONE);
    fake.users.set("someone", accountId);
    assert.match(
      await outcomeOf(accounts.revoke("photos", accountId)),
      /^failed-precondition.*policy in use/,
    );
    fake.users.delete("someone");
    await accounts.revoke("photos", accountId);
    assert.equal(fake.policies.size, 0);
  });

  it("does not take another internal error for a missing account", async () => {
    fake.missingPolicy = internal("iam is not initialized");
    assert.match(await outcomeOf(start().accounts.revoke("photos", "cosi-app")), /^unavailable/);
  });

  it("undoes notifications that a server without targets stores and rejects, and can still remove them", async () => {
    const driver = start();
    await driver.buckets.create("photos", NONE);
    const notify = (...names: string[]) =>
      configure(driver, "photos", {
        notifications: names.map((name) => ({
          target: `arn:rustfs:sqs::${name}:webhook`,
          events: ["s3:ObjectCreated:*"],
        })),
      });
    const warnings: string[] = [];
    await collectWarnings(warnings, () => notify("first"));
    assert.match(warnings.join(), /target that does not exist/);
    const earlier = fake.notifications;

    fake.hasTargets = false;
    assert.match(await outcomeOf(notify("second")), /^invalid-argument.*create the target in RustFS/);
    assert.equal(fake.notifications, earlier);
    await notify();
    assert.doesNotMatch(fake.notifications, /webhook/);
  });

  it("warns only about the limits of a key that RustFS does not enforce", async () => {
    const { buckets, accounts } = start();
    await buckets.create("photos", NONE);
    const rights = new Map(Object.entries({ prefix: "a/", allowRetention: "true" }));
    const warnings: string[] = [];
    await collectWarnings(warnings, () => accounts.grant("photos", "app", rights));
    assert.match(warnings.join("\n"), /^on RustFS, an account with a prefix .*$/);
  });

  it("offers no encryption without a KMS", async () => {
    const capabilities = await start().settings.capabilities();
    assert.deepEqual([capabilities.includes("encryption"), capabilities.includes("maxSize")], [false, true]);
  });

  describe("with a recorded store", () => {
    const denied = storeError(403, "AccessDenied", "Access Denied");
    const guard = () => new StoreGuard(storeProbe(start(), fakeStoreConfig(http.endpoint), {}));
    async function record() {
      await start().buckets.create("photos", NONE, "us");
      return { identity: await guard().identity(), owner: "us", bucketId: "photos" };
    }

    it("rejects another server at the same address [DATA-011]", async () => {
      const expected = await record();
      fake = new FakeRustfs();
      fake.info = ok('{"info":{"deploymentID":"second"}}');
      await assert.rejects(guard().verify(expected), WrongStoreError);
    });

    it("accepts an administrator who may not read the ID, and keeps the recorded one", async () => {
      const expected = await record();
      fake.info = denied;
      assert.deepEqual(await guard().verify(expected), { instance: "first" });
    });

    it("adds the ID to a record that has none", async () => {
      const { info } = fake;
      fake.info = denied;
      const expected = await record();
      assert.doesNotMatch(expected.identity, /instance/);
      fake.info = info;
      assert.deepEqual(await guard().verify(expected), { instance: "first" });
    });
  });

  it("needs the backend to be set if the health check does not name RustFS", async () => {
    fake.health = ok('{"status":"ok"}');
    assert.match(await outcomeOf(start().buckets.create("photos", NONE)), /no IAM API.*minio/);
    assert.equal(await outcomeOf(start("minio").buckets.create("photos", NONE)), "ok");
  });
});
