import assert from "node:assert/strict";
import { mock } from "node:test";
import type { GrantedKeys } from "../../../../drivers/s3/core/backend";
import { KeptKeys } from "../../../../drivers/s3/core/kept-keys";

const exists = { kind: "already-exists", message: /if that is empty, create a new BucketAccess/ };

describe("the key of a grant that may be a repeat", () => {
  let kept: KeptKeys;
  let granted: GrantedKeys | undefined;
  let staleReads: number;
  let losesResponse: boolean;
  let writes: string[];
  let now: number;

  beforeEach(() => {
    [kept, granted, staleReads, losesResponse, writes, now] = [new KeptKeys(), undefined, 0, false, [], 0];
    mock.method(performance, "now", () => now);
  });

  afterEach(() => {
    mock.restoreAll();
  });

  /** Grants `user` in a fake store that returns no secret again. */
  function grant(isNew = false, user = "user") {
    const users = {
      grantedKeys: () => Promise.resolve(staleReads-- > 0 ? undefined : granted),
      revokeKeys: (name: string) => Promise.resolve(void writes.push(`revoke ${name}`)),
    };
    return kept.keyOf(users, user, isNew, () => {
      const id = `key-${writes.push("issue")}`;
      granted = { ids: [id] };
      return losesResponse
        ? Promise.reject(new Error("lost"))
        : Promise.resolve({ id, secret: `secret of ${id}` });
    });
  }

  it("is returned again for 15 minutes, and then never replaced [OS2-045]", async () => {
    const key = await grant(true);
    now = 15 * 60_000 - 1;
    assert.deepEqual(await grant(), key);
    now++;
    await assert.rejects(grant(), exists);
    assert.deepEqual(writes, ["issue"]);
  });

  it("is the one that the store returns, if it can", async () => {
    await grant(true);
    const readable = { id: "other", secret: "readable" };
    granted = { ids: ["key-1", "other"], readable };
    assert.deepEqual(await grant(), readable);
  });

  it("is not returned for another user, after it was replaced, or after it was forgotten", async () => {
    const { id } = await grant(true);
    await assert.rejects(grant(false, "other"), exists);
    granted = { ids: ["replaced"] };
    await assert.rejects(grant(), exists);
    granted = { ids: [id] };
    kept.forget("user");
    await assert.rejects(grant(), exists);
    assert.deepEqual(writes, ["issue"]);
  });

  it("is new for an incomplete account, whose earlier keys are revoked first", async () => {
    const first = await grant(true);
    granted = undefined;
    assert.notDeepEqual(await grant(), first);
    assert.deepEqual(writes, ["issue", "revoke user", "issue"]);
  });

  it("is new for a user that has just been created again, whatever a stale read says", async () => {
    const first = await grant(true);
    assert.notDeepEqual(await grant(true), first);
  });

  it("is kept if a few stale reads miss it", async () => {
    const key = await grant(true);
    staleReads = 3;
    assert.deepEqual(await grant(), key);
  });

  it("is replaced if the store's response was lost, so that no caller has it", async () => {
    losesResponse = true;
    await assert.rejects(grant(true), /lost/);
    losesResponse = false;
    const key = await grant();
    assert.deepEqual(await grant(), key);
    assert.deepEqual(writes, ["issue", "revoke user", "issue"]);
  });
});
