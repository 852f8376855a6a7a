import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import {
  OtherOwnerError,
  OwnerGuard,
  UnrecordedAccountError,
  UnrecordedBucketError,
} from "../../../../drivers/common/calls/owner-guard";
import type { ExpectedOwners, OwnedKind } from "../../../../provider/contracts/metadata";

/** The guard of a caller that has created the bucket `photos`. */
const guardOf = (changes: Partial<ExpectedOwners> = {}) =>
  new OwnerGuard({ owners: ["us", "our earlier name"], buckets: ["photos"], account: false, ...changes });
/** The COSI sidecar sends no metadata. */
const ofSidecar = () => new OwnerGuard();
const returns =
  <T>(value: T) =>
  () =>
    Promise.resolve(value);
const notCalled = () => assert.fail("The guard made a request.");

describe("the owner of an object that a call changes [DATA-011]", () => {
  const rows: [boolean, string, () => OwnerGuard, OwnedKind, id: string, owner: string | undefined][] = [
    [true, "the caller's bucket", guardOf, "bucket", "photos", "us"],
    [true, "a bucket of the caller's earlier name", guardOf, "bucket", "photos", "our earlier name"],
    [true, "a bucket without an owner", guardOf, "bucket", "photos", undefined],
    [false, "another owner's bucket", guardOf, "bucket", "photos", "them"],
    [true, "an adopted bucket", () => guardOf({ account: true }), "bucket", "logs", "them"],
    [true, "the caller's account", () => guardOf({ account: true }), "account", "app", "us"],
    [false, "another owner's account", () => guardOf({ account: true }), "account", "app", "them"],
    [true, "an adopted account that has a bucket's name", guardOf, "account", "photos", "them"],
    [true, "any bucket of a sidecar", ofSidecar, "bucket", "photos", "them"],
    [true, "any account of a sidecar", ofSidecar, "account", "app", "them"],
  ];
  for (const [isAllowed, title, guard, kind, id, owner] of rows) {
    it(`${isAllowed ? "allows" : "rejects"} a change of ${title}`, async () => {
      assert.equal(guard().allows(kind, id, owner), isAllowed);
      const required = guard().require(kind, id, returns(owner));
      const message = kind === "account" ? /^account "app" belongs/ : /^"photos" belongs/;
      await (isAllowed
        ? required
        : assert.rejects(required, { kind: "failed-precondition", object: kind, owner, message }));
    });
  }

  it("is not read if the call has noted it, or does not expect to own the object", async () => {
    const guard = guardOf({ account: true });
    guard.note("bucket", "photos", undefined);
    guard.note("account", "photos", "them");
    await guard.require("bucket", "photos", notCalled);
    await guard.require("bucket", "logs", notCalled);
    await assert.rejects(guard.require("account", "photos", notCalled), OtherOwnerError);
  });

  it("is unknown if the read fails, which rejects the change", async () => {
    await assert.rejects(
      guardOf().require("bucket", "photos", () => Promise.reject(new Error("timeout"))),
      /timeout/,
    );
  });

  it("is unverified only for a created bucket that the call has found without an owner", () => {
    const isUnverified = (guard: OwnerGuard, id: string, owner?: string) => {
      guard.note("bucket", id, owner);
      return guard.isUnverified(id);
    };
    assert.equal(isUnverified(guardOf(), "photos"), true);
    assert.equal(isUnverified(guardOf(), "photos", "us"), false);
    assert.equal(isUnverified(guardOf(), "logs"), false);
    assert.equal(isUnverified(ofSidecar(), "photos"), false);
    assert.equal(guardOf().isUnverified("photos"), false);
  });

  it("is protected only if it is outside the stack, and the caller has asked for that", () => {
    const guard = guardOf({ stackOwners: ["us"] });
    assert.deepEqual(
      ["them", "us", undefined].map((owner) => guard.protects(owner)),
      [true, false, false],
    );
    assert.deepEqual([guardOf().protects("them"), ofSidecar().protects("them")], [false, false]);
  });
});

