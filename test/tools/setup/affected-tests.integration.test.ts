import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TestSelector, type Sources } from "../../../tools/setup/affected-tests";
import { changedFiles, readSources } from "../../../tools/setup/changed-command";

describe("the tests that a change affects", function () {
  this.timeout(120_000);
  let sources: Sources;
  let selector: TestSelector;

  before(async () => {
    sources = await readSources(process.cwd());
    selector = new TestSelector(sources);
  });

  for (const [title, changed, selected, leftOut] of [
    [
      "an imported module",
      "provider/deletion/decision.ts",
      "provider/resources/deletion-failures",
      "tools/setup/lock",
    ],
    [
      "a test",
      "test/provider/resources/many-buckets.test.ts",
      "provider/resources/many-buckets",
      "provider/resources/deletion-failures",
    ],
    [
      "a driver that tests start",
      "drivers/postgres/main.ts",
      "integration/drivers/postgres/rights",
      "integration/stores/driver",
    ],
    [
      "a module that is loaded by name",
      "provider/models/objectbucket/model.ts",
      "integration/models/objectbucket/delete",
      "tools/setup/lock",
    ],
    [
      "a component that a program uses",
      "components/app/scope.ts",
      "integration/apps/app-bucket/program",
      "tools/setup/lock",
    ],
    [
      "a store's backend",
      "drivers/s3/backends/minio/role-policies.ts",
      "integration/stores/roles",
      "integration/drivers/s3/emptying",
    ],
    ["a command", "cli/review/review.ts", "integration/cli/review/review", "cli/conformance/gaps"],
    [
      "a fixture program",
      "test/tools/fixtures/in-lock.ts",
      "tools/setup/lock",
      "provider/resources/deletion-failures",
    ],
    [
      "a data file",
      "test/support/faults/writes/deployment-static.txt",
      "integration/kubernetes/faults/api-faults.full",
      "provider/resources/deletion-failures",
    ],
    ["a page", "docs/review.md", "docs/pages", "tools/setup/lock"],
  ] as const) {
    it(`are found for ${title}`, () => {
      const { tests, selectingAll } = selector.select([changed]);
      const names = [selected, leftOut].map((name) => `test/${name}.test.ts`);
      assert.deepEqual(
        names.filter((name) => sources.tests.includes(name)),
        names,
      );
      assert.deepEqual([names.filter((name) => tests.includes(name)), selectingAll], [[names[0]], []]);
    });
  }

  it("are all for the dependencies and for an unknown file, and none without a change", () => {
    for (const file of ["package-lock.json", ["unknown", "file"].join(".")])
      assert.deepEqual(selector.select([file]), { tests: sources.tests, selectingAll: [file] });
    assert.deepEqual(selector.select([]).tests, []);
  });

  it("run on one store only if nothing but its backend changed", () => {
    const garage = "drivers/s3/backends/garage/api.ts";
    assert.deepEqual(selector.select([garage, "CHANGELOG.md"]).stores, ["garage"]);
    assert.equal(selector.select([garage, "drivers/s3/core/buckets.ts"]).stores, undefined);
  });
});

describe("the files changed since a commit", () => {
  it("include committed, edited, deleted and new files, but not later changes of that branch", () => {
    const cwd = mkdtempSync(join(tmpdir(), "changed-"));
    const git = (...args: string[]) =>
      execFileSync(
        "git",
        ["-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false", ...args],
        { cwd, stdio: "pipe" },
      );
    const commit = (...files: string[]) => {
      for (const file of files) writeFileSync(join(cwd, file), file);
      git("add", ".");
      git("commit", "-m", "Add files");
    };
    try {
      git("init", "-b", "main");
      commit("same", "edited", "deleted");
      commit("upstream");
      git("checkout", "-b", "work", "HEAD~");
      commit("committed");
      for (const file of ["edited", "new"]) writeFileSync(join(cwd, file), "other");
      rmSync(join(cwd, "deleted"));
      assert.deepEqual(changedFiles(cwd, "main"), ["committed", "deleted", "edited", "new"]);
      assert.throws(
        () => changedFiles(cwd, "@{upstream}"),
        /Cannot compare with "@\{upstream\}". Name a commit/,
      );
    } finally {
      rmSync(cwd, { recursive: true });
    }
  });
});
