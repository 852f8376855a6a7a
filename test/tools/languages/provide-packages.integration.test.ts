import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";
import { providedToolsVariable } from "../../../tools/toolchain/inside-tests";
import { temporaryFolder } from "../fixtures/temporary-folder";

const python = 'require("./tools/languages/provide-packages").providePythonPackages()';
const go = 'require("./tools/languages/provide-packages").provideGoPackages()';
const npm = 'require("./tools/azurite/provide-azurite").provideAzurite()';

const withoutVenv = {
  python3: '[ "$1" = --version ] && echo Python 3.15.1 || { echo no ensurepip; exit 1; }',
};
const withoutModules = { go: '[ "$1" = env ] || { echo no module >&2; exit 1; }' };
const inTest = { [providedToolsVariable]: "*" };

describe("packages that a machine cannot provide", () => {
  const folder = temporaryFolder();

  /** Runs in a process of its own, with an empty cache and only the given shell scripts on PATH. */
  function errorOf(call: string, programs: Record<string, string>, variables: object): string {
    for (const [name, script] of Object.entries(programs))
      writeFileSync(join(folder(), name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const script = `${call}.catch((error) => console.log(String(error)))`;
    const env = { PATH: folder(), PULUMI_COSI_CACHE: folder(), ...variables };
    return execFileSync(process.execPath, ["-r", typescriptLoader, "-e", script], { env, encoding: "utf8" });
  }

  for (const [what, call, programs, variables, reason] of [
    ["Python is missing", python, {}, {}, /python3 is not on your PATH/],
    ["Python lacks its venv module", python, withoutVenv, {}, /no ensurepip/],
    ["a test finds no virtual environment", python, withoutVenv, inTest, /not in the cache/],
    ["Go is missing", go, {}, {}, /go cannot be started/],
    ["a test finds no Go modules", go, withoutModules, inTest, /no module/],
    ["npm fails", npm, { npm: "echo no registry; exit 1" }, {}, /no registry/],
    ["a test finds no npm packages", npm, {}, inTest, /not in the cache/],
  ] as const) {
    it(`are unavailable if ${what}`, () => {
      const text = errorOf(call, programs, variables);
      assert.match(text, /^ToolUnavailableError: /);
      assert.match(text, reason);
    });
  }

  it("fail a test whose tier does not list them", () => {
    for (const call of [python, go])
      assert.match(errorOf(call, {}, { [providedToolsVariable]: "weed" }), /^Error: .*required-tools\.ts/);
  });
});
