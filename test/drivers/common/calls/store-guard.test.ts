import { Metadata } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { mock } from "node:test";
import { collectWarnings } from "../../../../drivers/common/calls/call-warnings";
import { readCaller } from "../../../../drivers/common/calls/caller";
import {
  StoreGuard,
  WrongStoreError,
  type Ownership,
  type StoreProbe,
} from "../../../../drivers/common/calls/store-guard";
import {
  expectedOwnersMetadata,
  noOverride,
  storeMetadata,
  type ExpectedOwners,
  type ExpectedStore,
} from "../../../../provider/contracts/metadata";

function guardOfFake({
  address = "a",
  principal = "admin",
  id = "",
  nodes = "",
  owner = "somebody else",
}): StoreGuard {
  return new StoreGuard({
    address,
    principal,
    id: () => Promise.resolve(id === "" ? undefined : id),
    instanceIds: () =>
      nodes === "failing"
        ? Promise.reject(new Error("timeout"))
        : Promise.resolve(nodes.split(" ").filter(Boolean)),
    bucket: () => Promise.resolve({ owner }),
    existingBucket: () => Promise.resolve({ owner }),
    hasAccount: () => Promise.resolve(false),
    account: () => Promise.resolve(undefined),
  });
}

describe("StoreGuard", () => {
  for (const [verdict, situation, recorded, current] of [
    ["accepts", "new credentials of the same account", { id: "1" }, { id: "1", principal: "new" }],
    ["accepts", "new credentials that see the resource", {}, { principal: "new", owner: "us" }],
    ["accepts", "a server upgraded in place", { id: "1" }, { id: "2", owner: "us" }],
    ["accepts", "a store that has replaced a node", { nodes: "1 2" }, { nodes: "2 3" }],
    ["accepts", "another instance with the record", { nodes: "1" }, { nodes: "2", owner: "us" }],
    ["accepts", "an administrator who may not read the instance", { nodes: "1" }, {}],
    ["rejects", "another instance at the same address", { nodes: "1" }, { nodes: "2" }],
    ["rejects", "another account at the same address", { id: "1" }, { id: "2" }],
    ["rejects", "other credentials that do not see the resource", {}, { principal: "new" }],
    ["rejects", "a clone without the resource", { id: "1" }, { id: "1", address: "b" }],
    ["rejects", "a copy in an unrelated server", { id: "1" }, { id: "2", address: "b", owner: "us" }],
  ] as const) {
    it(`${verdict} ${situation}`, async () => {
      const expected = { identity: await guardOfFake(recorded).identity(), owner: "us", bucketId: "photos" };
      const verified = guardOfFake(current).verify(expected);
      await (verdict === "accepts"
        ? assert.doesNotReject(verified)
        : assert.rejects(verified, WrongStoreError));
    });
  }

  it("accepts an adopted bucket with new credentials, but not at another address", async () => {
    const expected = { identity: await guardOfFake({}).identity(), owner: "us", bucketId: "photos" };
    const adopted = { owners: ["us"], buckets: [], account: true };
    await guardOfFake({ principal: "new" }).verify(expected, adopted);
    await assert.rejects(guardOfFake({ address: "b" }).verify(expected, adopted), WrongStoreError);
  });

  it("rejects an adopted bucket in another instance, or if the instance cannot be read", async () => {
    const expected = {
      identity: await guardOfFake({ nodes: "1" }).identity(),
      owner: "us",
      bucketId: "photos",
    };
    const adopted = { owners: ["us"], buckets: [], account: true };
    await assert.rejects(guardOfFake({ nodes: "2" }).verify(expected, adopted), WrongStoreError);
    await assert.rejects(guardOfFake({ nodes: "failing" }).verify(expected, adopted), /timeout/);
  });

  it("gives an older state the instance only where its record is", async () => {
    const expected = { identity: await guardOfFake({}).identity(), owner: "us", bucketId: "photos" };
    assert.deepEqual(await guardOfFake({ nodes: "1", owner: "us" }).verify(expected), { instance: "1" });
    assert.deepEqual(await guardOfFake({ nodes: "2" }).verify(expected), { instance: undefined });
  });

  it("reports a missing account only if an ID or the bucket's record proves the store", async () => {
    for (const [store, presence] of [
      [{}, "unproven"],
      [{ id: "1" }, "missing"],
      [{ nodes: "1" }, "missing"],
      [{ owner: "us" }, "missing"],
    ] as const) {
      const guard = guardOfFake(store);
      const expected = {
        identity: await guard.identity(),
        owner: "us",
        bucketId: "photos",
        accountId: "app",
      };
      assert.deepEqual(await guard.find({ ...expected, find: "account" }), { presence });
    }
  });

  it("rejects malformed metadata", async () => {
    for (const key of [storeMetadata, expectedOwnersMetadata]) {
      for (const header of ["", "null", "{}", '{"owners":"us","buckets":[],"account":true}']) {
        const metadata = new Metadata();
        metadata.set(key, Buffer.from(header));
        assert.throws(() => readCaller(metadata), /malformed/);
      }
    }
    await assert.rejects(guardOfFake({}).verify({ identity: "{}", owner: "us" }), /malformed/);
  });
});

