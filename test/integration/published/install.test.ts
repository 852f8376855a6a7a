import assert from "node:assert/strict";
import { npm, pack } from "../../support/end-to-end/installed-package";
import { assertReadmeProgramWorks, installProject } from "../../support/published/readme-program";
import {
  assertTypeChecks,
  templateDependencies,
  writeTemplateConfig,
} from "../../support/published/template";
import { temporaryFolder } from "../../tools/fixtures/temporary-folder";

describe("the tarball of the current build in a project like Pulumi's TypeScript template", function () {
  this.timeout(400_000);
  const folder = temporaryFolder();

  it("shares the project's newer @pulumi/kubernetes, runs the README's program and type-checks", async () => {
    const { file } = await pack(folder());
    const others = ["@pulumi/kubernetes@^4.29.0", "@pulumi/policy", ...templateDependencies];
    const project = await installProject(folder(), file, ...others, "--ignore-scripts");
    const copies = await npm(["ls", "@pulumi/kubernetes", "--all", "--parseable"], project);
    assert.equal(copies.trim().split("\n").length, 1, copies);
    writeTemplateConfig(project);
    await assertReadmeProgramWorks(project);
    await assertTypeChecks(project);
  });
});
