import assert from "node:assert/strict";
import { createLog } from "../../../../drivers/common/log";
import { probeKey } from "../../../../drivers/s3/core/key-probe";
import { parseAccessRecord, permissionOf } from "../../../../drivers/s3/core/parameters";
import { connectStore } from "../../../../drivers/s3/core/store";
import { startFakeStore, storeError, type FakeStore } from "../support/fake-store";
import { fakeStoreConfig } from "../support/fake-store-config";

describe("the probe of a key, on a fake store", () => {
  let fake: FakeStore;
  before(async () => {
    fake = await startFakeStore();
  });
  after(() => fake.stop());

  for (const [ofKey, ofAdministrator, expected] of [
    ["SignatureDoesNotMatch", "success", "dead"],
    ["InvalidAccessKeyId", "success", "dead"],
    ["SignatureDoesNotMatch", "SignatureDoesNotMatch", "unknown"],
    ["InvalidAccessKeyId", "AccessDenied", "unknown"],
    ["AccessDenied", "success", "unknown"],
  ] as const) {
    it(`returns ${expected} if the key gets ${ofKey} and the administrator gets ${ofAdministrator}`, async () => {
      fake.answer = () => {
        const code = fake.headers.at(-1)?.authorization?.includes("=admin/") ? ofAdministrator : ofKey;
        return code === "success" ? { status: 200, body: "<ListBucketResult/>" } : storeError(403, code);
      };
      const store = connectStore(
        fakeStoreConfig(fake.endpoint),
        createLog("error", () => undefined),
      );
      const permission = permissionOf("photos", parseAccessRecord(""));
      const result = await probeKey(store, { id: "app", secret: "secret" }, permission, false);
      assert.equal(typeof result === "string" ? result : "unknown", expected);
    });
  }
});
