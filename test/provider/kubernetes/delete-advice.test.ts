import assert from "node:assert/strict";
import { deleteAdvice } from "../../../provider/kubernetes/delete-advice";
import { secretKind } from "../../../provider/kubernetes/object";
import { userKinds, type Usage } from "../../../provider/kubernetes/object-users";
import * as february from "../../../provider/models/cosi-2020-02/kinds";
import * as july from "../../../provider/models/cosi-2020-07/kinds";
import { finalizer as ofProposals } from "../../../provider/models/cosi-proposals/objects";
import * as deployment from "../../../provider/models/deployment/kinds";
import { finalizer as ofRook, objectBucketClaimKind } from "../../../provider/models/objectbucket/kinds";
import {
  bucketAccessKind,
  finalizers as ofCosi,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { render } from "../../../provider/util/errors";

describe("deleteAdvice", () => {
  const advice = (finalizers: string[], usage: Usage) =>
    render(
      deleteAdvice(
        secretKind,
        { metadata: { namespace: "shop", name: "key", finalizers } },
        usage,
        "Rename it",
      ),
    );

  it("removes the finalizer of every model, and keeps those of others", () => {
    for (const own of [ofProposals, ofRook, ofCosi.secret, deployment.finalizers.secret])
      assert.match(
        advice([own, "example.com/backup"], { is: "unused" }),
        /"finalizers":\["example.com\/backup"\]/,
      );
  });

  it("advises no deletion unless the object is known to be unused", () => {
    for (const is of ["used", "unknown"] as const) {
      for (const finalizers of [[], [ofCosi.secret]]) {
        const text = advice(finalizers, { is, reason: "of this" });
        assert.match(text, /because of this\. Rename it/);
        assert.doesNotMatch(text, /kubectl|delete it first/);
      }
    }
  });

  it("looks for users among the kinds of every model", () => {
    assert.deepEqual(
      userKinds.map(({ apiVersion, kind, plural }) => ({ apiVersion, kind, plural })),
      [
        bucketAccessKind,
        objectBucketClaimKind,
        deployment.kindsOf(deployment.defaultGroup).deploymentAccess,
        july.kindsOf(july.defaultGroup).bucketAccessRequest,
        february.kindsOf(february.defaultGroup).bucket,
      ],
    );
  });
});