/** A store at the address `a` that has no ID, no bucket and no account. */
function fakeStore(changes: Partial<StoreProbe> = {}): StoreProbe {
  const nothing = () => Promise.resolve(undefined);
  const empty = { id: nothing, bucket: nothing, account: nothing, hasAccount: () => Promise.resolve(false) };
  return { address: "a", principal: "admin", ...empty, ...changes };
}

const guardOf = (changes?: Partial<StoreProbe>) => new StoreGuard(fakeStore(changes));
const withId = (id: string) => ({ id: () => Promise.resolve(id) });
const withNodes = (...ids: string[]) => ({ instanceIds: () => Promise.resolve(ids) });
const withBucket = (found: Ownership) => ({ bucket: () => Promise.resolve(found) });
const timeout = () => Promise.reject(new Error("timeout"));
const ours = { owner: "us" };
const created = { owners: ["us", "our earlier name"], buckets: ["photos"], account: true };

/** What the state says about a bucket that was created in this store. */
async function storedIn(
  store?: Partial<StoreProbe>,
  changes: Partial<ExpectedStore> = {},
): Promise<ExpectedStore> {
  return { identity: await guardOf(store).identity(), owner: "us", bucketId: "photos", ...changes };
}

async function rejectionOf(verified: Promise<unknown>): Promise<WrongStoreError> {
  const error = await verified.then(
    () => assert.fail("The store was accepted."),
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof WrongStoreError);
  assert.equal(error.kind, "failed-precondition");
  return error;
}

describe("the proof that a changed store has the resource [DATA-011]", () => {
  const [newKey, moved] = [{ principal: "new" }, { address: "b" }];
  const account = { accountId: "app" };
  const ownAccount = { account: () => Promise.resolve(ours) };
  const unrecordable = withBucket({ owner: undefined, cannotBeRecorded: true });
  const unrecorded = withBucket({ owner: undefined });
  const adopted = { ...created, buckets: [] };
  const rows: [boolean, string, Partial<StoreProbe>, Partial<ExpectedStore>?, ExpectedOwners?][] = [
    [true, "the bucket's record at another address", { ...moved, ...withBucket(ours) }],
    [
      true,
      "a record of an earlier owner name",
      { ...moved, ...withBucket({ owner: "our earlier name" }) },
      {},
      created,
    ],
    [true, "the account's record at another address", { ...moved, ...ownAccount }, account],
    [
      true,
      "the bucket's record, for an account at the same address",
      { ...newKey, ...withBucket(ours) },
      account,
    ],
    [
      false,
      "the bucket's record, for an account at another address",
      { ...moved, ...withBucket(ours) },
      account,
    ],
    [false, "an account's record, for a bucket", { ...moved, ...ownAccount }],
    [
      false,
      "any record, for a call without a bucket",
      { ...moved, ...withBucket(ours) },
      { bucketId: undefined },
    ],
    [
      true,
      "a bucket that cannot have a record, at the same address",
      { ...newKey, ...unrecordable },
      {},
      created,
    ],
    [
      false,
      "a bucket that cannot have a record, at another address",
      { ...moved, ...unrecordable },
      {},
      created,
    ],
    [
      false,
      "a bucket that cannot have a record, for an account",
      { ...newKey, ...unrecordable },
      account,
      created,
    ],
    [false, "a bucket that lacks its record", { ...newKey, ...unrecorded }, {}, created],
    [false, "an adopted bucket, for an account", { ...newKey, ...unrecorded }, account, adopted],
    [false, "the absence of an adopted bucket", newKey, {}, adopted],
    [false, "the absence of a created bucket", newKey, {}, created],
  ];
  for (const [isProof, title, store, changes, owners] of rows) {
    it(`is ${isProof ? "" : "not "}${title}`, async () => {
      const verified = guardOf(store).verify(await storedIn({}, changes), owners);
      await (isProof ? assert.doesNotReject(verified) : rejectionOf(verified));
    });
  }

  it("is enough at another address if the ID is equal, or if the state has no ID", async () => {
    const guard = guardOf({ ...moved, ...withId("1"), ...withNodes("n"), ...withBucket(ours) });
    for (const recorded of [withId("1"), newKey])
      assert.deepEqual(await guard.verify(await storedIn(recorded)), { instance: "n" });
  });

  it("lasts for the retry of a finished delete, but not for another bucket", async () => {
    let bucket: Ownership | undefined = ours;
    const guard = guardOf({ ...moved, bucket: () => Promise.resolve(bucket) });
    await guard.verify(await storedIn());
    bucket = undefined;
    await guard.verify(await storedIn());
    await rejectionOf(guard.verify(await storedIn({}, { bucketId: "logs" })));
  });
});

