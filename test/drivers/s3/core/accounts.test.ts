import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { createLog } from "../../../../drivers/common/log";
import { errorNamesOf } from "../../../../drivers/s3/contracts/cosi-2020-07/error-names";
import { createDriver, type Driver } from "../../../../drivers/s3/core/driver";
import { RecentWrites } from "../../../../drivers/s3/core/recent-writes";
import { kindOf, toDriverError } from "../../../../drivers/s3/core/store-error";
import {
  type Answer,
  type FakeStore,
  type StoreRequest,
  startFakeStore,
  storeError,
} from "../support/fake-store";
import { fakeStoreConfig } from "../support/fake-store-config";
import { listOf, SmallStore } from "../support/small-store";

const NONE = new Map<string, string>();

describe("accounts of the S3 driver, on an in-memory store", () => {
  let store: FakeStore;
  let small: SmallStore;
  let driver: Driver;
  /** Overrides the store's response. */
  let fault: (request: StoreRequest) => Answer | undefined | Promise<Answer | undefined>;

  before(async () => {
    store = await startFakeStore();
  });

  after(() => store.stop());

  beforeEach(async () => {
    small = new SmallStore();
    fault = () => undefined;
    store.answer = async (request) => (await fault(request)) ?? small.answer(request);
    driver = driverProcess();
    for (const bucket of ["one", "two"]) await driver.buckets.create(bucket, NONE);
  });

  /** Creates a driver with no shared memory, as if in another process. */
  function driverProcess(): Driver {
    const log = createLog("error", () => undefined);
    return createDriver("s3.test.dev", fakeStoreConfig(store.endpoint), log, new RecentWrites(300));
  }

  /** Overrides the response to an action `count` times. */
  function times(count: number, action: string, answer: () => Answer): void {
    let left = count;
    fault = (request) => (request.action === action && left-- > 0 ? answer() : undefined);
  }

  const grant = (bucket: string, owner?: string, by = driver) =>
    by.accounts.grant(bucket, "app", NONE, owner);

  it("stay bound to their bucket even if IAM briefly reports them as missing [GRPC-024] [GRPC-095]", async () => {
    const { accountId, key } = await grant("one", "aa");
    times(1, "ListUserTags", () => storeError(404, "NoSuchEntity"));
    await assert.rejects(grant("two", "bb", driverProcess()), (error) => kindOf(error) === "already-exists");
    assert.deepEqual(small.keysByBucket(), { one: [key.id] });
    assert.equal(small.users.get(accountId)?.tags["cosi-owner"], "aa");
  });

  for (const [what, hasTags] of [
    ["takes the tags of a new user", true],
    ["does not take the tags of a new user", false],
  ] as const) {
    it(`are granted to only one of two processes racing for a name, on a store that ${what} [GRPC-024]`, async () => {
      const both = new Promise<void>((resolve) => {
        let looks = 0;
        fault = async ({ action }) => {
          if (action === "ListUserTags" && ++looks <= 2) {
            if (looks === 2) resolve();
            await both;
            return storeError(404, "NoSuchEntity");
          }
          // The other process reads the user before the winner tags it.
          if (action === "TagUser" && !hasTags) await sleep(100);
          return undefined;
        };
      });
      small.takesTags = hasTags;
      const outcomes = await Promise.allSettled([
        grant("one", "aa", driverProcess()),
        grant("two", "bb", driverProcess()),
      ]);
      const refused = outcomes.flatMap((outcome) =>
        outcome.status === "rejected" ? kindOf(outcome.reason) : [],
      );
      assert.deepEqual(refused, [hasTags ? "already-exists" : "aborted"]);
      const granted = outcomes.flatMap((outcome) =>
        outcome.status === "fulfilled" ? outcome.value.key.id : [],
      );
      assert.deepEqual(Object.values(small.keysByBucket()), [granted]);
    });
  }

  it("are not adopted from a process that has created the user but not yet tagged it [GRPC-024]", async () => {
    small.takesTags = false;
    let late: Promise<unknown> = Promise.resolve();
    fault = async ({ action }) => {
      if (action !== "TagUser") return undefined;
      fault = () => undefined;
      late = assert.rejects(
        grant("two", "bb", driverProcess()),
        (error) => kindOf(error) === "already-exists",
      );
      await sleep(100);
      return undefined;
    };
    const { key } = await grant("one", "aa");
    await late;
    assert.deepEqual(small.keysByBucket(), { one: [key.id] });
  });

  it("have one key after a lost response, even if the store lists the lost key late [GRPC-025]", async () => {
    let isLost = true;
    let isBehind = false;
    fault = (request) => {
      if (request.action === "CreateAccessKey" && isLost) {
        [isLost, isBehind] = [false, true];
        small.answer(request);
        return storeError(503, "ServiceUnavailable");
      }
      if (request.action !== "ListAccessKeys" || !isBehind) return undefined;
      isBehind = false;
      return listOf("ListAccessKeys", "AccessKeyMetadata", []);
    };
    await assert.rejects(grant("one"), (error) => kindOf(error) === "unavailable");
    const { key } = await grant("one");
    assert.deepEqual(small.keysByBucket(), { one: [key.id] });
  });

  it("are revoked with an actionable error if externally attached policies block user deletion", async () => {
    const { accountId } = await grant("one");
    const user = small.users.get(accountId);
    assert.ok(user);
    user.kept = "Cannot delete entity, must detach all policies first.";
    await assert.rejects(driver.accounts.revoke("one", accountId), (error) => {
      assert.equal(kindOf(error), "failed-precondition");
      const { message } = toDriverError(error, "revoke");
      assert.match(
        message,
        /policies are revoked, .*must detach all policies.*attached policies.*revoke again/,
      );
      assert.equal(errorNamesOf("REVOKE")(error, "failed-precondition"), undefined);
      return true;
    });
    assert.deepEqual(user.keys, []);
    delete user.kept;
    await driver.accounts.revoke("one", accountId);
  });

  it("require another revoke if the store does not list their key yet [GRPC-026]", async () => {
    const { accountId } = await grant("one");
    times(Number.POSITIVE_INFINITY, "ListAccessKeys", () =>
      listOf("ListAccessKeys", "AccessKeyMetadata", []),
    );
    await assert.rejects(
      driverProcess().accounts.revoke("one", accountId),
      (error) => kindOf(error) === "unavailable",
    );
    fault = () => undefined;
    await driver.accounts.revoke("one", accountId);
    assert.deepEqual(small.keysByBucket(), {});
  });

  it("of another bucket are reported with the cosi-2020-07 error name", async () => {
    const { accountId } = await grant("one");
    await assert.rejects(driver.accounts.revoke("two", accountId), (error) => {
      assert.equal(errorNamesOf("REVOKE")(error, kindOf(error)), "REVOKE_INVALID_PRINCIPAL");
      return true;
    });
  });

  it("stay revoked even if an abandoned grant is still running [GRPC-026] [GRPC-057]", async () => {
    const { accountId } = await grant("one");
    await driver.accounts.revoke("one", accountId);
    let open: () => void = () => undefined;
    const gate = new Promise<void>((resolve) => (open = resolve));
    let isFirst = true;
    fault = async ({ url }) => {
      if (!url.includes("tagging") || !isFirst) return undefined;
      isFirst = false;
      await gate;
      return undefined;
    };
    const late = grant("one");
    const revoked = driver.accounts.revoke("one", accountId);
    await sleep(50);
    open();
    await Promise.all([late, revoked]);
    assert.deepEqual(small.keysByBucket(), {});
  });
});
