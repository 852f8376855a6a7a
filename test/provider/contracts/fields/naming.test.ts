import assert from "node:assert/strict";
import fc from "fast-check";
import { computedName, nameProblem } from "../../../../provider/contracts/fields/naming";

describe("computedName", () => {
  it("starts with the readable part of the logical name", () => {
    assert.match(computedName("seed", "Photos of_2024!", {}), /^photos-of-2024-[0-9a-f]{16}$/);
    assert.match(computedName("seed", "漢字", {}), /^x-[0-9a-f]{16}$/);
    assert.match(computedName("seed", "", {}), /^x-[0-9a-f]{16}$/);
  });

  it("is stable across releases [CASE-P26]", () => {
    const identity = { parent: undefined, driverName: "d.example", parameters: { b: "2", a: "1" } };
    const pinned = "photos-0e2cf6ba3af8edae";
    assert.equal(computedName("00ff", "photos", identity), pinned);
    const reordered = { parameters: { a: "1", b: "2" }, driverName: "d.example" };
    assert.equal(computedName("00ff", "photos", reordered), pinned);
  });

  it("is valid for every driver, for any logical name", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: "binary", maxLength: 200 }), fc.string(), (logicalName, seed) => {
        const name = computedName(seed, logicalName, {});
        assert.match(name, /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])$/);
        assert.equal(nameProblem(name, {}), undefined);
      }),
    );
  });

  it("differs if the seed, logical name or identity differs", async () => {
    const tuple = fc.tuple(fc.string(), fc.string(), fc.dictionary(fc.string(), fc.string()));
    await fc.assert(
      fc.property(tuple, tuple, (left, right) => {
        fc.pre(JSON.stringify(left) !== JSON.stringify(right));
        const same = computedName(...left) === computedName(...right);
        // Key order does not affect the identity.
        assert.equal(same, left[0] === right[0] && left[1] === right[1] && sameMap(left[2], right[2]));
      }),
    );
    assert.notEqual(computedName("a", "bc", {}), computedName("ab", "c", {}));
    const long = "n".repeat(80);
    assert.notEqual(computedName("s", `${long}1`, {}), computedName("s", `${long}2`, {}));
  });
});

describe("nameProblem", () => {
  it("accepts names that are left to the driver to validate", () => {
    for (const name of ["a", "A", "0", "a.b", "a..b", "A-b.C", "n".repeat(63)]) {
      assert.equal(nameProblem(name, {}), undefined, name);
    }
  });

  it("rejects the rest with the rule and the name", () => {
    for (const [name, text] of [
      ["", /^is empty/],
      ["n".repeat(64), /^has 64 characters, .* 63\. Shorten "n{64}"/],
      ["-a", /"-a", but must consist of/],
      ["a.", /"a\.", but must consist of/],
      ["a_b", /"a_b", but must consist of/],
      ["a b", /"a b", but must consist of/],
      ["é", /"é", but must consist of/],
      ["a\n", /must consist of/],
    ] as const) {
      assert.match(nameProblem(name, {}) ?? "", text);
    }
  });

  it("validates the length of a deployment's name, but not its format [DEP-039]", () => {
    const driver = { contract: "deployment.v1alpha1" } as const;
    for (const name of ["a", "-a", "a_b", "Orders DB", "é", "n".repeat(63), "é".repeat(63)]) {
      assert.equal(nameProblem(name, driver), undefined, name);
    }
    // 43 characters of three bytes.
    for (const [name, text] of [
      ["", /^is empty/],
      ["n".repeat(64), /^has 64 characters, .* limit is 63/],
      ["漢".repeat(43), /129 bytes.*128/],
    ] as const) {
      assert.match(nameProblem(name, driver) ?? "", text);
    }
    assert.equal(nameProblem("漢".repeat(43), { ...driver, largeFields: true }), undefined);
  });
});

function sameMap(left: Record<string, string>, right: Record<string, string>): boolean {
  const keys = Object.keys(left);
  return (
    keys.length === Object.keys(right).length &&
    keys.every((key) => Object.hasOwn(right, key) && left[key] === right[key])
  );
}
