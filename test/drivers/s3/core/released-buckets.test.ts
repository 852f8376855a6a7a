import assert from "node:assert/strict";
import { createLog } from "../../../../drivers/common/log";
import { createDriver } from "../../../../drivers/s3/core/driver";
import { TAG } from "../../../../drivers/s3/core/tags";
import { type FakeStore, startFakeStore, storeError } from "../support/fake-store";
import { fakeStoreConfig } from "../support/fake-store-config";

describe("the search for released buckets, on a fake store", () => {
  const name = "s3.test.dev";
  const tags = Object.entries({ [TAG.driver]: name, [TAG.policy]: "Released" })
    .map(([key, value]) => `<Tag><Key>${key}</Key><Value>${value}</Value></Tag>`)
    .join("");
  let store: FakeStore;

  before(async () => {
    store = await startFakeStore();
  });

  after(() => store.stop());

  /** Searches a released bucket, and a foreign one for which the store returns this error. */
  async function search(status: number, code: string): Promise<string[]> {
    store.answer = ({ url }) =>
      url.startsWith("/foreign")
        ? storeError(status, code)
        : { status: 200, body: `<Tagging><TagSet>${tags}</TagSet></Tagging>` };
    const { buckets } = createDriver(name, fakeStoreConfig(store.endpoint), createLog("error"));
    return (await buckets.releasedAmong(["foreign", "photos"])).map(({ bucketId }) => bucketId);
  }

  for (const [status, code] of [
    [403, "AccessDenied"],
    [301, "PermanentRedirect"],
    [307, "TemporaryRedirect"],
    [400, "AuthorizationHeaderMalformed"],
    [400, "IllegalLocationConstraintException"],
  ] as const) {
    it(`passes over a bucket that the driver cannot have created, as ${code} shows [DATA-020]`, async () => {
      assert.deepEqual(await search(status, code), ["photos"]);
    });
  }

  it("fails if a record cannot be read for another reason [DATA-020]", async () => {
    await assert.rejects(search(400, "InvalidRequest"), { name: "InvalidRequest" });
  });
});
