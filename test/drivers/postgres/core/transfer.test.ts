import assert from "node:assert/strict";
import { Metadata } from "@grpc/grpc-js";
import { withOrigin } from "../../../../drivers/common/calls/origin";
import { OwnerGuard } from "../../../../drivers/common/calls/owner-guard";
import { formatRecord, type DeploymentRecord } from "../../../../drivers/postgres/core/record";
import { transferredRecord } from "../../../../drivers/postgres/core/transfer";
import { originMetadata } from "../../../../provider/contracts/origin";

describe("the record of a transferred database", () => {
  const released: DeploymentRecord = {
    kind: "deployment",
    driver: "bundled",
    deployment: "orders",
    parameters: new Map(Object.entries({ onDelete: "drop", locale: "C" })),
    owner: "old",
    complete: true,
    policy: "Released",
    origin: "project=shop/stack=pr-1/name=orders",
    resource: "abc",
    releasedAt: "2027-01-08T12:00:00Z",
  };
  const origin = "project=cleanup/stack=main/name=old";

  function transfer(
    { deletes = false, protectData = true, previousOwner = "old", sent = origin, record = released },
    hasContents = () => Promise.resolve(true),
  ) {
    const metadata = new Metadata();
    metadata.set(originMetadata, sent);
    const policy = deletes ? "Delete" : "Retain";
    const guard = new OwnerGuard({ owners: ["new"], buckets: [], account: true, policy, protectData });
    return guard.run(() =>
      withOrigin(metadata, () => transferredRecord(record, { owner: "new", previousOwner }, hasContents)),
    );
  }

  it("has the caller's owner, origin and policy, and no longer drops the tables [DATA-013]", async () => {
    assert.deepEqual(JSON.parse(formatRecord(await transfer({}))), {
      kind: "deployment",
      driver: "bundled",
      deployment: "orders",
      parameters: { locale: "C" },
      owner: "new",
      complete: true,
      policy: "Retain",
      origin,
    });
    assert.equal((await transfer({ sent: "" })).origin, undefined);
  });

  it("is refused to a caller that names another owner [DATA-011]", async () => {
    await assert.rejects(transfer({ previousOwner: "other" }), { kind: "already-exists" });
  });

  it("protects tables that may be older than a resource with Delete [DATA-016]", async () => {
    const deleting = { deletes: true };
    const records = [
      await transfer(deleting),
      await transfer(deleting, () => Promise.reject(new Error("too many connections"))),
      await transfer(deleting, () => Promise.resolve(false)),
      await transfer({ ...deleting, protectData: false }),
      await transfer({ ...deleting, record: { ...released, owner: "new", policy: undefined } }),
    ];
    assert.deepEqual(
      records.map(({ policy }) => policy),
      ["Inherited", "Inherited", undefined, undefined, undefined],
    );
  });
});
