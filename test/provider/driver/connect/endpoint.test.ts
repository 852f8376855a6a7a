import assert from "node:assert/strict";
import {
  maximumSocketPathBytes,
  parseEndpoint,
  requireTls,
} from "../../../../provider/driver/connect/endpoint";
import { errorWith } from "../../../support/errors";

/** An address whose socket path has the given length in bytes. */
function addressOf(bytes: number, filler = "n"): string {
  const frame = Buffer.byteLength("/.sock");
  const count = (bytes - frame) / Buffer.byteLength(filler);
  return `unix:///${filler.repeat(count)}.sock`;
}

describe("parseEndpoint", () => {
  it("accepts an absolute socket path and preserves the address", () => {
    for (const address of ["unix:///run/cosi/cosi.sock", "unix:///a b/é.sock", "unix:///.sock"]) {
      assert.deepEqual(parseEndpoint(address), {
        kind: "socket",
        address,
        path: address.slice("unix://".length),
      });
    }
  });

  it("accepts a host name or IP address with a port", () => {
    for (const [address, host, port] of [
      ["dns:///cosi.example.com:443", "cosi.example.com", 443],
      ["dns:///10.0.0.1:65535", "10.0.0.1", 65_535],
      ["dns:///[::1]:1", "[::1]", 1],
    ] as const) {
      assert.deepEqual(parseEndpoint(address), { kind: "network", address, host, port });
    }
  });

  it("leaves the TLS check to requireTls, which rejects hosts but not sockets", () => {
    const host = parseEndpoint("dns:///host:443");
    requireTls(host, {});
    requireTls(parseEndpoint("unix:///x.sock"), undefined);
    assert.throws(
      () => {
        requireTls(host, undefined);
      },
      errorWith("InvalidArgument", '"dns:///host:443"', "requires the tls input", "dns:///<host>:<port>"),
    );
  });

  it("suggests s3 for the URL of a store", () => {
    assert.throws(() => parseEndpoint("http://minio:9000"), errorWith("InvalidArgument", "s3: { endpoint }"));
  });

  for (const [address, rule] of [
    ["/run/x.sock", "is not a UNIX domain socket"],
    ["unix:x.sock", "is not a UNIX domain socket"],
    ["tcp://127.0.0.1:9000", "is not a UNIX domain socket"],
    ["http://store/x.sock", "is not a UNIX domain socket"],
    ["localhost:9000", "is not a UNIX domain socket"],
    ["https://store:443", "is not a UNIX domain socket"],
    ["UNIX:///x.sock", "is not a UNIX domain socket"],
    ["", "is not a UNIX domain socket"],
    ["unix://host/x.sock", "has no absolute path"],
    ["unix://", "has no absolute path"],
    ["unix:///run/x.socket", "does not end in .sock"],
    ["unix:///run/x.sock/", "does not end in .sock"],
    ["dns:host:443", "does not begin with dns:///"],
    ["dns://8.8.8.8/host:443", "does not begin with dns:///"],
    ["dns:///host", "has no host and port"],
    ["dns:///:443", "has no host and port"],
    ["dns:///host:443/path", "has no host and port"],
    ["dns:///user@host:443", "has no host and port"],
    ["dns:///host:0", "has a port outside 1 to 65535"],
    ["dns:///host:65536", "has a port outside 1 to 65535"],
  ] as const) {
    it(`rejects ${JSON.stringify(address)} with the rule and the expected format`, () => {
      assert.throws(
        () => parseEndpoint(address),
        (error: unknown) => {
          const text = String(error);
          return (
            text.includes(`${JSON.stringify(address)} ${rule}`) &&
            text.endsWith("unix:///<absolute path>.sock, or dns:///<host>:<port> with tls")
          );
        },
      );
    });
  }

  it("counts the bytes of the path, as the kernel does", () => {
    const longest = addressOf(maximumSocketPathBytes);
    assert.deepEqual(parseEndpoint(longest), {
      kind: "socket",
      address: longest,
      path: longest.slice("unix://".length),
    });
    const tooLong = new RegExp(
      `has a path of ${maximumSocketPathBytes + 1} bytes.*limit is ${maximumSocketPathBytes}`,
    );
    assert.throws(() => parseEndpoint(addressOf(maximumSocketPathBytes + 1)), tooLong);
    assert.throws(() => parseEndpoint(addressOf(maximumSocketPathBytes + 1, "é")), tooLong);
  });
});