describe("a store that the user has accepted [DATA-011]", () => {
  const recorded = withId("1");
  const other = { address: "b", ...withId("2"), ...withNodes("n") };
  const overrideFor = async (store: Partial<StoreProbe>, from: Partial<StoreProbe> = recorded) =>
    (await rejectionOf(guardOf(store).verify(await storedIn(from)))).override;

  it("passes, and names the former store unless it has the record", async () => {
    const expected = await storedIn(recorded, { accepted: `another,${await overrideFor(other)}` });
    assert.deepEqual(await guardOf(other).verify(expected), { instance: "n", formerStore: "a" });
    assert.deepEqual(await guardOf({ ...other, ...withBucket(ours) }).verify(expected), { instance: "n" });
  });

  it("is identified by both stores", async () => {
    const overrides = await Promise.all([
      overrideFor(other),
      overrideFor({ ...other, address: "c" }),
      overrideFor({ ...other, ...withId("3") }),
      overrideFor(other, withId("4")),
      overrideFor({ address: "b", ...withNodes("m") }, {}),
      overrideFor({ address: "b", ...withNodes("n") }, {}),
    ]);
    assert.equal(new Set(overrides).size, overrides.length);
  });

  it("needs one value for the resources with and without a recorded instance", async () => {
    assert.equal(await overrideFor(other, { ...recorded, ...withNodes("m") }), await overrideFor(other));
  });
});

describe("the identity of a store [DATA-011]", () => {
  afterEach(() => {
    mock.timers.reset();
  });
  const parsed = async (identity: Promise<string>) => JSON.parse(await identity) as Record<string, string>;

  it("omits what cannot be read, and reads it again for the next call", async () => {
    const store = fakeStore({ id: timeout, instanceIds: timeout });
    const guard = new StoreGuard(store);
    assert.deepEqual(Object.keys(await parsed(guard.identity())), ["address", "principal"]);
    Object.assign(store, withId("1"), withNodes("m", "n"));
    const { id, instance } = await parsed(guard.identity());
    assert.deepEqual([id, instance], ["1", "m,n"]);
  });

  it("has the instance that the check has verified", async () => {
    const guard = guardOf(withNodes("n"));
    assert.equal((await parsed(guard.identity({ instance: undefined })))["instance"], undefined);
  });

  it("has the store's new instance after a minute", async () => {
    mock.timers.enable({ apis: ["Date"] });
    const store = fakeStore(withNodes("m"));
    const guard = new StoreGuard(store);
    const instanceAfter = async (ms: number) => {
      mock.timers.tick(ms);
      return (await parsed(guard.identity()))["instance"];
    };
    await guard.identity();
    Object.assign(store, withNodes("n"));
    assert.deepEqual([await instanceAfter(59_999), await instanceAfter(1)], ["m", "n"]);
  });

  it("must be readable only as far as the state has recorded it", async () => {
    const failing = guardOf({ id: timeout, instanceIds: timeout });
    assert.deepEqual(await failing.verify(await storedIn()), { instance: undefined });
    await assert.rejects(failing.verify(await storedIn(withId("1"))), /timeout/);
  });

  it("follows the nodes of a store, and keeps them if they may no longer be read", async () => {
    const expected = await storedIn(withNodes("n1", "n2"));
    assert.deepEqual(await guardOf(withNodes("n2", "n3")).verify(expected), { instance: "n2,n3" });
    assert.deepEqual(await guardOf().verify(expected), { instance: "n1,n2" });
  });

  it("does not keep the nodes of the former store after a move", async () => {
    const guard = guardOf({ address: "b", ...withBucket(ours) });
    assert.deepEqual(await guard.verify(await storedIn(withNodes("n"))), { instance: undefined });
  });

  it("is verified without reading a record if nothing has changed", async () => {
    const bucket = mock.fn(() => Promise.resolve(ours));
    await guardOf({ bucket }).verify(await storedIn());
    assert.equal(bucket.mock.callCount(), 0);
  });

  it("gets no instance from an adopted bucket, or from a record that cannot be read", async () => {
    const adopted = { ...created, buckets: [] };
    for (const store of [withBucket({ owner: undefined }), { bucket: timeout }]) {
      const guard = guardOf({ ...withNodes("n"), ...store });
      assert.deepEqual(await guard.verify(await storedIn(), adopted), { instance: undefined });
    }
  });
});

