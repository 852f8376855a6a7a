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

    it("expect empty previews of the stacks that were not interrupted", () => {
      for (const name of fixtures.settledStacks()) {
        const { preview, previewAfterRefresh } = fixtures.read(name).expected;
        assert.deepEqual([...preview, ...previewAfterRefresh], [], name);
      }
    });

    it("include a failed create, a failed grant and an account that awaits its revocation", () => {
      const { resources } = fixtures.read("interrupted").state.deployment;
      assert.ok(resources.some(({ type, initErrors }) => type.endsWith("/cosi:Bucket") && initErrors));
      assert.ok(resources.some(({ type, initErrors }) => type.endsWith("/cosi:BucketAccess") && initErrors));
      assert.ok(resources.some((each) => each.type.endsWith("/cosi:BucketAccess") && each.delete));
    });

    it("contain no path of the recording machine", () => {
      for (const name of [...fixtures.settledStacks(), "interrupted", "drivers"] as const) {
        const text = JSON.stringify(fixtures.read(name));
        assert.deepEqual(
          text.match(/(\/(tmp|home|root|Users|var\/folders|node_modules|dist)\/|file:\/\/)[^"]*/g),
          null,
        );
      }
    });
  });
}

describe("the fixtures of release 0.2.0", () => {
  const fixtures = new Fixtures("0.2.0");

  it("cover all of its 27 providers", () => {
    assert.equal(fixtures.providers().length, 27);
  });

  for (const name of ["minio", "garage", "ceph"] as const) {
    it(`include the ownership records and settings on ${name}`, () => {
      const { users, settings } = fixtures.read(name).store;
      assert.ok(Object.keys(users).length >= 2);
      for (const user of Object.entries(users)) assert.match(JSON.stringify(user), /cosi_record/);
      assert.equal(settings?.["logs"]?.rules?.[0]?.Expiration?.Days, 30);
    });
  }
});
