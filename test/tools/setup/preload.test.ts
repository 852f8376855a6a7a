import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { temporaryFolder } from "../fixtures/temporary-folder";

const preload = join(__dirname, "../../../tools/setup/preload");

describe("the preload of the tests' processes", () => {
  const folder = temporaryFolder();

  function write(file: string, text: string): void {
    fs.mkdirSync(dirname(join(folder(), file)), { recursive: true });
    fs.writeFileSync(join(folder(), file), text);
  }
  const run = (args: readonly string[], env = {}) =>
    execFileSync(process.execPath, args, { cwd: folder(), env, encoding: "utf8" }).trim();

  it("resolves a module of an installed package once for each install, and other modules every time", () => {
    const cache = `require(${JSON.stringify(join(preload, "resolved-paths.cjs"))}).cacheResolvedPaths(process.cwd());`;
    const load = () => run(["-p", `${cache} require("library") + " " + require("./source/main")`]);
    write("node_modules/library/index.js", 'module.exports = require("./part");');
    write("source/main.js", 'module.exports = require("./part");');
    for (const parent of ["node_modules/library", "source"]) write(`${parent}/part.json`, '"old"');
    assert.equal(load(), "old old");
    for (const parent of ["node_modules/library", "source"])
      write(`${parent}/part.js`, 'module.exports = "new";');
    assert.equal(load(), "old new");
    write("node_modules/.package-lock.json", "{}");
    assert.equal(load(), "new new");
  });

  it("loads TypeScript's compiler only when Pulumi's SDK uses it", () => {
    const script = `
      const pulumi = require(${JSON.stringify(require.resolve("@pulumi/pulumi"))});
      const report = () => console.log(${JSON.stringify(require.resolve("typescript"))} in require.cache);
      report();
      pulumi.runtime.serializeFunction(() => 42).then(({ text }) => { report(); console.log(text.includes("42")); });`;
    assert.equal(run(["--no-warnings", "-r", join(preload, "index.cjs"), "-e", script]), "false\ntrue\ntrue");
  });

  it("replaces ts-node only in a program that asks for it and has no tsconfig.json", () => {
    write("index.ts", "export const answer: number = 42;");
    write(
      "cmd/run/index.js",
      'console.log(process.env.PULUMI_NODEJS_TYPESCRIPT === "true" ? "ts-node" : require("../..").answer);',
    );
    const start = (PULUMI_COSI_TEST_PRECOMPILED?: string) =>
      run(["-r", join(preload, "index.cjs"), "cmd/run"], {
        PULUMI_NODEJS_TYPESCRIPT: "true",
        PULUMI_COSI_TEST_PRECOMPILED,
      });
    assert.deepEqual([start(), start("true")], ["ts-node", "42"]);
    write("tsconfig.json", "{}");
    assert.equal(start("true"), "ts-node");
  });
});
