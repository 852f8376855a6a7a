import assert from "node:assert/strict";
import { describeApi } from "./api/describe-api";
import { readReleasedApi } from "./api/released";
import { breakingChanges, parseReport, type Report } from "./api/report";
import { Checkout } from "./support/checkout";
import { Fixtures } from "./support/fixtures";

/** The entries that have broken since the newest release. Each needs an upgrade step in the changelog. */
const announcedBreaks: readonly string[] = [];

/** State keys, and the names of annotations, tags and finalizers. */
const storedFormat = /^(state|name):/;

describe("the public API", function () {
  this.timeout(180_000);
  const releases = Fixtures.all();
  let current: Report;
  before(async () => {
    const providers = new Set(releases.flatMap((fixtures) => fixtures.providers()));
    current = await describeApi(Checkout.current, [...providers]);
  });

  for (const { version } of releases) {
    it(`keeps the stored formats of release ${version}`, () => {
      const stored = [...parseReport(readReleasedApi(version))].filter(([path]) => storedFormat.test(path));
      assert.notEqual(stored.length, 0);
      assert.deepEqual(breakingChanges(new Map(stored), current), []);
    });
  }

  it("has only the announced breaks since the newest release", () => {
    const released = parseReport(readReleasedApi(releases.at(-1)?.version ?? ""));
    const changes = breakingChanges(released, current);
    assert.deepEqual(
      changes.map((change) => change.split(" ")[0]),
      announcedBreaks,
      changes.join("\n"),
    );
  });
});
