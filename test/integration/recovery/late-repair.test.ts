import assert from "node:assert/strict";
import { mock } from "node:test";
import { useMemoryStack } from "../../support/memory-stack";
import { FakeChannel } from "../../support/sequences/memory/fake-channel";

describe("the repair of a key, with a fake MinIO [DATA-015]", () => {
  const stack = useMemoryStack();
  afterEach(() => {
    mock.restoreAll();
  });

  it("keeps the key in the Secret working if an attempt reaches the driver late", async () => {
    const program = [
      { type: "AppBucket", name: "photos", args: { namespace: "staging", driver: stack.driver } },
    ];
    const secret = async () => (await stack.secrets()).get("staging/photos") ?? assert.fail("No Secret.");
    await stack.up(program);
    const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: first } = await secret();
    await stack.store().minioAccounts?.setSecret({ accessKeyId, secretAccessKey: "another-secret" });

    const unary = mock.method(FakeChannel.prototype, "unary");
    await stack.up(program, { refresh: true });
    const repair = unary.mock.calls.find(({ arguments: [path] }) => path.endsWith("/RepairAccount"));
    assert.ok(repair);
    await (repair.this as FakeChannel).unary(...repair.arguments);

    const { AWS_SECRET_ACCESS_KEY: repaired } = await secret();
    assert.notEqual(repaired, first);
    assert.equal(stack.store().passwords.get(accessKeyId), repaired);
  });
});
