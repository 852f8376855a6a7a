import assert from "node:assert/strict";
import { driver, found, languages, step, unknownText } from "./steps";

for (const [language, typeOf] of Object.entries(languages)) {
  describe(`the review of a replacement that changes the policy (${language})`, () => {
    const bucket = (name: string, deletionPolicy: string) => ({ driver, name, deletionPolicy });

    for (const [before, after, category] of [
      ["Delete", "Retain", "orphaned-data"],
      ["Retain", "Delete", "orphaned-data"],
      ["Delete", unknownText, "data-loss"],
    ] as const) {
      it(`reports ${category} for ${before} to ${after === unknownText ? "an unknown value" : after}`, () => {
        const replaced = step("replace", typeOf("Bucket"), "b", bucket("old", before), bucket("new", after));
        assert.deepEqual(found(replaced), [`${category} Bucket b`]);
      });
    }
  });
}
