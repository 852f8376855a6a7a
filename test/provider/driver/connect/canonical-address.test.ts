import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { normalizeEndpoint } from "../../../../provider/driver/connect/endpoint";

describe("the canonical address of a driver", () => {
  it("is the same for a socket and its symlinks, even before the socket exists", () => {
    const folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "real-address-")));
    try {
      fs.mkdirSync(path.join(folder, "run"));
      fs.symlinkSync(path.join(folder, "run"), path.join(folder, "var"));
      const [real, linked] = ["run", "var"].map((name) => `unix://${folder}/${name}/cosi/cosi.sock`);
      assert.ok(real !== undefined && linked !== undefined);
      assert.deepEqual(normalizeEndpoint(linked), normalizeEndpoint(real));
      fs.mkdirSync(path.join(folder, "run", "cosi"));
      fs.writeFileSync(path.join(folder, "run", "cosi", "cosi.sock"), "");
      assert.deepEqual(normalizeEndpoint(linked), normalizeEndpoint(real));
      fs.symlinkSync("cosi.sock", path.join(folder, "run", "cosi", "link.sock"));
      assert.deepEqual(
        normalizeEndpoint(linked.replace(/cosi\.sock$/, "link.sock")),
        normalizeEndpoint(real),
      );
      assert.notDeepEqual(
        normalizeEndpoint(linked.replace(/cosi\.sock$/, "other.sock")),
        normalizeEndpoint(real),
      );
    } finally {
      fs.rmSync(folder, { recursive: true });
    }
  });

  it("ignores host case and a server name equal to the host", () => {
    const address = normalizeEndpoint("dns:///cosi.example.com:443");
    assert.deepEqual(normalizeEndpoint("dns:///COSI.example.com:443"), address);
    assert.deepEqual(normalizeEndpoint("dns:///cosi.example.com:443", "Cosi.example.com"), address);
    assert.deepEqual(normalizeEndpoint("localhost:9000"), normalizeEndpoint("dns:///localhost:9000"));
  });

  it("differs by server name and port behind a gateway", () => {
    const address = normalizeEndpoint("dns:///gateway.example.com:443", "a");
    assert.notDeepEqual(normalizeEndpoint("dns:///gateway.example.com:443", "b"), address);
    assert.notDeepEqual(normalizeEndpoint("dns:///gateway.example.com:443"), address);
    assert.notDeepEqual(normalizeEndpoint("dns:///gateway.example.com:444", "a"), address);
  });
});
