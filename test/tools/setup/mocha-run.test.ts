import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createRunFolder } from "../../../tools/local/run-folder";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";
import { startFixture } from "../fixtures/start-fixture";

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
  it("is one line with the subject, the counts and the progress", async () => {
    assert.match(await outputOf(""), /^✓ batch: 1 passed, 0 failed \[1\/2\] {2}[\d.]+ s$/);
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
    assert.match(output, /✗ batch: 1 passed, 1 failed, output in \S*mocha\.log \[1\/2\]/);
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