describe("looking for a resource in its store [DATA-011]", () => {
  const has = (isPresent: boolean) => () => Promise.resolve(isPresent);
  const recordOf = (owner: string) => withBucket({ owner, hasRecord: true });
  const dataOf = (owner?: string) => ({
    existingBucket: () => Promise.resolve(owner === undefined ? undefined : { owner }),
  });
  const buckets: [string, Partial<StoreProbe>, object][] = [
    ["that is gone", {}, { presence: "missing" }],
    ["whose record has outlived it", { ...recordOf("us"), ...dataOf() }, { presence: "missing" }],
    ["whose data is there", dataOf("us"), { presence: "present" }],
    ["whose data another owner has taken", dataOf("them"), { presence: "present", record: "other" }],
    ["in a store that may keep no records", withBucket({ owner: undefined }), { presence: "present" }],
    [
      "without its record",
      withBucket({ owner: undefined, hasRecord: false }),
      { presence: "present", record: "none" },
    ],
    ["with our record", recordOf("us"), { presence: "present", record: "own" }],
    ["with another owner's record", recordOf("them"), { presence: "present", record: "other" }],
  ];
  for (const [title, store, found] of buckets) {
    it(`reports a bucket ${title}`, async () => {
      assert.deepEqual(await guardOf(store).find(await storedIn({}, { find: "bucket" }), created), found);
    });
  }

  it("reports a bucket that has lost its name as missing, and says where it is", async () => {
    const warnings: string[] = [];
    const guard = guardOf({ ...recordOf("us"), explainAbsence: () => Promise.resolve("it is now called b") });
    const expected = await storedIn({}, { find: "bucket" });
    assert.deepEqual(await collectWarnings(warnings, () => guard.find(expected)), { presence: "missing" });
    assert.deepEqual(warnings, ["it is now called b."]);
  });

  it("reports nothing unless the caller has asked about an object that it names", async () => {
    for (const question of [
      { accountId: "app" },
      { find: "bucket", bucketId: undefined },
      { find: "account" },
    ] as const)
      assert.equal(await guardOf().find(await storedIn({}, question)), undefined);
  });

  const accounts: [string, recorded: Partial<StoreProbe>, current: Partial<StoreProbe>, presence: string][] =
    [
      ["that exists", {}, { hasAccount: has(true) }, "present"],
      ["that a store with another ID lacks", withId("1"), withId("2"), "unproven"],
      ["that another instance lacks", withNodes("m"), withNodes("n"), "unproven"],
      ["that an unreadable instance lacks", withNodes("m"), {}, "unproven"],
      [
        "that a store with its adopted bucket lacks",
        {},
        { ...withBucket({ owner: undefined }), instanceIds: timeout },
        "unproven",
      ],
    ];
  for (const [title, recorded, current, presence] of accounts) {
    it(`reports an account ${title} as ${presence}`, async () => {
      const expected = await storedIn(recorded, { find: "account", accountId: "app" });
      assert.deepEqual(await guardOf(current).find(expected, { ...created, buckets: [] }), { presence });
    });
  }
});

