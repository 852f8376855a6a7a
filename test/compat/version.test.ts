import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { fieldAt } from "../../provider/kubernetes/fields";
import { Checkout } from "./support/checkout";
import { Fixtures } from "./support/fixtures";

describe("the package's version", () => {
  const { root, manifest } = Checkout.current;
  const { version } = manifest;
  const sections: string[] =
    fs.readFileSync(path.join(root, "CHANGELOG.md"), "utf8").match(/(?<=^## ).*/gm) ?? [];
  const releases = Fixtures.all().reverse();

  it('is the next one with "-dev" while the changelog has an Unreleased section, and otherwise the last release', () => {
    if (sections[0] === "Unreleased") {
      assert.match(version, /^\d+\.\d+\.\d+-dev$/);
      assert.ok(releases[0]?.isBefore(version.replace("-dev", "")), `${version} is already released`);
    } else assert.equal(version, releases[0]?.version);
  });

  it("is the same in the lock file", () => {
    const lock = Checkout.current.readJson("package-lock.json");
    assert.equal(fieldAt(lock, "version"), version);
    assert.equal(fieldAt(lock, "packages", "", "version"), version);
  });

  it("has a dated changelog section and fixtures for each release", () => {
    assert.deepEqual(
      sections
        .filter((title) => title !== "Unreleased")
        .map((title) => /^(\S+) - \d{4}-\d\d-\d\d$/.exec(title)?.[1]),
      releases.map((release) => release.version),
    );
  });
});
