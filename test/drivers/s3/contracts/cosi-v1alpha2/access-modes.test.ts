import assert from "node:assert/strict";
import { withRequestedMode } from "../../../../../drivers/s3/contracts/cosi-v1alpha2/access-modes";
import { Mode, requested } from "../../support/v1alpha2-client";

const { ANY, READ_WRITE, READ_ONLY, WRITE_ONLY, UNKNOWN } = Mode;
const ofClass = (mode?: string) =>
  new Map([["prefix", "a/"], ...(mode === undefined ? [] : [["accessMode", mode] as const])]);
const rejected = (message: RegExp) => ({ kind: "invalid-argument", message });

describe("the mode of a grant in cosi.v1alpha2", () => {
  for (const [limit, objects, granted] of [
    [undefined, READ_WRITE, undefined],
    [undefined, READ_ONLY, "ro"],
    [undefined, WRITE_ONLY, "wo"],
    ["rw", READ_WRITE, "rw"],
    ["rw", READ_ONLY, "ro"],
    ["rw", WRITE_ONLY, "wo"],
    ["ro", READ_WRITE, "ro"],
    ["ro", READ_ONLY, "ro"],
    ["wo", READ_WRITE, "wo"],
    ["wo", WRITE_ONLY, "wo"],
  ] as const) {
    it(`is ${granted ?? "the default"} for ${Mode[objects]} in a class with ${limit ?? "no mode"}`, () => {
      for (const metadata of [ANY, READ_WRITE, objects])
        assert.deepEqual(
          withRequestedMode(ofClass(limit), requested("b", objects, metadata)),
          ofClass(granted),
        );
    });
  }

  it("grants nothing for ANY, whatever the class allows [OS2-010] [OS2-039]", () => {
    for (const limit of [undefined, "rw", "ro", "wo"]) {
      const grant = () => withRequestedMode(ofClass(limit), requested("b", ANY, READ_WRITE));
      assert.throws(grant, rejected(/no mode for objects.* with accessModes\.objectData$/));
    }
  });

  it("grants nothing if the class and the request have no right in common", () => {
    const grant = (limit: string, objects: Mode) => () =>
      withRequestedMode(ofClass(limit), requested("b", objects));
    assert.throws(grant("ro", WRITE_ONLY), rejected(/only ReadOnly.* for WriteOnly.* objectData: ReadOnly/));
    assert.throws(grant("wo", READ_ONLY), rejected(/only WriteOnly.* for ReadOnly.* objectData: WriteOnly/));
  });

  it("is never wider than the mode for the objects' metadata", () => {
    const bucket = requested("b", READ_WRITE, READ_ONLY);
    assert.throws(() => withRequestedMode(ofClass(), bucket), rejected(/objectMetadata: ReadWrite$/));
    assert.deepEqual(withRequestedMode(ofClass("ro"), bucket), ofClass("ro"));
  });

  for (const [field, name] of [
    ["objectDataAccessMode", "object_data_access_mode"],
    ["objectMetadataAccessMode", "object_metadata_access_mode"],
    ["bucketMetadataAccessMode", "bucket_metadata_access_mode"],
  ] as const) {
    it(`rejects a missing or unknown ${name} [OS2-010]`, () => {
      for (const given of [undefined, { mode: UNKNOWN }, { mode: 5 }]) {
        const grant = () => withRequestedMode(ofClass(), { ...requested("b"), [field]: given });
        assert.throws(grant, rejected(new RegExp(`^buckets.${name} `)));
      }
    });
  }
});
