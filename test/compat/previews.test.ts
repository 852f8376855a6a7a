import assert from "node:assert/strict";
import { previewInProcess } from "./in-process/preview";
import { withoutNewAnchors } from "./support/anchors";
import { Fixtures } from "./support/fixtures";

for (const fixtures of Fixtures.all()) {
  describe(`an in-process preview on the state of release ${fixtures.version}`, () => {
    for (const name of fixtures.stacks()) {
      const result = name === "interrupted" ? "plans only the unfinished steps" : "is empty [DATA-010]";
      it(`of the ${name} stack ${result}`, async () => {
        const fixture = fixtures.read(name);
        const steps = await previewInProcess(fixture);
        assert.deepEqual(withoutNewAnchors(fixtures, steps), fixture.expected.preview);
      });
    }
  });
}
