import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { status, type Interceptor } from "@grpc/grpc-js";
import { Channel } from "../../../../provider/driver/connect/channel";
import { parseSocketEndpoint } from "../../../../provider/driver/connect/endpoint";
import { withEnvironment } from "../../environment";
import { temporaryFolder } from "../../../tools/fixtures/temporary-folder";

const outage = createRequire(__filename)("./outage-interceptor.cjs") as Interceptor;

describe("an injected driver outage", () => {
  const folder = temporaryFolder();
  const timers = () => process.getActiveResourcesInfo().filter((type) => type === "Timeout").length;

  it("rejects a call without leaving its deadline timer running", async () => {
    // Mocha starts its own timer when the test first yields.
    await nextTurn();
    const endpoint = parseSocketEndpoint(`unix://${join(folder(), "cosi.sock")}`);
    const channel = new Channel({ endpoint, interceptors: [outage] });
    await withEnvironment({ SEQUENCES_OUTAGE: JSON.stringify({ at: 1 }) }, async () => {
      const before = timers();
      await assert.rejects(channel.unary("/Provisioner/DriverCreateBucket", new Uint8Array(), 5_000), {
        code: status.PERMISSION_DENIED,
      });
      channel.close();
      assert.equal(timers(), before);
    });
  });
});
