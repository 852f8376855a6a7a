import assert from "node:assert/strict";
import { UnservedVersionError } from "../../../../../provider/kubernetes/unserved-version";
import { bucketClaimKind } from "../../../../../provider/models/objectstorage-v1alpha1/kinds";
import {
  findCounterpart,
  rejectIfMoved,
} from "../../../../../provider/resources/controller/move/counterpart";
import type { ControlledOutputs } from "../../../../../provider/resources/controller/state";
import { errorWith } from "../../../../support/errors";
import {
  movedCluster,
  movedMetadata,
  oldAccess,
  oldClaim,
  upgraded,
} from "../../../../support/models/controller-mode/moved-cluster";

const claim = { metadata: movedMetadata(oldClaim), spec: { existingBucketName: "bucket" } };
const bucket = (existingBucketID: string) => ({ metadata: { name: "bucket" }, spec: { existingBucketID } });
const moved = {
  "BucketClaim photos": claim,
  "Bucket bucket": bucket("id"),
  "BucketAccess web": { metadata: movedMetadata(oldAccess) },
};

async function isFound(objects: Parameters<typeof movedCluster>[0], state: ControlledOutputs = oldClaim) {
  const { ctx, client } = movedCluster(objects);
  return (await findCounterpart(ctx, client, state)) !== undefined;
}

describe("the object that continues an entry of v1alpha1", () => {
  it("has the entry's name and owner, and comes from the move", async () => {
    assert.deepEqual(
      [await isFound(moved), await isFound(moved, oldAccess), await isFound({})],
      [true, true, false],
    );
    assert.equal(await isFound(moved, { ...oldAccess, owner: "organization/shop/other" }), false);
    const annotations = { "pulumi-cosi/owner": oldClaim.owner, "pulumi-cosi/stack-id": "stack" };
    const recreated = { ...claim, metadata: { ...claim.metadata, annotations } };
    assert.equal(await isFound({ ...moved, "BucketClaim photos": recreated }), false);
  });

  it("is no claim with another bucket, or without its Bucket", async () => {
    const ofOther = { ...claim, spec: { existingBucketName: "other" } };
    assert.equal(await isFound({ ...moved, "BucketClaim photos": ofOther }), false);
    assert.equal(await isFound({ ...moved, "Bucket bucket": bucket("other") }), false);
    assert.equal(await isFound({ "BucketClaim photos": claim }), false);
  });

  it("is judged by the Bucket's name if the user may not read Buckets, now or before", async () => {
    const withoutId = { ...oldClaim, bucketId: "bucket" };
    assert.equal(await isFound({ ...moved, Bucket: "forbidden" }), true);
    assert.equal(await isFound(moved, withoutId), true);
    assert.equal(await isFound({ "BucketClaim photos": claim }, withoutId), false);
  });

  it("is judged by the old UID if the state has no bucket", async () => {
    const unready = { ...oldClaim };
    delete unready.bucketName;
    assert.equal(await isFound(moved, unready), true);
    assert.equal(await isFound(moved, { ...unready, uid: "earlier" }), false);
  });

  it("stops an operation without a refresh, but only after the upgrade to v1alpha2", async () => {
    const { ctx } = movedCluster(moved);
    for (const [state, name] of [
      [oldClaim, "BucketClaim shop/photos"],
      [oldAccess, "BucketAccess shop/web"],
    ] as const) {
      await assert.rejects(
        rejectIfMoved(ctx, state, upgraded),
        errorWith("UnusableCrd", `${name} has been moved`, "pulumi up --refresh"),
      );
    }
    const toOther = new UnservedVersionError(bucketClaimKind, oldClaim, ["objectstorage.k8s.io/v1"]);
    for (const error of [new Error("other"), toOther]) await rejectIfMoved(ctx, oldClaim, error);
    await rejectIfMoved(movedCluster({}).ctx, oldClaim, upgraded);
  });
});
