import assert from "node:assert/strict";
import { realpathSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { createRunFolder } from "../../../tools/local/run-folder";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";
import { startFixture } from "../fixtures/start-fixture";
import { temporaryFolder } from "../fixtures/temporary-folder";

/** Runs a passing test that prints a line, and then the given code, as a batch with a log. */
async function outputOf(code: string, { verbose = false } = {}): Promise<string> {
  const folder = await createRunFolder("batch");
  const file = join(folder.path, "some.test.js");
  writeFileSync(file, `it("is the first test", () => console.log("its output")); ${code}`);
  const batch = startFixture(
    "run-batch.ts",
    [file, "--no-config", "--require", typescriptLoader, "--reporter-option", "endWithinMs=500"],
    {
      BATCH_OPTIONS: JSON.stringify({ log: join(folder.path, "mocha.log"), verbose }),
    },
  );
  const { output } = await batch.ended;
  await folder.remove();
  return output.join("\n");
}

describe("the output of a batch", () => {
  it("is one line with the subject, the counts, the CPU time and the progress", async () => {
    assert.match(await outputOf(""), /^✓ batch: 1 passed, 0 failed, [\d.]+ CPU s \[1\/2\] {2}[\d.]+ s$/);
  });

  it("lists every test with --verbose", async () => {
    assert.match(await outputOf("", { verbose: true }), /its output\n.*is the first test/);
  });

  it("has each failure in full, with its cause and difference, and no passing test", async () => {
    const output = await outputOf(`it("fails", () => {
      const error = new Error("line\\n".repeat(100) + "last line", { cause: new Error("the cause") });
      throw Object.assign(error, { actual: { size: 1 }, expected: { size: 2 } });
    });`);
    assert.match(output, /✗ fails\n.*some\.test\.js\n[^]*last line\n +at [^]*Caused by: Error: the cause/);
    assert.match(output, /- +"size": 1\n +\+ +"size": 2/);
    assert.match(output, /✗ batch: 1 passed, 1 failed, [\d.]+ CPU s, output in \S*mocha\.log \[1\/2\]/);
    assert.doesNotMatch(output, /first test|its output/);
  });

  it("has the log of a crash", async () => {
    const output = await outputOf('it("crashes", () => process.kill(process.pid, "SIGKILL"));');
    assert.match(output, /its output[^]*✗ batch: crashed \[1\/2\][^]*signal SIGKILL/);
  });

  it("has the log of a hang, also after a failure", async () => {
    const output = await outputOf(
      'it("hangs", () => { setInterval(() => {}, 1000); throw new Error("no"); });',
    );
    assert.match(output, /its output[^]*mocha did not exit/);
  });
});

describe("the result of a batch", () => {
  const folder = temporaryFolder();
  const passing = 'describe("a", () => { it("passes", () => {}); it("passes too", () => {}); });';
  const lacksMinio = `
    const { skipIfUnavailable } = require(${JSON.stringify(resolve("test/support/stores/start-or-skip"))});
    const { ToolUnavailableError } = require(${JSON.stringify(resolve("tools/toolchain/provide-tool"))});
    const error = new ToolUnavailableError({ name: "minio", remedy: "install micromamba" }, "no MinIO");
    describe("b", () => {
      before(function () { return skipIfUnavailable(this, "minio", Promise.reject(error)); });
      it("needs MinIO", () => {});
    });`;

  /** Runs a passing file and a second one. */
  async function run(second: string, { CI = "", forbidsSkips = false } = {}) {
    const files = Object.entries({ "first.test.js": passing, "second.test.js": second }).map(
      ([name, code]) => {
        const file = join(realpathSync(folder()), name);
        writeFileSync(file, code);
        return relative(".", file);
      },
    );
    const options = { log: join(folder(), "mocha.log"), summarizes: true, forbidsSkips };
    const { output } = await startFixture("run-batch.ts", files, {
      CI,
      BATCH_OPTIONS: JSON.stringify(options),
    }).ended;
    return { passed: output.filter((line) => line.startsWith("passed: ")), end: output.slice(-2).join("\n") };
  }

  it("names the files without a failure, for --resume", async () => {
    const { passed } = await run(
      'describe("b", () => { it("passes", () => {}); it("fails", () => { throw 1; }); });',
    );
    assert.deepEqual(passed, ["passed: first.test.js 2"]);
  });

  it("names no file after the failure of a shared hook", async () => {
    assert.deepEqual((await run('after(() => { throw new Error("no"); });')).passed, []);
  });

  it("names a missing tool, and does not count the skipped file as passed", async () => {
    assert.deepEqual(await run(lacksMinio), {
      passed: ["passed: first.test.js 2"],
      end: "Skipped the tests that need minio (install micromamba).\n2 passed, 0 failed",
    });
  });

  it("is a failure for a missing tool in CI, and for any skip in npm test", async () => {
    assert.match((await run(lacksMinio, { CI: "true" })).end, /2 passed, 1 failed$/);
    const skips = 'describe("b", () => { it("skips", function () { this.skip(); }); });';
    assert.match((await run(skips, { forbidsSkips: true })).end, /2 passed, 1 failed$/);
  });
});
