import assert from "node:assert/strict";
import { readAcrossMove } from "../../../../../provider/resources/controller/move/refresh";
import type { ControlledOutputs } from "../../../../../provider/resources/controller/state";
import { errorWith } from "../../../../support/errors";
import {
  movedCluster,
  movedMetadata,
  namespace,
  oldAccess,
  oldClaim,
  upgraded,
} from "../../../../support/models/controller-mode/moved-cluster";

const inV1alpha2 = { servedVersion: "objectstorage.k8s.io/v1alpha2", schemaVersion: 3 } as const;
const accepted = { driverName: "driver", accountID: "account" };
const access = (status: object, bucketClaimName = "photos") => ({
  metadata: movedMetadata(oldAccess),
  spec: { bucketClaims: [{ bucketClaimName: "other" }, { bucketClaimName }] },
  status,
});
const claimOnly = {
  "BucketClaim photos": { metadata: movedMetadata(oldClaim), spec: { existingBucketName: "bucket" } },
  Bucket: "forbidden",
} as const;
const moved = { ...claimOnly, "BucketAccess web": access(accepted) };

async function refresh(
  objects: Parameters<typeof movedCluster>[0],
  state: ControlledOutputs,
  error: Error = upgraded,
) {
  const { ctx, client, warnings } = movedCluster(objects);
  Object.assign(client, { watch: () => [access(accepted)] });
  const keep = (id: string, props: ControlledOutputs) => ({ id, props });
  const read = (id: string, props: ControlledOutputs) =>
    props.servedVersion === undefined ? Promise.reject(error) : Promise.resolve(keep(id, props));
  return { ...(await readAcrossMove(ctx, state.uid, state, { read, keep })), warnings };
}

describe("the refresh after a move to v1alpha2", () => {
  it("binds a claim and an access to their new objects", async () => {
    assert.deepEqual(await refresh(moved, oldClaim), {
      id: "new-claim",
      props: { ...oldClaim, ...inV1alpha2, uid: "new-claim", __isMoving: true },
      warnings: [],
    });
    assert.deepEqual(await refresh(moved, oldAccess), {
      id: "new-access",
      props: { ...oldAccess, ...inV1alpha2, uid: "new-access", __movedTo: "new-claim" },
      warnings: [],
    });
  });

  it("passes on any other error, and the error of an entry whose claim was not moved", async () => {
    await assert.rejects(refresh(moved, oldClaim, new Error("other")), /other/);
    const recreated = { "BucketClaim photos": { metadata: { namespace, name: "photos" } } };
    for (const objects of [{}, recreated])
      for (const state of [oldClaim, oldAccess]) await assert.rejects(refresh(objects, state), upgraded);
  });

  it("keeps an access that was left out, and notes its claim's new UID", async () => {
    const { warnings, ...result } = await refresh(claimOnly, oldAccess);
    assert.deepEqual(result, { id: "old-access", props: { ...oldAccess, __movedTo: "new-claim" } });
    assert.match(warnings.join(), /BucketAccess shop\/web: \[UnusableCrd\] It was not moved/);
  });

  it("binds no access whose deletion would leave its account [OS2-020] [OS2-021] [OS2-033] [OS2-037] [OS2-047]", async () => {
    const rejected = {
      type: "Provisioned",
      status: "False",
      reason: "ResourcesInvalid",
      message: "spec.mode is disallowed.",
    };
    const impatient = { ...oldAccess, timeoutSeconds: 0 };
    for (const [status, cause] of [
      [{ accountID: "account" }, "controller has not accepted it. Its class must exist"],
      [
        { accountID: "account", conditions: [rejected] },
        "It reports ResourcesInvalid: spec.mode is disallowed. Ask",
      ],
      [{ driverName: "driver" }, "status.accountID is not"],
      [{ ...accepted, accountID: "other" }, "status.accountID is not"],
    ] as const) {
      await assert.rejects(
        refresh({ ...moved, "BucketAccess web": access(status) }, impatient),
        errorWith("ObjectConflict", "shop/web could not revoke", cause, "step 3"),
      );
    }
  });

  it("waits for a controller that has not accepted the access yet", async () => {
    const objects = { ...moved, "BucketAccess web": access({ accountID: "account" }) };
    assert.equal((await refresh(objects, oldAccess)).id, "new-access");
  });

  it("accepts any account if the state has none", async () => {
    const unready = { ...oldAccess };
    delete unready.accountId;
    assert.equal((await refresh(moved, unready)).id, "new-access");
    await assert.rejects(
      refresh({ ...moved, "BucketAccess web": access({ driverName: "driver" }) }, unready),
    );
  });

  it("checks the waiting keys too, unless they are revoked", async () => {
    const key = { name: "older", accountId: "older", uid: "", since: "", checksum: null };
    const state = { ...oldAccess, retiredAccounts: [key] };
    assert.equal((await refresh(moved, state)).id, "new-access");
    await assert.rejects(
      refresh({ ...moved, "BucketAccess older": access(accepted) }, state),
      errorWith("ObjectConflict", "shop/older"),
    );
  });

  it("names the account of a waiting key that was left out, unless an update may have revoked it", async () => {
    const key = { name: "older", accountId: "older-account", uid: "", since: "", checksum: null };
    const warningsOf = async (flags: object, objects = moved) =>
      (await refresh(objects, { ...oldAccess, retiredAccounts: [{ ...key, ...flags }] })).warnings.join();
    assert.match(
      await warningsOf({}),
      /BucketAccess shop\/older: \[UnusableCrd\] .* account older-account, delete/,
    );
    assert.equal(await warningsOf({ mayBeRevoked: true }), "");
    assert.equal(await warningsOf({ isProvisional: true }), "");
    const withOlder = { ...moved, "BucketAccess older": access({ ...accepted, accountID: key.accountId }) };
    assert.equal(await warningsOf({}, withOlder), "");
  });

  it("ends a claim's move once it has no access from before", async () => {
    const claim = { ...oldClaim, ...inV1alpha2, __isMoving: true } as const;
    const isMoving = async (objects: Parameters<typeof movedCluster>[0]) =>
      (await refresh(objects, claim)).props?.__isMoving;
    const others = {
      "BucketAccess new": { ...access(accepted), metadata: { namespace, name: "new" } },
      "BucketAccess logs": access(accepted, "logs"),
    };
    assert.equal(await isMoving({ ...others, ...moved }), true);
    assert.equal(await isMoving({ BucketAccess: "forbidden" }), true);
    assert.equal(await isMoving(others), undefined);
  });
});
