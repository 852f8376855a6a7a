import assert from "node:assert/strict";
import { Fixtures } from "./support/fixtures";

for (const fixtures of Fixtures.all()) {
  describe(`the fixtures of release ${fixtures.version}`, () => {
    it("cover the 23 dynamic resource types, 5 plugin types and 21 components of the first release", () => {
      const types = [
        ...new Set(fixtures.read("complete").state.deployment.resources.map(({ type }) => type)),
      ];
      assert.ok(fixtures.providers().length >= 23);
      assert.ok(types.filter((type) => type.startsWith("cosi:index:")).length >= 5);
      assert.ok(types.filter((type) => /^cosi:(?!index:)/.test(type)).length >= 21);
    });

    it("expect empty previews of the complete stack", () => {
      const { preview, previewAfterRefresh } = fixtures.read("complete").expected;
      assert.deepEqual([...preview, ...previewAfterRefresh], []);
    });

    it("include a failed create, a failed grant and an account that awaits its revocation", () => {
      const { resources } = fixtures.read("interrupted").state.deployment;
      assert.ok(resources.some(({ type, initErrors }) => type.endsWith("/cosi:Bucket") && initErrors));
      assert.ok(resources.some(({ type, initErrors }) => type.endsWith("/cosi:BucketAccess") && initErrors));
      assert.ok(resources.some((each) => each.type.endsWith("/cosi:BucketAccess") && each.delete));
    });

    it("contain no path of the recording machine", () => {
      for (const name of ["complete", "interrupted", "drivers"] as const) {
        const text = JSON.stringify(fixtures.read(name));
        assert.deepEqual(
          text.match(/(\/(tmp|home|root|Users|var\/folders|node_modules|dist)\/|file:\/\/)[^"]*/g),
          null,
        );
      }
    });
  });
}
