import assert from "node:assert/strict";
import { InconclusiveError } from "../../../cli/conformance/inconclusive";
import { StoreAccount } from "../../../cli/conformance/store-account";
import { type FakeStore, startFakeStore, storeError } from "../../drivers/s3/support/fake-store";

type Arguments = ConstructorParameters<typeof StoreAccount>;

describe("the conformance run's S3 client, behind a fake proxy", () => {
  let fake: FakeStore;
  let account: StoreAccount;

  beforeEach(async () => {
    fake = await startFakeStore();
    const key = { endpoint: fake.endpoint, accessKeyID: "app", accessSecretKey: "secret" };
    const credentials = new Map([["s3", { secrets: new Map(Object.entries(key)) }]]);
    const granted = { name: "app", accountId: "app", bucketId: "photos", reply: { credentials } };
    const run = {
      timeoutMs: 60_000,
      interrupt: new AbortController().signal,
      mask: { apply: String },
      backend: {},
    };
    account = new StoreAccount(granted as unknown as Arguments[0], "photos", run as unknown as Arguments[2]);
  });
  afterEach(() => fake.stop());

  it("takes only the store's own error for a revoked key", async () => {
    fake.answer = () => ({ status: 403, body: "<html><body>Forbidden</body></html>" });
    await assert.rejects(account.list(), InconclusiveError);
    fake.answer = () => storeError(403, "InvalidAccessKeyId");
    assert.equal(await account.list(), "refused");
  });

  it("takes only the store's own error for a deleted bucket", async () => {
    fake.answer = () => ({ status: 404, body: "" });
    assert.match((await account.removeBucket("extra")) ?? "", /^DeleteBucket/);
    fake.answer = () => storeError(404, "NoSuchBucket");
    assert.equal(await account.removeBucket("extra"), undefined);
  });

  it("sends the length of an upload without signing it", async () => {
    fake.answer = () => ({ status: 200, body: "" });
    await account.put("probe");
    const [{ authorization = "", "content-length": length } = {}] = fake.headers;
    assert.equal(length, "5");
    assert.doesNotMatch(authorization, /content-length|amz-sdk-(request|invocation)/);
  });
});
