import assert from "node:assert/strict";
import { findingsOf, languages, secretOfState, step, unknownText } from "./steps";

for (const [language, typeOf] of Object.entries(languages)) {
  describe(`the review of access mode changes (${language})`, () => {
    const access = typeOf("BucketAccess");

    /** Reviews a replacement caused by the parameters or by another input. */
    const said = (before: object, after: object, reasons = ["parameters"]): string[] => {
      const replaced = { ...step("replace", access, "a", before, after), replaceReasons: reasons };
      return findingsOf(replaced)
        .filter(({ category }) => category === "access-widening")
        .map(({ what }) => what);
    };
    const mode = (accessMode: unknown) => ({ parameters: { accessMode } });

    it("reports a wider mode but not a narrower one", () => {
      assert.deepEqual(said(mode("ro"), mode("rw")), ["the account can read and write (accessMode rw)"]);
      assert.deepEqual(said(mode("ro"), {}), ["the account can read and write (accessMode is unset)"]);
      assert.deepEqual(said(mode("rw"), mode("ro")), []);
      assert.deepEqual(said(mode("theirs"), mode("others")), []);
    });

    it("reports widening if the preview hides the new or old mode", () => {
      const isHidden = ["the account may get more access (the preview does not show accessMode)"];
      for (const word of ["[secret]", secretOfState, unknownText]) {
        assert.deepEqual(said(mode("ro"), mode(word)), isHidden);
        assert.deepEqual(said(mode(word), mode(word)), isHidden);
        assert.deepEqual(said(mode(word), mode("ro")), [
          "the account may get more access (the preview does not show the previous accessMode)",
        ]);
        assert.deepEqual(said(mode(word), mode("private")), []);
      }
      assert.deepEqual(said({ parameters: {} }, { parameters: "[secret]" }), [
        "the account may get more access (the preview does not show parameters)",
      ]);
    });

    it("ignores a hidden mode if another input causes the replacement", () => {
      assert.deepEqual(said(mode("[secret]"), mode("[secret]"), ["bucketId"]), []);
    });
  });
}
