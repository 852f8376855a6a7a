import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { Page } from "../../support/docs/page";
import { runProgram } from "../../support/packaging/installed-package";
import {
  assertKubernetesProgramWorks,
  assertSmallestProgramWorks,
} from "../../support/packaging/readme-program";
import { npm12Shell, pinnedKubernetes } from "../../support/packaging/shell";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { temporaryFolder } from "../../tools/fixtures/temporary-folder";

const repository = path.join(__dirname, "..", "..", "..");

describe("installing from a fresh clone with npm 12", function () {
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

  const routes = [
    { route: "a tarball", page: "README.md", command: "npm pack", usesCluster: true },
    {
      route: "a git URL",
      page: "docs/installation.md",
      command: "git+file:",
      usesCluster: false,
    },
  ];
  for (const { route, page, command, usesCluster } of routes) {
    it(`runs a program ${usesCluster ? "with" : "without"} a cluster after the documented install from ${route}`, async function () {
      const documented = new Page(page).blocks("sh").find((block) => block.includes(command));
      assert.ok(documented !== undefined);
      const project = path.join(folder(), "project");
      fs.mkdirSync(project);
      const shell = await skipIfUnavailable(this, "npm 12", npm12Shell());
      await withoutTools(() => shell.run(documented.replace("/path/to/pulumi-cosi", clone()), project));
      if (usesCluster) {
        await shell.run(`npm install ${pinnedKubernetes}`, project);
        await assertKubernetesProgramWorks(project);
      } else {
        await assertSmallestProgramWorks(project);
      }
    });
  }
});
