import assert from "node:assert/strict";

import { checksumOf } from "../../../../tools/toolchain/release/checksums";
import { platformOf } from "../../../../tools/toolchain/release/platform";

describe("a checksum file", () => {
  const sum = "0123456789abcdef".repeat(4);

  it("is parsed in the formats of sha256sum and similar tools", () => {
    for (const line of [
      `${sum}  a.zip`,
      `${sum} *a.zip`,
      `${sum}  ./a.zip`,
      `${sum.toUpperCase()}\ta.zip\r`,
      sum,
      `${sum}\n`,
    ]) {
      assert.equal(checksumOf(line, "a.zip", "sha256"), sum, line);
      if (line.includes("a.zip")) {
        assert.equal(checksumOf(`${"f".repeat(64)}  b.zip\n${line}\n`, "a.zip", "sha256"), sum, line);
      }
    }
  });

  it("yields no checksum for a partial file name or another algorithm", () => {
    for (const line of [
      `${sum}  xa.zip`,
      `${sum}  a.zip.sig`,
      `${sum}  other/a.zip`,
      `${sum.slice(1)}  a.zip`,
      "",
    ]) {
      assert.equal(checksumOf(line, "a.zip", "sha256"), undefined, line);
    }
    assert.equal(checksumOf(`${sum}  a.zip`, "a.zip", "md5"), undefined);
    assert.equal(checksumOf(sum.slice(0, 32), "a.zip", "md5"), sum.slice(0, 32));
  });
});

describe("supported release platforms", () => {
  it("are Linux and macOS on x86-64 and arm64", () => {
    assert.equal(platformOf("darwin", "arm64"), "darwin-arm64");
    for (const [system, architecture] of [
      ["win32", "x64"],
      ["linux", "riscv64"],
      ["freebsd", "x64"],
    ] as const) {
      assert.equal(platformOf(system, architecture), undefined);
    }
  });
});
