import assert from "node:assert/strict";
import * as path from "node:path";
import { storeCredentials } from "../../../tools/local/example-store";
import { STORE_NAMES, type StoreName } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { isCephRelease, provideCeph } from "../../../tools/local/stores/ceph-programs";
import { iamClient, s3Client } from "../../../tools/local/stores/clients";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { accessesIn, runStatus } from "../../support/cli/status";
import { Page } from "../../support/docs/page";
import { withEnvironment } from "../../support/environment";
import { runProgram } from "../../support/packaging/installed-package";
import type { StackExecutor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { changeSecret, disable } from "../../support/stores/account-changes";
import { allowed, keyOf } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

/** Follows the manual, with the SDK in place of `aws`. Returns the store with the new credentials. */
async function createReader(name: StoreName, store: LocalStore): Promise<LocalStore> {
  const page = new Page("docs/status-reference.md");
  async function run(start: string, env: NodeJS.ProcessEnv): Promise<string> {
    const command = page.commands().find((text) => text.startsWith(start)) ?? assert.fail(start);
    const { code, text, stdout } = await runProgram("/bin/sh", ["-c", command], { cwd: store.folder, env });
    assert.equal(code, 0, text);
    return stdout.trim();
  }
  if (!isCephRelease(name)) {
    const token = await run("garage admin-token create", {
      PATH: path.dirname((await provideTool("garage")).path),
      GARAGE_CONFIG_FILE: path.join(store.folder, "garage.toml"),
    });
    return { ...store, admin: { ...(store.admin ?? assert.fail()), token } };
  }
  const env = { ...(await provideCeph(name)).env, CEPH_CONF: path.join(store.folder, "ceph.conf") };
  const {
    keys: [key],
  } = JSON.parse(await run("radosgw-admin user create", env)) as {
    keys: [{ user: string; access_key: string; secret_key: string }];
  };
  const PolicyDocument = page.blocks("json").at(-1);
  await iamClient(store).putUserPolicy({ UserName: key.user, PolicyName: "read", PolicyDocument });
  return { ...store, accessKeyId: key.access_key, secretAccessKey: key.secret_key };
}

for (const name of STORE_NAMES.filter((each) => each === "garage" || each === "ceph")) {
  describe(`the manual's read-only administrator on ${name}, with a simulated engine,`, function () {
    this.timeout(240_000);
    const running: { stop(): Promise<void> }[] = [];
    const Bucket = "photos";
    let store: LocalStore, reader: LocalStore, stack: StackExecutor;

    async function run(command: "up" | "refresh", as: LocalStore, origin = "https://shop.example.org") {
      const { endpoint, region, admin } = store;
      const s3 = {
        endpoint,
        region,
        ...(admin && { adminEndpoint: admin.endpoint }),
        credentialsFromEnv: "STORE",
      };
      const settings = {
        quota: { maxObjects: 100 },
        corsRules: [{ allowedOrigins: [origin], allowedMethods: ["GET"] }],
        lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 7 }],
        ...(name === "ceph" && {
          versioning: true,
          tags: { team: "shop" },
          publicRead: false,
          objectLock: { mode: "GOVERNANCE", days: 1 },
        }),
      };
      const program = [
        { type: "Driver", name: "driver", args: { s3 } },
        { type: "Bucket", name: "bucket", args: { driver: { $resource: "driver" }, name: Bucket, settings } },
        { type: "BucketAccess", name: "app", args: { bucket: { $resource: "bucket" } } },
      ];
      const result = await stack.run({
        command,
        program,
        variables: storeCredentials(as),
        skipPreview: true,
      });
      assert.equal(result.status, "succeeded", result.output);
      return result.output;
    }

    async function status(as: LocalStore) {
      const state = await stack.state();
      const result = await withEnvironment(storeCredentials(as), () => runStatus(state, "--json", "app"));
      const [{ findings, unchecked, checks } = assert.fail(result.err)] = accessesIn(result);
      return { code: result.code, findings: findings.map(({ code }) => code), unchecked, checks };
    }

    async function account() {
      const { outputs } = (await stack.state()).find(({ urn }) => urn.endsWith("::app")) ?? assert.fail();
      return { ...keyOf(outputs), accountId: String(outputs["accountId"]) };
    }

    before(async function () {
      running.unshift((store = await startStoreOrSkip(this, name)));
      const executor = await simulatedExecutor({ sharesDrivers: false });
      running.unshift(executor);
      stack = await executor.createStack("prod");
      reader = await createReader(name, store);
      await run("up", store);
    });
    after(async () => {
      for (const each of running) await each.stop();
    });

    it("runs every check of status and of a refresh", async () => {
      assert.deepEqual(await status(reader), { ...(await status(store)), code: 0 });
      assert.equal(await run("refresh", reader), "");
    });

    if (name === "ceph") {
      it("reads every setting except the notifications", async () => {
        const s3 = s3Client(reader);
        const readable = {
          cors: () => s3.getBucketCors({ Bucket }),
          lifecycle: () => s3.getBucketLifecycleConfiguration({ Bucket }),
          versioning: () => s3.getBucketVersioning({ Bucket }),
          tags: () => s3.getBucketTagging({ Bucket }),
          objectLock: () => s3.getObjectLockConfiguration({ Bucket }),
        };
        const notifications = () => s3.getBucketNotificationConfiguration({ Bucket });
        assert.deepEqual(await allowed({ ...readable, notifications }), Object.keys(readable));
      });
    }

    it("is denied changes", async () => {
      const requests = {
        createBucket: () => administratorOf(reader).createBucket("other"),
        createUser: () => administratorOf(reader).createUser("other", Bucket),
        disable: async () => disable(reader, await account()),
        ...(name === "ceph" && { deleteCors: () => s3Client(reader).deleteBucketCors({ Bucket }) }),
      };
      assert.deepEqual(await allowed(requests), []);
    });

    it("finds a changed setting and a dead key", async () => {
      const restore = stack.backUp();
      await run("up", store, "https://other.example.org");
      await restore();
      assert.match(await run("refresh", reader), /corsRules/);
      await changeSecret(store, await account());
      const { code, findings } = await status(reader);
      assert.equal(code, 1);
      assert.ok(findings.includes("dead-key"), findings.join());
    });
  });
}
