import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { createRunFolder, type RunFolder } from "../../../tools/local/run-folder";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";

describe("the TypeScript loader", () => {
  let folder: RunFolder;
  const write = (...lines: string[]) => {
    writeFileSync(join(folder.path, "main.ts"), lines.join("\n"));
  };
  const run = async () => {
    const args = ["--require", typescriptLoader, "main.ts"];
    return (await promisify(execFile)(process.execPath, args, { cwd: folder.path })).stdout.trim();
  };

  beforeEach(async () => {
    folder = await createRunFolder("loader");
  });
  afterEach(() => folder.remove());

  it("loads the compiler only for new content", async () => {
    const hasCompiler = 'Object.keys(require.cache).some((file: string) => file.includes("/esbuild/"))';
    write(`console.log("one", ${hasCompiler});`);
    assert.deepEqual([await run(), await run()], ["one true", "one false"]);
    write(`console.log("two", ${hasCompiler});`);
    assert.equal(await run(), "two true");
  });

  it("keeps the positions of the source in stack traces, also from the cache", async () => {
    write(
      "interface Removed {}",
      "",
      "function fail(_: Removed): Error { return new Error(); }",
      "",
      "console.log(fail({}).stack);",
    );
    for (const stack of [await run(), await run()])
      assert.match(stack, /^Error\n +at fail \(.*\/main\.ts:3:43\)\n.*\/main\.ts:5:13\)/);
  });

  it("lets several processes fill the same entry", async () => {
    write("enum Answer { Yes = 42 }", "console.log(Answer.Yes);");
    assert.deepEqual(await Promise.all([run(), run(), run()]), ["42", "42", "42"]);
  });

  it("reports a syntax error with its position, and does not cache it", async () => {
    write("", "const = 1;");
    await assert.rejects(run(), /main\.ts:2:6: ERROR: Expected identifier/);
    await assert.rejects(run(), /main\.ts:2:6: ERROR: Expected identifier/);
  });
});
