import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, relative } from "node:path";
import { testFiles } from "./tiers";

/** Folders whose tests have no source folder. */
const NOT_MIRRORED = /^(compat|integration|support)(\/|$)/;

describe("the test layout", () => {
  it("has a source folder for each folder of unit tests", () => {
    const folders = new Set(testFiles("test:full").map((file) => dirname(relative("test", file))));
    assert.deepEqual(
      [...folders].filter((folder) => !NOT_MIRRORED.test(folder) && !existsSync(folder)),
      [],
    );
  });

  it("has each integration test in a folder that test/README.md lists", () => {
    const [, section = ""] =
      /^## Integration tests$(.*?)^## /ms.exec(readFileSync("test/README.md", "utf8")) ?? [];
    assert.deepEqual(
      readdirSync("test/integration")
        .filter((name) => !name.startsWith("."))
        .sort(),
      [...section.matchAll(/^\| `(.+?)\/` \|/gm)].map(([, folder]) => folder),
    );
  });
});
