import assert from "node:assert/strict";
import { Client } from "pg";
import { createLog } from "../../../../drivers/common/log";
import {
  accessIdOf,
  chooseFamily,
  familyOf,
  isSameAccess,
  joinFamily,
  peersOf,
  relativesOf,
  replaceInFamily,
} from "../../../../drivers/postgres/core/families";
import { formatRecord, type AccountRecord, type HeirRecord } from "../../../../drivers/postgres/core/record";
import { Session } from "../../../../drivers/postgres/core/session";

const [ours, theirs] = ["0123456789abcdef", "fedcba9876543210"];
const database = { driver: "postgres.test", deployment: "shop" };

function login(account: string, fields: Partial<AccountRecord> = {}, parameters = {}): AccountRecord {
  const given = new Map<string, string>(Object.entries(parameters));
  return {
    kind: "account",
    ...database,
    account,
    parameters: given,
    owner: "stack",
    leaving: false,
    ...fields,
  };
}

const heir = (family?: string): HeirRecord => ({ kind: "heir", ...database, of: "gone", family });

interface Role {
  readonly record: AccountRecord | HeirRecord | undefined;
  readonly earlier?: true;
  readonly later?: true;
  readonly newer?: true;
}

/** A session with a fake client that lists the given roles, and records each membership that is granted as `<member> in <role>`. */
async function fakeSession(roles: Record<string, Role>) {
  const granted: string[] = [];
  const rows = Object.entries(roles).map(([name, { record, ...flags }], index) => ({
    ...{ oid: String(index), name, earlier: false, later: false, newer: false, ...flags },
    record: record === undefined ? '{"kind":"deployment"}' : formatRecord(record),
  }));
  const query = (text: string, values: readonly unknown[] = []) => {
    const [, role, member] = /GRANT "(.+)" TO "(.+)"/.exec(text) ?? [];
    if (role !== undefined) granted.push(`${member} in ${role}`);
    return Promise.resolve({ rows: values[0] === "self" ? rows : [] });
  };
  const log = createLog("error", () => undefined);
  return { session: await Session.of(Object.assign(new Client(), { query }), "shop", log), granted };
}

