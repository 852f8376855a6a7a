import assert from "node:assert/strict";
import { execFile, fork } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { promisify } from "node:util";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";
import { startFixture } from "../fixtures/start-fixture";

const root = path.join(__dirname, "..", "..", "..");

describe("a mocha run", () => {
  let folder: string;

  beforeEach(() => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "counting-reporter-"));
  });

  afterEach(() => {
    fs.rmSync(folder, { recursive: true });
  });

  const mocha = path.join(root, "node_modules", "mocha", "bin", "mocha.js");

  const argumentsFor = (test: string): string[] => {
    const file = path.join(folder, "some.test.js");
    fs.writeFileSync(file, test);
    const reporter = path.join(root, "tools", "setup", "counting-reporter.ts");
    const options = ["--no-config", "--require", typescriptLoader, "--reporter", reporter];
    return [...options, "--reporter-option", "endWithinMs=500", file];
  };

  const run = (test: string): Promise<{ stdout: string; stderr: string }> =>
    promisify(execFile)(process.execPath, [mocha, ...argumentsFor(test)], { cwd: root });

  it("succeeds if its tests release all their resources", async () => {
    assert.match((await run('it("passes", () => {});')).stdout, /1 passing/);
  });

  it("sends its parent each failure's test, file and reason at once, and the counts at the end", async () => {
    const test =
      'describe("two", () => { it("is one", () => { throw new Error("it is\\nnot"); }); it("passes", () => {}); });';
    const child = fork(mocha, argumentsFor(test), { cwd: root, silent: true });
    const told: unknown[] = [];
    child.on("message", (message) => told.push(message));
    await once(child, "close");
    const { failures, cpuSeconds, ...counts } = told.pop() as { failures: string[]; cpuSeconds: number };
    assert.ok(cpuSeconds > 0);
    const file = fs.realpathSync(path.join(folder, "some.test.js"));
    assert.deepEqual(told, [{ failure: failures[0], file }]);
    assert.deepEqual(counts, { passed: 1, failed: 1, passedByFile: { [path.relative(root, file)]: 1 } });
    assert.equal(failures.length, 1);
    assert.match(
      failures[0] ?? "",
      /^two is one\n.*some\.test\.js\nError: it is\nnot\n +at .*some\.test\.js:1/,
    );
  });

  it("records the elapsed and CPU seconds of each file", async () => {
    const times = path.join(folder, "times.tsv");
    const work = "const { user } = process.cpuUsage(); while (process.cpuUsage().user < user + 200_000);";
    const args = argumentsFor(
      `describe("a", () => { describe("b", () => { it("works", () => { ${work} }); }); });`,
    );
    await promisify(execFile)(process.execPath, [
      mocha,
      "--timeout=0",
      "--reporter-option",
      `times=${times}`,
      ...args,
    ]);
    assert.match(fs.readFileSync(times, "utf8"), /^\d+\.\d\t\S+some\.test\.js\t(?!0\.[01])\d+\.\d\n$/);
  });

  it("fails instead of hanging, and names the resource that a test leaked", async () => {
    const test =
      'it("leaves a server", (done) => void require("node:net").createServer().listen(0, "127.0.0.1", done));';
    await assert.rejects(run(test), (error: unknown) => {
      assert.ok(error instanceof Error && "code" in error && "stderr" in error);
      assert.equal(error.code, 70);
      assert.match(String(error.stderr), /mocha did not exit .*TCPServerWrap/);
      return true;
    });
  });

  it("names a leaked handle and the test files in the error for the summary", async () => {
    const file = path.join(folder, "timer.test.js");
    fs.writeFileSync(file, 'it("leaves a timer", () => void setInterval(() => {}, 1000));');
    const batch = startFixture("run-batch.ts", [file, "--reporter-option", "endWithinMs=500"]);
    const { output } = await batch.ended;
    assert.match(output.join("\n"), /^Error: mocha did not exit .*Timeout.* in:\n.*timer\.test\.js$/m);
  });
});