describe("StoreGuard, for a store with a copy that has lost its records", () => {
  /** Verifies a resource of the store with the ID 1, and returns the rejection and what the store was asked about. */
  async function verify(id: string, explanation: string | undefined, resource: Partial<ExpectedStore>) {
    const asked: unknown[] = [];
    const guard = new StoreGuard({
      address: "b",
      principal: "admin",
      id: () => Promise.resolve(id === "" ? undefined : id),
      bucket: () => Promise.resolve(undefined),
      account: () => Promise.resolve(undefined),
      hasAccount: () => Promise.resolve(false),
      explainMissingRecords(...names) {
        asked.push(names);
        return Promise.resolve(explanation);
      },
    });
    const identity = await guardOfFake({ id: "1" }).identity();
    const error = await guard.verify({ identity, owner: "us", ...resource }).then(
      () => undefined,
      (rejection: unknown) => rejection as WrongStoreError,
    );
    return { error, asked };
  }
  const access = { bucketId: "shop", accountId: "app" };

  it("explains how to restore them, and lets the user accept the store only afterwards", async () => {
    const { error } = await verify("2", "copy the comments", access);
    assert.match(error?.message ?? "", /which has another ID; copy the comments$/);
    const accepting = { ...access, accepted: error?.override };
    assert.ok((await verify("2", "copy the comments", accepting)).error instanceof WrongStoreError);
    assert.equal((await verify("2", undefined, accepting)).error, undefined);
    assert.match((await verify("2", undefined, access)).error?.message ?? "", /which has another ID$/);
  });

  it("lets only a removal use the accepted store before that", async () => {
    const removal = { ...access, intent: "remove" } as const;
    const { error } = await verify("2", "copy the comments", removal);
    const accepted = error?.override ?? assert.fail("The store was not accepted yet.");
    assert.equal((await verify("2", "copy the comments", { ...removal, accepted })).error, undefined);
    for (const intent of ["keep", "create"] as const)
      assert.ok((await verify("2", "copy the comments", { ...access, accepted, intent })).error);
  });

  it("asks about the account unless the store's ID shows that it issued that account", async () => {
    assert.deepEqual((await verify("2", undefined, access)).asked, [["shop", "app"]]);
    assert.deepEqual((await verify("", undefined, access)).asked, [["shop", "app"]]);
    assert.deepEqual((await verify("1", undefined, access)).asked, [["shop", undefined]]);
    assert.deepEqual((await verify("2", undefined, {})).asked, []);
  });
});

describe("StoreGuard, for a store with a copy of an account that has lost rights", () => {
  /** Verifies an account of the store `recorded`, accepts any other store, and returns the final rejection. */
  async function verify(
    recorded: { id?: string },
    { address = "a", id = "", principal = "admin", isComplete = false },
    resource: Partial<ExpectedStore> = { intent: "keep" },
  ) {
    const guard = new StoreGuard({
      address,
      principal,
      id: () => Promise.resolve(id === "" ? undefined : id),
      bucket: () => Promise.resolve({ owner: "us" }),
      account: () => Promise.resolve({ owner: "us" }),
      hasAccount: () => Promise.resolve(true),
      explainLostRights: (account, isReplaced) =>
        Promise.resolve(isComplete ? undefined : `grant ${isReplaced ? "the successor of " : ""}${account}`),
    });
    const identity = await guardOfFake(recorded).identity();
    const attempt = (accepted?: string) =>
      guard.verify({ identity, owner: "us", bucketId: "shop", accountId: "app", ...resource, accepted }).then(
        () => undefined,
        (rejection: unknown) => rejection as WrongStoreError,
      );
    const error = await attempt((await attempt())?.override);
    return error && [error.message, error.override];
  }
  const copy = { address: "b", id: "2" };

  it("rejects an update or a successor there, and offers no override", async () => {
    assert.deepEqual(await verify({ id: "1" }, copy), ["grant app", noOverride]);
    assert.deepEqual(await verify({ id: "1" }, { id: "2" }), ["grant app", noOverride]);
    assert.deepEqual(await verify({}, { address: "b" }), ["grant app", noOverride]);
    assert.deepEqual(await verify({ id: "1" }, copy, { intent: "create" }), [
      "grant the successor of app",
      noOverride,
    ]);
  });

  it("lets a complete copy, a removal, a read, an earlier release and a bucket through", async () => {
    assert.equal(await verify({ id: "1" }, { ...copy, isComplete: true }), undefined);
    assert.equal(await verify({ id: "1" }, copy, { intent: "remove" }), undefined);
    assert.equal(await verify({ id: "1" }, copy, {}), undefined);
    assert.equal(await verify({ id: "1" }, copy, { intent: "keep", accountId: undefined }), undefined);
  });

  it("lets an update through in a kind of store that cannot check a copy", async () => {
    const expected = { identity: await guardOfFake({ id: "1" }).identity(), owner: "us", bucketId: "shop" };
    await guardOfFake({ id: "2", owner: "us" }).verify({ ...expected, accountId: "app", intent: "keep" });
  });

  it("does not check the account in the store that issued it", async () => {
    assert.equal(await verify({ id: "1" }, { address: "b", id: "1" }), undefined);
    assert.equal(await verify({}, { principal: "new" }), undefined);
  });
});
