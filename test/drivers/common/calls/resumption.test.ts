import assert from "node:assert/strict";
import { Metadata } from "@grpc/grpc-js";
import { withOrigin } from "../../../../drivers/common/calls/origin";
import { OwnerGuard } from "../../../../drivers/common/calls/owner-guard";
import { isResumed, type ResumableRecord } from "../../../../drivers/common/calls/resumption";
import { originMetadata } from "../../../../provider/contracts/origin";
import { resourceDigest } from "../../../../provider/contracts/resumption";

describe("who may resume released data [DATA-020]", () => {
  const origin = "project=shop/stack=staging/name=photos";
  const released = { owner: "old", policy: "Released", origin };

  function decide(
    record: ResumableRecord,
    { resumes = ["own", "alias"], asks = true, hasOwner = true } = {},
  ) {
    const metadata = new Metadata();
    metadata.set(originMetadata, origin);
    const guard = new OwnerGuard({ owners: ["new"], buckets: [], account: true, ...(asks && { resumes }) });
    return guard.run(() => withOrigin(metadata, () => isResumed(record, hasOwner ? "new" : undefined)));
  }

  it("has a frozen digest", () => {
    assert.equal(
      resourceDigest("urn:pulumi:staging::shop::cosi:index:AppBucket::photos"),
      "5d96fc833539d32b4579fbf438e6deb4",
    );
  });

  it("is the resource that the digest names, under its URN or an alias, whatever the origin", () => {
    for (const resource of ["own", "alias"])
      assert.equal(decide({ ...released, resource, origin: "project=shop/stack=other" }), true);
    assert.equal(decide({ ...released, resource: "own", owner: "new" }), true);
  });

  it("is the stack that the origin names, if the record has no digest", () => {
    assert.equal(decide({ ...released, origin: "project=shop/stack=staging/name=first" }), true);
  });

  it("is nobody who does not ask, has no owner, or has resumed it already", () => {
    assert.equal(decide(released, { asks: false }), false);
    assert.equal(decide(released, { hasOwner: false }), false);
    assert.equal(decide({ owner: "new", policy: "Retain" }), false);
  });

  const byAnother = "another resource has released it";
  for (const [title, record, message] of [
    ["another digest", { ...released, resource: "other" }, `"old" ("${origin}"), and ${byAnother}`],
    [
      "another digest and the caller as its owner",
      { owner: "new", policy: "Released", resource: "other" },
      `"new", and ${byAnother}`,
    ],
    [
      "another stack",
      { ...released, origin: "project=shop/stack=prod" },
      `"old" ("project=shop/stack=prod"), and ${byAnother}`,
    ],
    ["no origin", { policy: "Released" }, `"none", and ${byAnother}`],
    ["no release", { owner: "old", policy: "Retain", resource: "own" }, '"old", and it was not released'],
  ] as const) {
    it(`is rejected for a record with ${title}`, () => {
      assert.throws(() => decide(record), { kind: "already-exists", message: `its owner is ${message}` });
    });
  }
});
