import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { forAllContracts } from "../../support/contracts-under-test";
import { answers, paths } from "../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../support/errors";
import type { FakeDriver } from "../../support/fake-driver";
import type { Lifecycle, Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";

/** A rejection is final for the current run. The next run sends the program's current inputs. */
forAllContracts("after a rejection", (contract) => {
  const { bucket, access, alwaysOkDriver, driverReference, translate: say, ids } = contract;
  let driver: FakeDriver;
  let ofBucket: (changes?: Properties) => Properties;
  let ofAccess: (changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await alwaysOkDriver().start();
    const reference = driverReference(driver.endpoint);
    ofBucket = (changes = {}) => ({ driver: reference, logicalName: "photos", ...changes });
    const bucketRef = { bucketName: "photos-1", bucketId: "photos-1" };
    ofAccess = (changes = {}) => ({ driver: reference, logicalName: "photos-rw", ...bucketRef, ...changes });
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  /** Returns the error message of a rejected step, which makes one call and stores nothing. */
  async function rejection(
    resource: Lifecycle,
    news: Properties,
    path: string,
    code: number,
    message: string,
  ): Promise<string> {
    const before = driver.calls.length;
    driver.on(path, () => ({ code, message }));
    beginRun();
    const error: unknown = await resource.create(news).then(
      () => assert.fail("the driver rejected the call"),
      (thrown: unknown) => thrown,
    );
    assert.ok(error instanceof Error && !("properties" in error), String(error));
    const sent = driver.calls.slice(before).filter((call) => call.path === path);
    assert.equal(sent.length, 1);
    return error.message;
  }

  /** Starts the next run with a driver that accepts the call. */
  async function nextUp(resource: Lifecycle, news: Properties, path: string): Promise<void> {
    driver.on(path, () => (path === paths.create ? answers.created("b1") : answers.granted("a1")));
    const before = driver.calls.length;
    beginRun();
    await resource.create(news);
    const sent = driver.calls.slice(before).filter((call) => call.path === path);
    assert.equal(sent.length, 1);
  }

  for (const [code, next, cosi, deployment] of [
    [status.INVALID_ARGUMENT, /Correct the argument/, "[GRPC-064]", "[DEP-055]"],
    [status.OUT_OF_RANGE, /Choose another value/, "[GRPC-071]", "[DEP-062]"],
    [status.FAILED_PRECONDITION, /condition of the store/, "[GRPC-076]", "[DEP-062]"],
    [status.DATA_LOSS, /data loss/, "[GRPC-076]", "[DEP-062]"],
    [status.PERMISSION_DENIED, /Grant this permission/, "[GRPC-068]", "[DEP-058]"],
  ] as const) {
    it(`with ${status[code]}, the run fails and the next run sends the current inputs ${ids(cosi, deployment)}`, async () => {
      for (const [resource, path, inputs] of [
        [bucket, paths.create, ofBucket],
        [access, paths.grant, ofAccess],
      ] as const) {
        const text = await rejection(
          resource,
          inputs({ parameters: { tier: "1" } }),
          path,
          code,
          "tier=1: no",
        );
        assert.match(text, new RegExp(`\\] tier=1: no\\. .*\\n\\w+: ${status[code]} `));
        assert.match(text, say(next));
        const isCorrected = code !== status.PERMISSION_DENIED;
        await nextUp(resource, inputs({ parameters: { tier: isCorrected ? "2" : "1" } }), path);
        const bodies = driver.calls
          .filter((call) => call.path === path)
          .map(({ body }) => body.toString("hex"));
        assert.equal(new Set(bodies).size, isCorrected ? 2 : 1);
      }
    });
  }

  it(`without a driver message, the error reports the available details ${ids("[GRPC-062]", "[DEP-053]")}`, async () => {
    for (const code of [status.INVALID_ARGUMENT, status.PERMISSION_DENIED, status.UNAUTHENTICATED]) {
      const text = await rejection(bucket, ofBucket(), paths.create, code, "");
      assert.match(
        text,
        say(
          /^\[DriverCallFailed\] .*\nDriverCreateBucket: [A-Z_]+.* \[bucket photos-\w+, driver fake\.example\.com at unix:/,
        ),
      );
      assert.ok(text.endsWith(` at ${driver.endpoint}]`), text);
      assert.ok(text.includes(status[code]) && !text.includes("undefined"), text);
      assert.doesNotMatch(text, /^ {4}at /m);
    }
  });

  it(`with ALREADY_EXISTS, remedies are shown and nothing is stored ${ids("[GRPC-066]", "[DEP-057]")}`, async () => {
    const ofCreate = await rejection(
      bucket,
      ofBucket({ name: "b" }),
      paths.create,
      status.ALREADY_EXISTS,
      "taken",
    );
    assert.match(ofCreate, say(/adopt .*existingBucketId/));
    const ofGrant = await rejection(access, ofAccess(), paths.grant, status.ALREADY_EXISTS, "taken");
    assertCode(ofGrant, "DriverCallFailed", /adopt .*existingAccount/);
    beginRun();
    const taken = await bucket.create(ofBucket({ existingBucketId: "b" }));
    assert.equal(taken.outputs["bucketId"], "b");
    assert.equal(driver.bodies("DriverCreateBucket").length, 1);
  });

  it(`with UNAUTHENTICATED, only new secrets are tried ${ids("[GRPC-069]", "[DEP-059]")}`, async () => {
    const [before, after] = ["old-secret-of-the-store", "new-secret-of-the-store"];
    const secret = (token: string): Properties => ({ parameters: { token }, secretParameters: true });
    const rejected = `token ${before} has expired`;
    const text = await rejection(
      bucket,
      ofBucket(secret(before)),
      paths.create,
      status.UNAUTHENTICATED,
      rejected,
    );
    assertCode(
      text,
      "DriverCallFailed",
      /token \[secret\] has expired.*\n\w+: UNAUTHENTICATED/,
      "store credentials",
    );
    assert.ok(!text.includes(before));
    await nextUp(bucket, ofBucket(secret(after)), paths.create);
    const sent = driver.bodies("DriverCreateBucket").map((body) => Buffer.from(body, "hex").toString());
    assert.deepEqual(
      sent.map((body) => [body.includes(before), body.includes(after)]),
      [
        [true, false],
        [false, true],
      ],
    );
  });

  it("to delete, the resource is retained and the next run sends the same call", async () => {
    const { outputs } = await bucket.create(ofBucket({ deletionPolicy: "Delete" }));
    driver.on(paths.delete, (_, earlier) =>
      earlier === 0 ? { code: status.FAILED_PRECONDITION, message: "3 objects" } : answers.deleted(),
    );
    beginRun();
    await assert.rejects(
      bucket.delete(outputs),
      errorWith("DriverCallFailed", /3 objects.*\n\w+: FAILED_PRECONDITION/, say("remove its objects")),
    );
    beginRun();
    await bucket.delete(outputs);
    assert.equal(new Set(driver.bodies("DriverDeleteBucket")).size, 1);
    assert.equal(driver.bodies("DriverDeleteBucket").length, 2);
  });
});
