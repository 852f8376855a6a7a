import assert from "node:assert/strict";
import { isLocalHost } from "../../../provider/util/local-host";

describe("isLocalHost", () => {
  it("accepts every spelling of the caller's own machine", () => {
    const hosts = ["127.0.0.1", "127.8.8.8", "0.0.0.0", "::1", "[::1]", "[::]", "[::ffff:7f00:1]"];
    for (const host of [...hosts, "localhost", "LOCALHOST.", "minio.localhost", "/var/run/postgresql"])
      assert.ok(isLocalHost(host), host);
  });

  it("rejects names and addresses that only look like one", () => {
    for (const host of ["", "128.0.0.1", "127.example.com", "localhost.example.com", "notlocalhost", "[::2]"])
      assert.ok(!isLocalHost(host), host);
  });
});
