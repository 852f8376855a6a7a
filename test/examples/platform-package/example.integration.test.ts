import assert from "node:assert/strict";
import * as path from "node:path";
import { npm } from "../../support/packaging/installed-package";

const example = path.join(__dirname, "../../../examples/platform-package");

describe("the platform package example", function () {
  this.timeout(240_000);

  it("passes its own tests using only mocks", async () => {
    const printed = await npm(["test"], example);
    assert.match(printed, /7 passing/);
    assert.doesNotMatch(printed, /failing/);
  });
});
