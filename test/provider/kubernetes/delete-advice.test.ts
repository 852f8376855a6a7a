import assert from "node:assert/strict";
import { deleteAdvice } from "../../../provider/kubernetes/delete-advice";
import { secretKind } from "../../../provider/kubernetes/object";
import { finalizer as ofProposals } from "../../../provider/models/cosi-proposals/objects";
import { finalizers as ofDeployments } from "../../../provider/models/deployment/kinds";
import { finalizer as ofRook } from "../../../provider/models/objectbucket/kinds";
import { finalizers as ofCosi } from "../../../provider/models/objectstorage-v1alpha1/kinds";

describe("deleteAdvice", () => {
  const claimant = { kind: "BucketAccess", name: "photos" };
  const advice = (metadata: object) =>
    deleteAdvice(secretKind, { metadata: { namespace: "shop", name: "key", ...metadata } }, claimant);

  it("removes the finalizer of every model, and keeps those of others", () => {
    for (const own of [ofProposals, ofRook, ofCosi.secret, ofDeployments.secret])
      assert.match(
        advice({ finalizers: [own, "example.com/backup"] }),
        /"finalizers":\["example.com\/backup"\]/,
      );
  });

  it("prints no command for the Secret of another access", () => {
    const ownedBy = (name: string) =>
      advice({ finalizers: [ofCosi.secret], ownerReferences: [{ ...claimant, name }] });
    assert.match(ownedBy("photos"), /kubectl delete -n shop secrets key /);
    assert.doesNotMatch(ownedBy("logs"), /kubectl|delete/);
  });
});
