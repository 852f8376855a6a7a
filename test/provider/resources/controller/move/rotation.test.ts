import assert from "node:assert/strict";
import {
  followsMove,
  requireNewKeyFirst,
  rotatesAfterMove,
} from "../../../../../provider/resources/controller/move/rotation";
import { errorWith } from "../../../../support/errors";
import { oldAccess, oldClaim } from "../../../../support/models/controller-mode/moved-cluster";

const olds = { ...oldAccess, __movedTo: "new-claim" };
const news = { ...oldAccess, claimUid: "new-claim" };
const withSecret = { ...news, workloadSecretName: "web-app" };

describe("the rotation after a move to v1alpha2", () => {
  it("follows only the claim that the refresh has found", () => {
    assert.equal(followsMove(olds, news), true);
    assert.equal(followsMove(olds, oldAccess), false);
    assert.equal(followsMove(oldClaim, oldClaim), false);
    assert.equal(rotatesAfterMove(oldAccess, withSecret), false);
  });

  it("needs a Secret of our own, and spares an adopted access", () => {
    const ofApps = ["AppBucket", "AppBucketAccess"].map((type) => ({
      ...news,
      resource: `cosi:index:${type}::web`,
    }));
    for (const inputs of [withSecret, ...ofApps]) assert.equal(rotatesAfterMove(olds, inputs), true);
    assert.equal(rotatesAfterMove(olds, news), false);
    assert.equal(rotatesAfterMove({ ...olds, adopted: true }, withSecret), false);
    assert.equal(rotatesAfterMove(olds, { ...withSecret, adopt: true }), false);
  });

  it("stops if the engine deletes first against the provider's plan", () => {
    const overridden = { removal: "deleteFirst", planned: "createFirst" } as const;
    assert.throws(
      () => {
        requireNewKeyFirst(olds, overridden);
      },
      errorWith("UnsupportedOption", "shop/web", "deleteBeforeReplace", "rotation: {}"),
    );
    requireNewKeyFirst(oldAccess, overridden);
    requireNewKeyFirst(olds, { ...overridden, removal: "superseded" });
    requireNewKeyFirst(olds, { ...overridden, planned: "deleteFirst" });
  });
});
