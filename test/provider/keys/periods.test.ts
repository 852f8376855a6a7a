// The bounds of each period. holders.test.ts checks which Pods a period includes.
import assert from "node:assert/strict";
import type { LiveSecret } from "../../../provider/keys/live-secret";
import {
  expectedOverwriteTime,
  overwriteTime,
  periodOfHiddenKey,
  periodOfKey,
  periodOfLaterKey,
  periodOfOverwrittenKey,
  periodOfRevertedKey,
  type KnownSecret,
  type RepeatedGrant,
} from "../../../provider/keys/periods";
import type { Entry, Situation } from "../../../provider/keys/situation";
import { resourceAnnotation } from "../../../provider/kubernetes/ownership";
import { entry, hour, iso, key, ownKey, rotatedAt, waitingKey } from "./support/situations";

const grantedAt = rotatedAt - 24 * hour;
const writtenAt = rotatedAt + 10_000;
const now = rotatedAt + hour;
const old = entry("old", {}, { grantedAt: iso(grantedAt) });
const next = entry("new", {}, { grantedAt: iso(rotatedAt) });
const deleting = ownKey("delete", old, next);
const secret = { namespace: "shop", name: "creds" };

/** A Secret with the key of an account. */
function secretWith(account: string, time?: number, annotations: Record<string, string> = {}): LiveSecret {
  const object = { apiVersion: "v1", kind: "Secret", metadata: { ...secret, annotations } };
  return { values: [`${account}-password`], writtenAt: time, object };
}

describe("the period of a key that the state has [DATA-015]", () => {
  const overwritten = secretWith("new", writtenAt, { [resourceAnnotation]: "our component" });
  const periodIn = (
    role: KnownSecret["role"],
    live: LiveSecret | undefined,
    situation: Situation = deleting,
  ) => periodOfKey(situation, { secret, role, live }, undefined, now);

  it("starts 15 minutes before a grant or at an adoption, and only by the API server's clock", () => {
    const [local, server] = [{ grantedAt: iso(now) }, { adoptedAt: iso(grantedAt) }];
    const keys = [{ ...local, ...server }, server, local, {}];
    assert.deepEqual(
      keys.map((times) => periodIn("current", undefined, waitingKey(key("old", times)))?.from),
      [grantedAt - 900_000, grantedAt, "unknown", "unknown"],
    );
  });

  it("ends when the current Secret is overwritten, and never in an outgoing Secret", () => {
    assert.equal(periodIn("current", overwritten)?.until, writtenAt);
    assert.equal(periodIn("current", secretWith("old", writtenAt))?.until, "open");
    assert.equal(periodIn("outgoing", overwritten)?.until, "open");
  });

  it("ends at the read if the Secret has a newer key and records no time", () => {
    assert.equal(overwriteTime(deleting, secretWith("new"), now), now);
  });

  it("ends at the last write of a released Secret if there is no current Secret", () => {
    assert.equal(periodIn("former", secretWith("own", writtenAt))?.until, writtenAt);
  });

  it("ends at the stored time of this key, not of another one", () => {
    const dated = (name: string) => ({
      ...deleting,
      successor: { ...next, waitingKeys: [key(name, { overwrittenAt: iso(rotatedAt) })] },
    });
    assert.equal(periodIn("outgoing", undefined, dated("old"))?.until, rotatedAt);
    assert.equal(periodIn("outgoing", undefined, dated("older"))?.until, "open");
  });

  it("is extended to the refresh only for a role that is newer than the state", () => {
    const untilOf = (isNewer: boolean, credentials: Entry["credentials"]) => {
      const untracked = { bucketId: "", lineage: "", isNewer };
      const found = key("found", { since: iso(now), overwrittenAt: iso(writtenAt), untracked });
      return periodIn("current", undefined, waitingKey(found, { credentials }))?.until;
    };
    const role = { login: [], areIn: () => false, key: key("new") };
    assert.deepEqual(
      [untilOf(true, role), untilOf(false, role), untilOf(true, undefined)],
      [now, writtenAt, writtenAt],
    );
  });
});

