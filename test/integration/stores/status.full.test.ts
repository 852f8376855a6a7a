import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { iamClient } from "../../../tools/local/stores/clients";
import { useStatusStack } from "../../support/cli/status-stack";
import {
  testDenials,
  testRecreatedBucket,
  testSeaweedfsActions,
  testTriedKey,
} from "../../support/cli/status-statements";

describe("the statements of pulumi-cosi status on further stores, with a simulated engine", () => {
  describe("on SeaweedFS", () => {
    testRecreatedBucket(useStatusStack("seaweedfs"), "Retain");
  });

  describe("on SeaweedFS 4.18", () => {
    const stack = useStatusStack("seaweedfs-4.18");
    testDenials(stack);
    testTriedKey(stack);
    testRecreatedBucket(stack, "Retain");
    testSeaweedfsActions(stack, { isOld: true });

    it("reports a key that has lost its policy, which only a request shows, and its advice works", async () => {
      const { store, up, status, outputsOf } = stack;
      await up();
      const UserName = String((await outputsOf("app"))["accountId"]);
      const policy = { UserName, PolicyName: "cosi-access" };
      const { PolicyDocument = "" } = await iamClient(store()).getUserPolicy(policy);
      const elsewhere = PolicyDocument.replaceAll(`:::${stack.bucket()}`, ":::other");
      await iamClient(store()).putUserPolicy({ ...policy, PolicyDocument: elsewhere });
      const { verdict, findings } = await status();
      assert.equal(verdict, "1 app:denied-rights");
      assert.match(findings[0]?.message ?? "", /change rotation\.trigger/);
      await up(undefined, { app: { rotation: { trigger: 1 } } });
      assert.equal((await status()).verdict, "0");
    });
  });

  describe("on MinIO", () => {
    const { bucket, up, status, application } = useStatusStack("minio");

    it("reports a full bucket once the store has measured it", async function () {
      this.timeout(300_000);
      await up({ name: bucket(), settings: { quota: { maxSize: "1Mi" } } });
      const client = await application();
      await client.putObject({ Bucket: bucket(), Key: "a", Body: Buffer.alloc(1000 * 1024) });
      // MinIO scans its buckets about once a minute.
      for (let polls = 0; polls < 50 && (await status()).quotas[0]?.used === undefined; polls++)
        await sleep(5000);
      const { verdict, quotas, notes } = await status();
      assert.deepEqual([verdict, quotas[0]?.used, notes], ["1 app:full-bucket", 1_024_000, []]);
    });
  });

  describe("on Ceph", () => {
    const stack = useStatusStack("ceph");
    testDenials(stack);
    testRecreatedBucket(stack, "Delete");
  });
});
