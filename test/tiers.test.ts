import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { exceptions, tierOf } from "./tiers";

describe("the test tiers", () => {
  it("name only files and folders that exist", () => {
    const entries = Object.values(exceptions).flat();
    assert.deepEqual(
      entries.filter((entry) => !existsSync(`test/${entry}`) && !existsSync(`test/${entry}.test.ts`)),
      [],
    );
  });

  it("assign a file by the most specific entry", () => {
    assert.equal(tierOf("test/provider/new.test.ts"), "test:unit");
    assert.equal(tierOf("test/integration/recovery/kills-new.test.ts"), "test");
    assert.equal(tierOf("test/integration/recovery/kills/new.test.ts"), "test:full");
    assert.equal(tierOf("test/integration/recovery/kills/basic.test.ts"), "test");
  });
});