describe("the deletion policy in a bucket's record [DATA-016]", () => {
  it("is stored by a declared create, unless it is Delete", () => {
    const guards = [guardOf({ policy: "Retain" }), guardOf({ policy: "Delete" }), guardOf(), ofSidecar()];
    assert.deepEqual(
      guards.map(({ policy }) => policy),
      ["Retain", undefined, undefined, undefined],
    );
    assert.deepEqual(
      guards.map(({ isDeclared }) => isDeclared),
      [true, true, false, false],
    );
  });

  const protectedDelete = { policy: "Delete", protectData: true } as const;
  const existing: [string, OwnerGuard, hasData: boolean, policy: string | undefined][] = [
    ["a protected Delete of a bucket with data", guardOf(protectedDelete), true, "Inherited"],
    ["a protected Delete of an empty bucket", guardOf(protectedDelete), false, undefined],
    ["an unprotected Delete", guardOf({ policy: "Delete" }), true, undefined],
    ["Retain", guardOf({ policy: "Retain", protectData: true }), true, "Retain"],
    ["a call without a policy", guardOf({ protectData: true }), true, "Released"],
    ["a sidecar", ofSidecar(), true, "Released"],
  ];
  for (const [title, guard, hasData, policy] of existing) {
    it(`of a released bucket becomes ${policy ?? "empty"} for ${title}`, async () => {
      assert.equal(await guard.policyOfExisting("Released", returns(hasData)), policy);
    });
  }

  const protecting = guardOf({ protectData: true });
  const deletes: [string, OwnerGuard, recorded: string | undefined, hasData: boolean, rejection?: RegExp][] =
    [
      ["a bucket without a policy", protecting, undefined, true],
      ["an empty, retained bucket", guardOf(), "Retain", false, /"photos" was set to "Retain"$/],
      ["a released bucket", guardOf(), "Released", false, /"Retain", and its resource was removed$/],
      ["inherited data", protecting, "Inherited", true, /"photos" had data before/],
      ["an inherited bucket that is empty", protecting, "Inherited", false],
      ["inherited data without protectData", guardOf(), "Inherited", true],
      ["a retained bucket by a sidecar", ofSidecar(), "Retain", true],
    ];
  for (const [title, guard, policy, hasData, message] of deletes) {
    it(`${message ? "rejects" : "allows"} the delete of ${title}`, async () => {
      const required = guard.requireDeletable("photos", policy, returns(hasData));
      await (message
        ? assert.rejects(required, { kind: "failed-precondition", policy, message })
        : assert.doesNotReject(required));
    });
  }
});

describe("the guard of a call", () => {
  it("is current in its own background work, and nowhere else", async () => {
    const guards = [guardOf(), guardOf()];
    const seen = await Promise.all(
      guards.map((guard) => guard.run(() => setImmediate().then(() => OwnerGuard.current()))),
    );
    assert.deepEqual(
      seen.map((guard) => guards.indexOf(guard)),
      [0, 1],
    );
    assert.equal(OwnerGuard.current().expectsToOwn("bucket", "photos"), false);
  });

  it("keeps the objects of a bucket only if the caller says so [DATA-013]", () => {
    const guards = [guardOf({ keepsObjects: true }), guardOf(), ofSidecar()];
    assert.deepEqual(
      guards.map(({ keepsObjects }) => keepsObjects),
      [true, false, false],
    );
  });

  it("knows a caller with metadata, and the resources whose data it may resume", () => {
    const guards = [guardOf({ resumes: ["digest"] }), guardOf(), ofSidecar()];
    assert.deepEqual(
      guards.map(({ knowsCaller, resumes }) => [knowsCaller, resumes]),
      [
        [true, ["digest"]],
        [true, undefined],
        [false, undefined],
      ],
    );
  });

  it("has seen a bucket once it has noted one, even without an owner", () => {
    const guard = guardOf();
    guard.note("account", "app", "us");
    const before = guard.hasSeenBucket;
    guard.note("bucket", "photos", undefined);
    assert.deepEqual([before, guard.hasSeenBucket], [false, true]);
  });

  it("identifies the owner of a call's only bucket, also if it has none", () => {
    const after = (...owners: (string | undefined)[]) => {
      const guard = new OwnerGuard();
      for (const [index, owner] of owners.entries()) guard.note("bucket", String(index), owner);
      return guard.bucketOwner;
    };
    assert.equal(new Set([after("a"), after("a"), after("b"), after(undefined), undefined]).size, 4);
    assert.deepEqual([after(), after("a", "b")], [undefined, undefined]);
  });

  it("requires the record of only those buckets that the caller lists", () => {
    const guards = [
      guardOf({ requiresRecord: ["photos"] }),
      guardOf({ requiresRecord: ["logs"] }),
      guardOf(),
      ofSidecar(),
    ];
    assert.deepEqual(
      guards.map((guard) => guard.requiresRecord("photos")),
      [true, false, false, false],
    );
  });

  it("rejects a bucket without a record with a code that is not retried", () => {
    assert.equal(new UnrecordedBucketError("photos", "Nothing was changed").kind, "failed-precondition");
  });

  it("rejects an account without a record with a code that is not retried", () => {
    const { kind, message } = new UnrecordedAccountError("drop the role");
    assert.equal(kind, "failed-precondition");
    assert.match(message, /drop the role$/);
  });
});
