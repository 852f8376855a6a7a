import assert from "node:assert/strict";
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

  describe("on Ceph", () => {
    const stack = useStatusStack("ceph");
    testDenials(stack);
    testRecreatedBucket(stack, "Delete");
  });
});
