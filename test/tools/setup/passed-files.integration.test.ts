import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassedFiles } from "../../../tools/setup/passed-files";
import { temporaryFolder } from "../fixtures/temporary-folder";

describe("the files that --resume leaves out", () => {
  const folder = temporaryFolder();
  const file = "test/some.test.ts";
  const git = (...args: string[]) => execFileSync("git", args, { cwd: folder(), stdio: "pipe" });
  const author = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
  const commit = () =>
    git(...author, "commit", "--no-gpg-sign", "--no-verify", "--allow-empty", "-m", "Test");
  const write = (name: string, text: string) => {
    writeFileSync(join(folder(), name), text);
  };
  const open = (stores = "minio") => PassedFiles.open(folder(), [stores]);

  beforeEach(async () => {
    git("init");
    write(".gitignore", ".setup\n");
    write("tracked.ts", "1");
    git("add", "--all");
    commit();
    write("untracked.ts", "1");
    (await open()).record(file, 7);
  });

  it("are those that an earlier run recorded on the same sources, until a new run starts", async () => {
    const passed = await open();
    assert.deepEqual([passed.testsOf(file), passed.testsOf("test/other.test.ts")], [7, undefined]);
    passed.forget(file);
    assert.equal((await open()).testsOf(file), undefined);
  });

  it("are none after a commit", async () => {
    commit();
    assert.equal((await open()).testsOf(file), undefined);
  });

  for (const name of ["tracked.ts", "untracked.ts"]) {
    it(`are none after an edit of ${name}`, async () => {
      write(name, "2");
      assert.equal((await open()).testsOf(file), undefined);
    });
  }

  it("are none for other stores", async () => {
    assert.equal((await open("garage")).testsOf(file), undefined);
  });

  it("are none outside a git checkout", async () => {
    rmSync(join(folder(), ".git"), { recursive: true });
    write(".git", "not a repository");
    (await open()).record(file, 7);
    assert.equal((await open()).testsOf(file), undefined);
  });
});