describe("the time at which our update replaced a key [DATA-015]", () => {
  const replacedBy = (successor?: Entry) => expectedOverwriteTime({ ...deleting, successor }, undefined);

  it("is that of the successor's grant or adoption, and otherwise unknown", () => {
    const adopted = entry("new", {}, { adoptedAt: iso(now) });
    assert.deepEqual([replacedBy(next), replacedBy(adopted)], [rotatedAt, now]);
    assert.deepEqual([replacedBy(), replacedBy({ ...next, credentials: undefined })], [undefined, undefined]);
  });

  it("follows the API server if the clock that dated the grant is behind or ahead", () => {
    const datedBy = (local: number) =>
      replacedBy(entry("new", {}, { grantedAt: iso(local), adoptedAt: iso(rotatedAt) }));
    assert.deepEqual([0, rotatedAt + 500, now].map(datedBy), [rotatedAt, rotatedAt + 500, rotatedAt + 2000]);
  });

  it("is that of the listing for a waiting key, even if the state lacks the account's credentials", () => {
    assert.equal(
      expectedOverwriteTime(waitingKey(key("old"), { credentials: undefined }), undefined),
      rotatedAt,
    );
  });
});

describe("the period of a key that the state lacks [DATA-015]", () => {
  const issued = (time: number) => ({ "pulumi-cosi/key-issued-at": iso(time) });
  const withCredentials = (credentials: Entry["credentials"]) => ({ previous: { ...old, credentials } });
  const dated = { previous: { ...old, times: { issuedAt: iso(grantedAt), rotatesAt: null } } };
  const undated = { previous: entry("old") };
  // As in MinIO, the access key ID is part of the login, and outlasts a new secret.
  const sameId = withCredentials({
    login: ["old", "old-password"],
    areIn: (values, except = []) => values.includes("old") && !except.includes("old"),
    key: key("old", { grantedAt: iso(grantedAt) }),
  });
  const withId = { ...secretWith("new", writtenAt), values: ["old", "new-password"] };
  const later = secretWith("new", writtenAt);
  const edited = secretWith("edited", writtenAt, issued(grantedAt));
  const rows: [string, Partial<RepeatedGrant>, LiveSecret, from: number | "unknown" | undefined][] = [
    ["the Secret was written after the grant", {}, later, writtenAt],
    ["the Secret was last written at the grant", {}, secretWith("new", grantedAt), undefined],
    ["the Secret records no time", {}, secretWith("new"), grantedAt],
    ["neither the Secret nor the grant has a time", undated, secretWith("new"), "unknown"],
    ["only the Secret has a time", undated, later, undefined],
    ["the state has no credentials", withCredentials(undefined), later, undefined],
    [
      "the account is a role",
      withCredentials({ login: [], areIn: () => false, key: deleting.key }),
      later,
      undefined,
    ],
    ["the Secret has the ID of a key that works", sameId, withId, undefined],
    ["the Secret has the ID of a rejected key", { ...sameId, isRejected: true }, withId, writtenAt],
    ["a person has edited the Secret, and the next account is granted", dated, edited, undefined],
    [
      "a person has edited the Secret, and the same account is granted",
      { ...dated, name: "old" },
      edited,
      writtenAt,
    ],
    [
      "the key was issued before the last write",
      dated,
      secretWith("new", now, issued(rotatedAt + 999)),
      rotatedAt,
    ],
    ["a clock that is ahead has dated the key", dated, secretWith("new", writtenAt, issued(now)), writtenAt],
  ];
  for (const [title, changes, live, from] of rows) {
    it(`${from === undefined ? "does not exist" : "is open"} if ${title}`, () => {
      const period = periodOfLaterKey(
        { name: "new", previous: old, isRejected: false, ...changes },
        secret,
        live,
      );
      assert.deepEqual(period, from === undefined ? undefined : { secret, from, until: "open" });
    });
  }

  it("has no bounds that nothing dates", () => {
    assert.deepEqual(periodOfHiddenKey(secret), { secret, from: "unknown", until: "open" });
    assert.deepEqual(periodOfOverwrittenKey({ ...old, credentials: undefined }, secret, secretWith("new")), {
      secret,
      from: "unknown",
      until: "unknown",
    });
  });

  it("lasts until the end of the second of the read if a revert has deleted the Secret", () => {
    assert.equal(periodOfRevertedKey(secret, rotatedAt, undefined, now + 5).until, now + 999);
  });
});
