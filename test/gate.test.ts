import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { temporaryFolder } from "./tools/fixtures/temporary-folder";

describe(".ci/run, with a fake npm", () => {
  const folder = temporaryFolder();

  /** The arguments are the shell commands that stand in for the two tiers. */
  function start(quick: string, integration: string) {
    const fake = `#!/bin/sh
case "$CI $*" in
  "true test") ${quick} ;;
  "true run test:integration") ${integration} ;;
  *) exit 9 ;;
esac
`;
    writeFileSync(join(folder(), "npm"), fake, { mode: 0o755 });
    const env = { PATH: [folder(), process.env["PATH"]].join(delimiter) };
    return spawnSync(".ci/run", { env, encoding: "utf8" });
  }

  function run(quick: string, integration: string) {
    const { status, stdout } = start(quick, integration);
    return { status, last: stdout.trimEnd().split("\n").at(-1) };
  }

  it("ends with the sum of both tiers", () => {
    const result = run('echo "1 passed, 0 failed"; echo "3 passed, 0 failed"', 'echo "4 passed, 0 failed"');
    assert.deepEqual(result, { status: 0, last: "7 passed, 0 failed" });
  });

  it("prints the CPU time of both tiers before that", () => {
    const tier = (seconds: number) => `echo "CPU time: ${seconds} s"; echo "1 passed, 0 failed"`;
    assert.match(start(tier(20), tier(300)).stdout, /\nCPU time: 320 s\n2 passed, 0 failed\n$/);
  });

  it("runs the integration tests after a failure, and fails", () => {
    const result = run('echo "3 passed, 2 failed"; exit 1', 'echo "4 passed, 0 failed"');
    assert.deepEqual(result, { status: 1, last: "7 passed, 2 failed" });
  });

  it("counts a failure if a tier prints no total, or crashes after it", () => {
    assert.deepEqual(run("echo nothing", 'echo "4 passed, 0 failed"; exit 1'), {
      status: 1,
      last: "4 passed, 2 failed",
    });
  });
});