describe("the family of a PostgreSQL login", () => {
  const stable = { stableRole: "true" };

  it("is the recorded one, unless the login's sessions run as a lasting role", () => {
    const family = "f";
    for (const parameters of [{}, { mode: "connect", ...stable }, { mode: "readonly" }])
      assert.equal(familyOf(login("a", { family }, parameters)), family);
    assert.equal(familyOf(login("a", { family }, { mode: "admin" })), undefined);
    assert.equal(familyOf(login("a", { family }, stable)), undefined);
    assert.equal(familyOf(heir(family)), family);
    assert.equal(familyOf(heir()), undefined);
  });

  it("is derived for a login of 0.10.0, and keeps the value that its successors have recorded", () => {
    const connect = { mode: "connect", ...stable };
    const derived = [
      login("a"),
      login("b", { lineage: "a" }),
      login("a", { owner: undefined }),
      login("a", {}, connect),
      login("a", { lineageId: `${ours}.1` }),
      login("b", { lineageId: `${ours}.2`, owner: "other" }),
    ].map(familyOf);
    assert.deepEqual(derived, [
      "54469e51de53db61",
      "54469e51de53db61",
      "9abb4cb72e8106e2",
      "300d83c27e022d9f",
      "1fd6d133b7e4ef07",
      "1fd6d133b7e4ef07",
    ]);
  });

  it("has an access ID only from a valid lineage ID", () => {
    const ids = [`${ours}.7`, "other", undefined].map((lineageId) => accessIdOf(login("a", { lineageId })));
    assert.deepEqual(ids, [ours, undefined, undefined]);
  });

  describe("after a rotation", () => {
    const [first, second, foreign] = [`${ours}.1`, `${ours}.2`, `${theirs}.1`].map((lineageId) => ({
      lineageId,
    }));
    const [named, other] = [
      { lineage: "a", replaces: "a" },
      { lineage: "a", replaces: "c" },
    ];

    for (const [title, old, next, succession, expected] of [
      ["the same ID, even of another owner", first, { ...second, owner: "new" }, undefined, true],
      ["another ID", first, foreign, undefined, false],
      ["another ID that replaces another login", first, foreign, other, false],
      ["another ID that replaces this login", first, foreign, named, true],
      ["another ID and owner", first, { ...foreign, owner: "new" }, named, false],
      ["no old ID", {}, second, undefined, true],
      ["no new ID", first, {}, undefined, true],
      ["no IDs and another owner", {}, { owner: "new" }, named, false],
      ["no IDs and no old owner", { owner: undefined }, {}, undefined, true],
    ] as const) {
      it(`${expected ? "continues" : "ends"} with ${title}`, () => {
        const [before, after] = [login("a", { ...old, family: "f" }), login("b", next)];
        assert.equal(isSameAccess(before, after, succession), expected);
        assert.equal(chooseFamily(after, before, succession) === "f", expected);
      });
    }

    it("ends if the new login is not entitled to the old one's mode or stable role", () => {
      const continues = (before: object, after: object, lineage = "a") =>
        chooseFamily(login("b", { lineage }, after), login("a", { family: "f" }, before), undefined) === "f";
      const connect = { mode: "connect" };
      const withRole = { ...connect, ...stable };
      assert.equal(continues({}, { mode: "readonly" }), false);
      assert.equal(continues(withRole, connect), false);
      assert.equal(continues(withRole, withRole, "other"), false);
      assert.equal(continues(withRole, withRole), true);
      assert.equal(continues(connect, withRole), true);
    });

    it("is random for a first login, and absent for one with a lasting role", () => {
      const [one = "", another] = [1, 2].map(() => chooseFamily(login("a"), undefined, undefined));
      assert.match(one, /^[\da-f]{16}$/);
      assert.notEqual(one, another);
      assert.equal(chooseFamily(login("b", {}, stable), login("a", { family: "f" }), named), undefined);
    });
  });

  describe("among the roles of a server", () => {
    const family = "f";
    const self = login("self", { family });
    const roles: Record<string, Role> = {
      predecessor: { record: login("predecessor", { family }), earlier: true },
      restored: { record: login("restored", { family }), earlier: true, newer: true },
      successor: { record: login("successor", { family }), later: true },
      unlinked: { record: login("unlinked", { family }), newer: true },
      older: { record: login("older", { family }) },
      heir: { record: heir(family), newer: true },
      stranger: { record: login("stranger", { family: "g" }), later: true },
      admin: { record: login("admin", {}, { mode: "admin" }) },
      elsewhere: { record: login("elsewhere", { family, deployment: "other" }), earlier: true },
      foreign: { record: login("foreign", { family, driver: "other" }), earlier: true },
      owner: { record: undefined },
    };
    const relatives = ["predecessor", "restored", "successor", "unlinked", "older", "heir"];

    it("has only logins and heirs of the same driver, database and family", async () => {
      const { session } = await fakeSession(roles);
      const peers = await peersOf(session, "self", self);
      assert.deepEqual(
        peers.map(({ oid, name }) => [Number(oid), name]),
        [...[...relatives, "stranger", "admin"].entries()],
      );
      assert.deepEqual(
        (await relativesOf(session, "self", self)).map(({ name }) => name),
        relatives,
      );
      assert.deepEqual(await relativesOf(session, "self", login("self", {}, { mode: "admin" })), []);
    });

    it("makes a new login a member of each relative", async () => {
      const { session, granted } = await fakeSession(roles);
      await joinFamily(session, self);
      assert.deepEqual(
        granted,
        relatives.map((name) => `self in ${name}`),
      );
    });

    it("puts an heir after the login's predecessors and before its successors", async () => {
      const { session, granted } = await fakeSession(roles);
      await replaceInFamily(session, "self", self, "new");
      assert.deepEqual(granted, [
        "new in predecessor",
        "new in restored",
        "successor in new",
        "unlinked in new",
      ]);
    });
  });
});
