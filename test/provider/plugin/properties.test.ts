import assert from "node:assert/strict";
import { runtime } from "@pulumi/pulumi";
import { fromStruct, toStruct } from "../../../provider/plugin/properties";

describe("a resource among the plugin's inputs", () => {
  const urnOf = (type: string) => `urn:pulumi:test::shop::my:index:Parent$${type}::photos`;
  const cases = [
    [
      "a component from YAML, which adds an unknown id",
      "cosi:index:AppBucket",
      "",
      urnOf("cosi:index:AppBucket"),
    ],
    ["another package's component", "other:index:Thing", undefined, urnOf("other:index:Thing")],
    ["a custom resource", "cosi:index:Bucket", "photos-1", "photos-1"],
    ["a custom resource in its first preview", "cosi:index:Bucket", "", runtime.unknownValue],
  ] as const;

  for (const [title, type, id, expected] of cases) {
    it(`is read as its URN or id: ${title}`, () => {
      const bucket = { [runtime.specialSigKey]: runtime.specialResourceSig, urn: urnOf(type), id };
      assert.deepEqual(fromStruct(toStruct({ bucket, others: [{ bucket }] })), {
        bucket: expected,
        others: [{ bucket: expected }],
      });
    });
  }
});
