import assert from "node:assert/strict";
import { ExportedState } from "../../../provider/run/stack-state";

describe("the old keys that Pulumi drops without a delete", () => {
  const retains = (name: string, type: string, entry: object) =>
    new ExportedState([
      { type: `pulumi-nodejs:dynamic/cosi${type}`, retainOnDelete: true, ...entry },
    ]).retainsAccess(name);
  const rotated = { id: "uid", outputs: { name: "photos", objectName: "photos-r1" } };

  it("are found by the name of their account, or of their object in controller mode", () => {
    assert.equal(retains("photos-r1", ":BucketAccess", { id: "photos-r1" }), true);
    assert.equal(retains("photos-r1", "/controller:BucketAccess", rotated), true);
    assert.equal(retains("photos", "/controller:BucketAccess", rotated), false);
    assert.equal(
      retains("photos-r1", "/controller:BucketAccess", { ...rotated, retainOnDelete: false }),
      false,
    );
  });

  it("do not include an access whose retained claim has the same name", () => {
    const claim = { id: "uid", outputs: { name: "photos", objectName: "photos" } };
    assert.equal(retains("photos", "/controller:BucketClaim", claim), false);
  });
});
