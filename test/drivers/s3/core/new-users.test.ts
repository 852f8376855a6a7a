import assert from "node:assert/strict";
import type { ErrorKind } from "../../../../drivers/common/driver-error";
import { createLog } from "../../../../drivers/common/log";
import { createDriver, type Driver } from "../../../../drivers/s3/core/driver";
import { RecentWrites } from "../../../../drivers/s3/core/recent-writes";
import { kindOf } from "../../../../drivers/s3/core/store-error";
import { accountUserName } from "../../../../drivers/s3/core/user-names";
import { type Answer, type FakeStore, iamOk, startFakeStore, storeError } from "../support/fake-store";
import { fakeStoreConfig } from "../support/fake-store-config";
import { listOf, resultOf } from "../support/small-store";

const DRIVER = "s3.test.dev";
const NONE = new Map<string, string>();
const USER = accountUserName(DRIVER, "reader");

/** The record of the user that a grant creates for this account. */
const RECORD = {
  "cosi-driver": DRIVER,
  "cosi-account": "reader",
  "cosi-bucket": "photos",
  "cosi-parameters": "",
};

describe("new users, on an eventually consistent store", () => {
  let store: FakeStore;
  let driver: Driver;
  /** The store's only user and bucket. */
  let user: { keys: number; policies: number } | undefined;
  let hasBucket: boolean;
  let wasAsked: string[];
  /** The number of stale responses remaining for each action. */
  let behind: Map<string, number>;

  before(async () => {
    store = await startFakeStore();
  });

  after(() => store.stop());

  beforeEach(() => {
    user = undefined;
    hasBucket = true;
    wasAsked = [];
    behind = new Map();
    store.answer = ({ method, url, action }) => {
      if (action === undefined) return answerOfS3(method, url);
      wasAsked.push(action);
      const left = behind.get(action) ?? 0;
      behind.set(action, left - 1);
      return answerOfIam(action, left > 0);
    };
    driver = driverWith();
  });

  function driverWith(fresh?: RecentWrites): Driver {
    const log = createLog("error", () => undefined);
    return createDriver(DRIVER, fakeStoreConfig(store.endpoint), log, fresh);
  }

  function answerOfS3(method: string, url: string): Answer {
    if (method === "PUT") hasBucket = true;
    if (!hasBucket) return storeError(404, "NoSuchBucket");
    return method === "GET" && url.includes("tagging")
      ? storeError(404, "NoSuchTagSet")
      : { status: 200, body: "" };
  }

  function answerOfIam(action: string, isBehind: boolean): Answer {
    if (action === "CreateUser") {
      if (user !== undefined) return storeError(409, "EntityAlreadyExists");
      user = { keys: 0, policies: 0 };
      return iamOk(action);
    }
    if (action === "ListAccessKeys" && isBehind && (user?.keys ?? 0) > 0) return iamOk(action);
    if (user === undefined || isBehind) return storeError(404, "NoSuchEntity");
    switch (action) {
      case "ListUserTags":
        return listOf(
          action,
          "Tags",
          Object.entries(RECORD).map(([key, value]) => `<Key>${key}</Key><Value>${value}</Value>`),
        );
      case "PutUserPolicy":
        user.policies = 1;
        return iamOk(action);
      case "ListUserPolicies":
        return listOf(action, "PolicyNames", user.policies > 0 ? ["cosi-access"] : []);
      case "DeleteUserPolicy":
        user.policies = 0;
        return iamOk(action);
      case "CreateAccessKey":
        user.keys += 1;
        return resultOf(
          action,
          "<AccessKey><AccessKeyId>AK1</AccessKeyId><SecretAccessKey>secret</SecretAccessKey></AccessKey>",
        );
      case "ListAccessKeys":
        return listOf(
          action,
          "AccessKeyMetadata",
          Array.from({ length: user.keys }, () => "<AccessKeyId>AK1</AccessKeyId>"),
        );
      case "DeleteAccessKey":
        user.keys = 0;
        return iamOk(action);
      case "DeleteUser":
        if (user.keys + user.policies > 0) return storeError(409, "DeleteConflict");
        user = undefined;
        return iamOk(action);
      default:
        return iamOk(action);
    }
  }

  const grant = (by = driver) => by.accounts.grant("photos", "reader", NONE);
  const revoke = (by = driver) => by.accounts.revoke("photos", USER);
  const kindOfFailure = (call: Promise<unknown>): Promise<ErrorKind | undefined> =>
    call.then(() => undefined, kindOf);

  const steps = ["TagUser", "PutUserPolicy", "ListAccessKeys", "CreateAccessKey"];
  for (const step of steps) {
    it(`get their key even if ${step} does not find them at first`, async () => {
      behind.set(step, 2);
      const { accountId, key } = await grant();
      assert.deepEqual([accountId, key.id], [USER, "AK1"]);
      assert.deepEqual(user, { keys: 1, policies: 1 });
      assert.equal(wasAsked.filter((action) => action === "CreateUser").length, 1);
    });

    it(`are kept, with a retryable error, if ${step} does not find them in time [GRPC-057]`, async () => {
      behind.set(step, Number.POSITIVE_INFINITY);
      const hasty = driverWith(new RecentWrites(50));
      assert.equal(await kindOfFailure(grant(hasty)), "unavailable");
      behind.clear();
      assert.equal((await grant(hasty)).accountId, USER);
      assert.deepEqual(user, { keys: 1, policies: 1 });
    });
  }

  it("of another process are not reported as a missing bucket while they propagate", async () => {
    await grant(driverWith());
    behind.set("PutUserPolicy", 1);
    assert.equal(await kindOfFailure(grant()), "unavailable");
    await grant();
    assert.deepEqual(user, { keys: 1, policies: 1 });
  });

  it("can serve as the record of a bucket create", async () => {
    hasBucket = false;
    behind.set("TagUser", 2).set("DeleteUser", 1);
    await driver.buckets.create("photos", NONE);
    assert.equal(user, undefined);
    hasBucket = false;
    behind.set("TagUser", Number.POSITIVE_INFINITY);
    assert.equal(
      await kindOfFailure(driverWith(new RecentWrites(50)).buckets.create("photos", NONE)),
      "unavailable",
    );
  });

  it("are not treated as deleted by an immediate revoke [GRPC-026]", async () => {
    await grant();
    behind.set("ListUserTags", 2);
    await revoke();
    assert.equal(user, undefined);
  });

  it("are deleted even if their key is not listed at first [GRPC-026]", async () => {
    await grant();
    behind.set("ListAccessKeys", 1);
    await revoke();
    assert.equal(user, undefined);
  });

  it("are not reassigned to another bucket or mode by an immediate grant [GRPC-024]", async () => {
    await grant();
    behind.set("ListUserTags", 1);
    const other = driver.accounts.grant("photos", "reader", new Map([["accessMode", "ro"]]));
    assert.equal(await kindOfFailure(other), "already-exists");
    assert.equal(wasAsked.filter((action) => action === "TagUser").length, 1);
  });

  it("are polled for a bounded time if really deleted, regardless of their creator, and later only once [GRPC-027]", async () => {
    for (const isMaker of [true, false]) {
      const hasty = driverWith(new RecentWrites(250));
      if (isMaker) await grant(hasty);
      user = undefined;
      for (const looks of [2, 1]) {
        wasAsked = [];
        await revoke(hasty);
        assert.deepEqual(
          wasAsked,
          Array.from({ length: looks }, () => "ListUserTags"),
        );
      }
    }
  });

  it("of another process, such as the previous run's driver, are not treated as deleted by a revoke [GRPC-026]", async () => {
    await grant(driverWith());
    behind.set("ListUserTags", 2).set("ListAccessKeys", 1);
    await revoke();
    assert.equal(user, undefined);
  });

  it("are looked up only once if no driver could have created them", async () => {
    await driver.accounts.revoke("photos", "somebody");
    assert.deepEqual(wasAsked, ["ListUserTags"]);
  });

  it("are forgotten once the driver has removed them [GRPC-027]", async () => {
    await grant();
    await revoke();
    wasAsked = [];
    await revoke();
    assert.deepEqual(wasAsked, ["ListUserTags"]);
  });

  it("do not affect the revoke of an old user that is deleted concurrently [GRPC-027]", async () => {
    await grant(driverWith());
    const answer = store.answer;
    store.answer = (request) => {
      if (request.action === "ListAccessKeys") user = undefined;
      return answer(request);
    };
    await revoke();
  });

  it("leave the outcome unknown if the store rejects their policy", async () => {
    await grant();
    const answer = store.answer;
    store.answer = (request) =>
      request.action === "PutUserPolicy" ? storeError(400, "MalformedPolicyDocument") : answer(request);
    assert.equal(await kindOfFailure(grant()), "failed-precondition");
    assert.ok(user !== undefined);
  });
});
