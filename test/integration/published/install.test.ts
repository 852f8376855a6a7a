import assert from "node:assert/strict";
import { npm, pack } from "../../support/end-to-end/installed-package";
import { assertReadmeProgramWorks, installProject } from "../../support/published/readme-program";
import { temporaryFolder } from "../../tools/fixtures/temporary-folder";

describe("installing the tarball of the current build", function () {
  this.timeout(400_000);
  const folder = temporaryFolder();

  it("shares the project's newer @pulumi/kubernetes and runs the README's program", async () => {
    const { file } = await pack(folder());
    const project = await installProject(folder(), file, "@pulumi/kubernetes@^4.29.0", "--ignore-scripts");
    const copies = await npm(["ls", "@pulumi/kubernetes", "--all", "--parseable"], project);
    assert.equal(copies.trim().split("\n").length, 1, copies);
    await assertReadmeProgramWorks(project);
  });
});
