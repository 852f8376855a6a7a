import assert from "node:assert/strict";
import { createLog } from "../../../drivers/common/log";
import { readDriverConfig } from "../../../drivers/s3/config";
import { createDriver } from "../../../drivers/s3/core/driver";
import { STORE_NAMES } from "../../../tools/local/store";
import { driverEnvironment } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient, s3Client } from "../../../tools/local/stores/clients";
import { configure } from "../../drivers/s3/support/plain-calls";
import { Page } from "../../support/docs/page";
import { assertDenied, assertWorks, inventory } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const NONE = new Map<string, string>();

/** MinIO's policy, without the actions that the section on RustFS says to remove. */
function manualsPolicy(): string {
  const [policy = ""] = new Page("docs/stores.md").blocks("json");
  const page = new Page("docs/stores-reference.md");
  const [advice = ""] = /^- Remove .* from the administrator's policy/m.exec(page.text) ?? [];
  return JSON.stringify(JSON.parse(policy), (key, value: unknown) =>
    key === "Action" ? (value as string[]).filter((action) => !advice.includes(`\`${action}\``)) : value,
  );
}

if (STORE_NAMES.includes("rustfs")) {
  describe("the RustFS administrator of docs/stores-reference.md", function () {
    this.timeout(180_000);

    it("reads the server's ID, and manages a bucket, its quota and its key", async function () {
      const store = await startStoreOrSkip(this, "rustfs");
      try {
        const [admin, name] = [administratorOf(store), "pulumi-cosi"];
        const own = await admin.createUser(name, name);
        await adminClient(store, "minio")("PUT", "add-canned-policy", { name }, manualsPolicy());
        const before = await inventory(admin);
        const config = readDriverConfig(driverEnvironment({ ...store, ...own })).store;
        const driver = createDriver(
          "s3.test.dev",
          config,
          createLog("error", () => undefined),
        );
        assert.equal((await driver.instanceIds()).length, 1);

        await driver.buckets.create("photos", NONE);
        await configure(driver, "photos", { quota: { maxSize: "8Ki" } });
        const { key, accountId } = await driver.accounts.grant("photos", "app", NONE);
        const app = { ...store, bucket: "photos", accessKeyId: key.id, secretAccessKey: key.secret };
        await assertWorks(app);
        const large = { Bucket: "photos", Key: "large", Body: "x".repeat(20_000) };
        await assert.rejects(s3Client(app).putObject(large), /quota/i);
        await driver.accounts.revoke("photos", accountId);
        await assertDenied(app);
        await driver.buckets.delete("photos");
        assert.deepEqual(await inventory(admin), before);
      } finally {
        await store.stop();
      }
    });
  });
}
