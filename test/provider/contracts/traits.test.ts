import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { contractNames } from "../../../provider/contracts/contract";
import { contractOf } from "../../../provider/contracts/registry";
import { traitsOf } from "../../../provider/contracts/traits";

const root = join(__dirname, "..", "..", "..");

describe("contract traits", () => {
  for (const name of contractNames) {
    it(`agree with the adapter of ${name}`, () => {
      const { identify, naming } = contractOf(name);
      assert.equal(traitsOf(name)?.hasIdentityCall, identify !== null);
      assert.equal(traitsOf(name)?.prefixedNaming?.ownName("a/b") ?? "a/b", naming.ownName("a/b"));
    });
  }

  it("replace every comparison with a contract's name, so that no check skips a new contract", () => {
    const comparison = new RegExp(
      `[!=]==\\s+"(${contractNames.map((name) => RegExp.escape(name)).join("|")})"`,
    );
    const sources = globSync("{components,policy,provider,testing}/**/*.ts", { cwd: root });
    assert.ok(sources.length > 100);
    assert.deepEqual(
      sources.filter((file) => comparison.test(readFileSync(join(root, file), "utf8"))),
      [],
    );
  });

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
