import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { Page } from "../../support/docs/page";
import { npm, pack } from "../../support/packaging/installed-package";
import { assertSmallestProgramWorks, installProject } from "../../support/packaging/readme-program";
import {
  assertTypeChecks,
  templateDependencies,
  writeTemplateConfig,
} from "../../support/packaging/template";
import { temporaryFolder } from "../../tools/fixtures/temporary-folder";

function assertManualIsComplete(installed: string, contents: readonly string[]): void {
  // The reference links to HTML anchors, and the requirements have patterns that look like links.
  const pages = contents
    .filter((file) => /^(?!docs\/reference\/|test\/requirements\/).*\.md$/.test(file))
    .map((file) => new Page(file, installed));
  assert.ok(pages.length > 25);
  assert.deepEqual(
    pages.flatMap((page) => page.links().flatMap((target) => page.brokenLink(target) ?? [])),
    [],
  );
}

function assertDeclarationsArePublic(installed: string, contents: readonly string[]): void {
  const declarations = contents.filter((file) => file.endsWith(".d.ts"));
  assert.ok(declarations.length > 100);
  assert.deepEqual(
    declarations.filter((file) =>
      /@internal|from "\S+\.json"|gen\/libraries/.test(fs.readFileSync(path.join(installed, file), "utf8")),
    ),
    [],
  );
}

describe("the tarball of the current build in a project like Pulumi's TypeScript template", function () {
  this.timeout(400_000);
  const folder = temporaryFolder();

  it("shares the project's newer @pulumi/kubernetes, has working links and no internal declarations, runs a documented program and type-checks", async () => {
    const { file, contents } = await pack(folder());
    const others = ["@pulumi/kubernetes@^4.29.0", "@pulumi/policy", ...templateDependencies];
    const project = await installProject(folder(), file, ...others, "--ignore-scripts");
    const copies = await npm(["ls", "@pulumi/kubernetes", "--all", "--parseable"], project);
    assert.equal(copies.trim().split("\n").length, 1, copies);
    const installed = path.join(project, "node_modules", "pulumi-cosi");
    assertManualIsComplete(installed, contents);
    assertDeclarationsArePublic(installed, contents);
    writeTemplateConfig(project);
    await assertSmallestProgramWorks(project);
    await assertTypeChecks(project);
  });
});
