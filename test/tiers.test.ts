import assert from "node:assert/strict";
import { basename } from "node:path";
import { soakFiles, testFiles, tierOf } from "./tiers";

describe("the test tiers", () => {
  it("follow from a file's name, and otherwise from its folder", () => {
    assert.equal(tierOf("test/provider/new.test.ts"), "test:unit");
    assert.equal(tierOf("test/provider/new.integration.test.ts"), "test:integration");
    assert.equal(tierOf("test/provider/new.full.test.ts"), "test:full");
    assert.equal(tierOf("test/integration/recovery/new.smoke.test.ts"), "test");
    assert.equal(tierOf("test/integration/recovery/new.test.ts"), "test:integration");
    assert.equal(tierOf("test/compat/integration/new.full.test.ts"), "test:full");
  });

  it("have no file with a misspelled tier in its name", () => {
    const names = /^[^.]+(\.(smoke|integration|full))?\.test\.ts$/;
    assert.deepEqual(
      testFiles("test:full").filter((file) => !names.test(basename(file))),
      [],
    );
  });

  it("leave a file named .soak to the soak run, with the tools of test:full", () => {
    const file = "test/integration/models/cosi-2020-07/many.soak.test.ts";
    assert.deepEqual(
      [soakFiles().includes(file), testFiles("test:full").includes(file), tierOf(file)],
      [true, false, "test:full"],
    );
  });

  it("give the gate every file that is not named .full, once", () => {
    assert.deepEqual(
      [...testFiles("test"), ...testFiles("test:integration")].sort(),
      testFiles("test:full").filter((file) => !file.endsWith(".full.test.ts")),
    );
  });
});
