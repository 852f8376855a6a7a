import assert from "node:assert/strict";
import { directFetch } from "../../../tools/local/direct-fetch";
import { startFakeStore } from "../../drivers/s3/support/fake-store";

describe("directFetch", () => {
  it("returns a redirect and does not follow it", async () => {
    const server = await startFakeStore();
    server.answer = () => ({ status: 302, headers: { location: "/elsewhere" }, body: "" });
    try {
      assert.equal((await directFetch(server.endpoint)).status, 302);
      assert.equal(server.requests.length, 1);
    } finally {
      await server.stop();
    }
  });
});
