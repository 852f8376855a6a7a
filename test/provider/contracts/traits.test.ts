import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { contractNames } from "../../../provider/contracts/contract";
import { contractOf } from "../../../provider/contracts/registry";
import { traitsOf } from "../../../provider/contracts/traits";

describe("contract traits", () => {
  for (const name of contractNames) {
    it(`agree with the adapter of ${name}`, () => {
      const { identify, naming } = contractOf(name);
      assert.equal(traitsOf(name)?.hasIdentityCall, identify !== null);
      assert.equal(traitsOf(name)?.prefixedNaming?.ownName("a/b") ?? "a/b", naming.ownName("a/b"));
    });
  }

  it("keep the gRPC messages and the driver client out of programs", () => {
    const script = 'require("pulumi-cosi"); Object.keys(require.cache).join("\\n")';
    const loaded = execFileSync(process.execPath, ["-p", script], { encoding: "utf8" }).split("\n");
    assert.ok(loaded.some((file) => file.endsWith("contracts/traits.js")));
    const hostOnly = /dist\/(gen(?!\/libraries\/)|provider\/driver\/(call|connect\/channel|connection))\b/;
    assert.deepEqual(
      loaded.filter((file) => hostOnly.test(file)),
      [],
    );
  });
});
