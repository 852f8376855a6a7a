import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { npm, runProgram } from "../../support/end-to-end/installed-package";
import { assertReadmeProgramWorks, installProject } from "../../support/published/readme-program";
import { temporaryFolder } from "../../tools/fixtures/temporary-folder";

const repository = path.join(__dirname, "..", "..", "..");

describe("installing from a fresh clone", function () {
  this.timeout(900_000);
  const folder = temporaryFolder();
  const clone = (): string => path.join(folder(), "clone");

  async function git(...args: string[]): Promise<void> {
    const { code, text } = await runProgram("git", args, { cwd: clone() });
    assert.equal(code, 0, text);
  }

  /** Runs `work` with an empty tool cache, and checks that no tool was downloaded or built into it. */
  async function withoutTools<T>(work: () => Promise<T>): Promise<T> {
    const previous = process.env["PULUMI_COSI_CACHE"];
    const cache = path.join(folder(), "tools");
    process.env["PULUMI_COSI_CACHE"] = cache;
    try {
      const result = await work();
      assert.equal(fs.existsSync(cache), false);
      return result;
    } finally {
      if (previous === undefined) delete process.env["PULUMI_COSI_CACHE"];
      else process.env["PULUMI_COSI_CACHE"] = previous;
    }
  }

  // Commits the working tree to a new repository, so that uncommitted changes are tested too.
  beforeEach(async () => {
    fs.mkdirSync(clone());
    await git("init");
    await git("--work-tree", repository, "add", "--all");
    await git(
      "-c",
      "user.name=test",
      "-c",
      "user.email=test@example.com",
      "commit",
      "--no-gpg-sign",
      "-qm",
      "Test",
    );
    await git("reset", "--hard");
    for (const built of ["dist", "gen", "node_modules"])
      assert.equal(fs.existsSync(path.join(clone(), built)), false);
  });

  it("works from a git URL", async () => {
    const url = `git+${pathToFileURL(clone()).href}`;
    await assertReadmeProgramWorks(await withoutTools(() => installProject(folder(), url)));
  });

  it("works from npm pack, which prints only the tarball's name", async () => {
    const printed = await withoutTools(() => npm(["pack", "--silent", "--prefer-offline"], clone()));
    assert.match(printed, /^pulumi-cosi-\S+\.tgz\n$/);
    await assertReadmeProgramWorks(await installProject(folder(), path.join(clone(), printed.trim())));
  });
});
