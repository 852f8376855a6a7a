import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { isSecretOutput } from "../../../../provider/util/values";
import { computedName } from "../../../../provider/contracts/fields/naming";
import { controllerReference } from "../../../support/cosi-2020-07";
import { handlerReference } from "../../../support/cosi-2020-02";
import { StoringHandler } from "../../../support/models/cosi-2020-02/storing-handler";
import { assertCode, errorWith } from "../../../support/errors";
import {
  leavingData,
  failedResource,
  Lifecycle,
  printed,
  wire,
  type Properties,
} from "../../../support/lifecycle";
import { configureMoves, beginRun, closeConnections } from "../../../support/run";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../../support/providers";

const bucket = new Lifecycle(bucketProvider);

describe("a bucket created with its account, without a cluster (contract cosi-2020-02)", () => {
  let driver: StoringHandler;

  before(async () => {
    driver = await new StoringHandler().start();
  });

  beforeEach(() => {
    driver.forget();
    driver.accounts.clear();
    driver.buckets.clear();
    beginRun();
  });

  after(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  const inputs = (changes: Properties = {}): Properties => ({
    driver: handlerReference(driver.fake.endpoint),
    logicalName: "photos",
    ...changes,
  });

  it("outputs credentials, checksum and delete behavior", async () => {
    const { outputs } = await bucket.create(inputs({ deletionPolicy: "Retain" }));
    const credentials = outputs["credentials"] as Record<string, string>;
    assert.equal(credentials["accessKeyId"], [...driver.accounts.values()][0]?.accessKeyId);
    assert.match(String(outputs["checksum"]), /^[0-9a-f]{32}$/);
    assert.match(String(outputs["onDelete"]), /^revokes its account, keeps the bucket and its data/);
    beginRun();
    await bucket.delete(outputs);
    assert.deepEqual(driver.rpcs(), ["create", "revoke"]);
    assert.equal(driver.accounts.size, 0);
  });

  for (const [what, changes] of [
    ["it was created with", {}],
    ["was granted for a bucket that is there", { existingBucketId: "legacy" }],
  ] as const) {
    it(`marks the account that ${what} as secret in the state [K02-076]`, async () => {
      const { outputs, raw } = await bucket.create(inputs(changes));
      const { accessKeyId = "", secretKey = "" } = [...driver.accounts.values()][0] ?? {};
      const shown = (state: Properties): string =>
        JSON.stringify(state, (_key, part: unknown) => (isSecretOutput(part) ? "[secret]" : part));
      for (const value of [accessKeyId, secretKey]) {
        assert.ok(value !== "" && shown(outputs).includes(value), "the state has it");
        assert.ok(!shown(raw).includes(value));
      }
      assert.deepEqual([raw["issued"], raw["credentials"]].map(isSecretOutput), [true, true]);
    });
  }

  it("uses the program's revokeNotFound when the old state entry lacks it", async () => {
    const gone = { code: status.NOT_FOUND, message: "no such user" };
    const { outputs } = await bucket.create(inputs());
    beginRun();
    driver.reject("revoke", gone);
    await assert.rejects(bucket.delete(outputs), errorWith("RevokeNotFound", "revokeNotFound", '"ignore"'));
    beginRun();
    // The engine makes this call before a replacement, then deletes using the stored state.
    await bucket.check(outputs, inputs({ accessMode: "ro", revokeNotFound: "ignore" }));
    driver.reject("revoke", gone);
    const lines = await printed(() => bucket.delete(outputs));
    assert.match(lines.join("\n"), /NOT_FOUND.*ignored/);
  });

  it("grants an account for an existing bucket idempotently", async () => {
    const existing = inputs({ existingBucketId: "legacy", bucketIdentifier: { region: "eu-9" } });
    const { outputs } = await bucket.create(existing);
    await bucket.create(existing);
    const other = await bucket.create({ ...existing, logicalName: "other" });
    assert.equal(driver.accounts.size, 2);
    beginRun();
    await bucket.delete(outputs);
    assert.equal(driver.accounts.size, 1);
    await bucket.delete(other.outputs);
    assert.equal(driver.accounts.size, 0);
  });

  it("does not revoke an account that another resource owns", async () => {
    const existing = inputs({ existingBucketId: "legacy" });
    const { outputs } = await bucket.create(existing);
    beginRun();
    // The account is the same: only the resource was renamed.
    await bucket.update(outputs, existing);
    await bucket.delete(outputs);
    assert.deepEqual(driver.rpcs(), ["grant"]);
  });

  it("revokes the account when replaceOnChanges recreates the bucket, although diff reports no replacement", async () => {
    const olds = inputs({ existingBucketId: "legacy" });
    const { outputs } = await bucket.create(olds);
    beginRun();
    const news = { ...olds, revokeNotFound: "ignore" };
    const { inputs: checked } = await bucket.check(outputs, news);
    assert.deepEqual((await bucket.diff(outputs, checked)).replaces, []);
    await bucket.check({}, news);
    assert.deepEqual(await printed(() => bucket.delete(outputs)), []);
    await bucket.create(news);
    assert.deepEqual(driver.rpcs(), ["grant", "revoke", "grant"]);
  });

  it("is recreated when its mode or bucket details change", async () => {
    const { outputs } = await bucket.create(inputs({ deletionPolicy: "Retain" }));
    configureMoves({ [String(outputs["name"])]: "photos" });
    for (const [changes, property] of [
      [{ accessMode: "ro" }, "accessMode"],
      [{ protocol: "GCS" }, "protocol"],
    ] as const) {
      const checked = await bucket.check(outputs, inputs({ deletionPolicy: "Retain", ...changes }));
      assert.deepEqual(checked.failures, []);
      assert.deepEqual((await bucket.diff(outputs, checked.inputs)).replaces, [property]);
    }
  });

  it("includes the mode in its computed name only if one is set [GRPC-016]", async () => {
    const nameOf = async (changes: Properties) => (await bucket.check({}, inputs(changes))).inputs["name"];
    const { driverName, seed } = handlerReference(driver.fake.endpoint);
    const name = await nameOf({});
    assert.equal(name, computedName(seed, "photos", { driverName }));
    const names = [name, await nameOf({ accessMode: "ro" }), await nameOf({ accessMode: "wo" })];
    assert.equal(new Set(names).size, 3);

    const { outputs } = await bucket.create(inputs({ accessMode: "ro" }));
    beginRun();
    const news = inputs({ accessMode: "wo" });
    const { inputs: checked } = await bucket.check(outputs, news);
    assert.deepEqual((await leavingData(() => bucket.diff(outputs, checked))).replaces, ["accessMode"]);
    await bucket.delete(outputs);
    await bucket.create(news);
    assert.deepEqual([...driver.buckets.keys()].sort(), names.slice(1).map(String).sort());
  });

  it("rejects a mode change that would reuse the explicit name of a retained bucket [GRPC-016]", async () => {
    const { outputs } = await bucket.create(inputs({ name: "legacy" }));
    beginRun();
    const { inputs: checked } = await bucket.check(outputs, inputs({ name: "legacy", accessMode: "ro" }));
    await assert.rejects(
      bucket.diff(outputs, checked),
      errorWith("BucketNameInUse", "bucket legacy ", "because of accessMode", "another name"),
    );
  });

  describe("whose create returns ALREADY_EXISTS after a lost response", () => {
    const exists = { code: status.ALREADY_EXISTS, message: "there" };

    /** Returns the stored state and the error message. */
    async function failed(changes: Properties): Promise<{ olds: Properties; text: string }> {
      const off = driver.on("done", () => Promise.resolve({ code: status.UNAVAILABLE, message: "lost" }));
      const quick = { ...handlerReference(driver.fake.endpoint), retryBudgetSeconds: 0.001 };
      const news = inputs({ driver: quick, deletionPolicy: "Delete", ...changes });
      const { properties } = await failedResource(bucket.create(news));
      off();
      beginRun();
      driver.reject("create", exists);
      let text = "";
      await printed(
        async () => ({ message: text } = await failedResource(bucket.update(wire(properties), news))),
      );
      beginRun();
      driver.forget();
      driver.reject("create", exists);
      return { olds: wire(properties), text };
    }

    it("is never deleted by an explicit name, which may belong to someone else", async () => {
      const { olds, text } = await failed({ name: "shared" });
      assertCode(text, "BucketAlreadyExists", "Bucket shared ", "who owns it", "pulumi state delete");
      assert.doesNotMatch(text, /Remove the resource from the program/);
      await assert.rejects(
        bucket.delete(olds),
        errorWith(
          "UnconfirmedCreate",
          "bucket shared ",
          "ALREADY_EXISTS",
          "not deleted",
          "pulumi state delete",
        ),
      );
      assert.deepEqual(driver.rpcs(), ["create"]);
      assert.deepEqual([...driver.buckets.keys()], ["shared"]);
    });

    it("is deleted by a computed name [K02-097] [K02-111]", async () => {
      const { olds, text } = await failed({});
      assertCode(text, "BucketAlreadyExists", "Remove the resource", "by name", "policy Delete");
      await bucket.delete(olds);
      assert.deepEqual(driver.rpcs(), ["create", "delete"]);
      assert.equal(driver.buckets.size, 0);
    });
  });

  for (const [what, changes, text] of [
    ["an access mode that is none", { accessMode: "all" }, /accessMode is "all".*: ro, wo, rw$/],
    [
      "what callers without credentials may do",
      { anonymousAccess: "ro" },
      /anonymousAccess is not supported/,
    ],
    [
      "an identifier of a bucket that is created",
      { bucketIdentifier: { region: "x" } },
      /bucketIdentifier requires existingBucketId/,
    ],
    [
      "another word on NOT_FOUND",
      { revokeNotFound: "maybe" },
      /revokeNotFound is "maybe".*"fail" or "ignore"/,
    ],
  ] as const) {
    it(`is rejected with ${what}`, async () => {
      const { failures } = await bucket.check({}, inputs(changes));
      assert.equal(failures.length, 1, failures.join());
      assertCode(failures[0] ?? "", "InvalidArgument", text);
    });
  }

  it("has inputs that other contracts reject", async () => {
    const driver202007 = controllerReference(driver.fake.endpoint);
    const { failures } = await bucket.check(
      {},
      { driver: driver202007, logicalName: "photos", accessMode: "ro" },
    );
    assertCode(failures.join(), "InvalidArgument", "accessMode is not supported", "cosi-2020-07");
  });

  it("rejects a mismatch between API model and contract", async () => {
    const objects = (model: string): Properties => ({
      model,
      kubernetes: {},
      claim: { namespace: "n", name: "c", uid: "u" },
      bucket: { name: "b", uid: "" },
    });
    const mixed = await bucket.check({}, inputs({ objects: objects("objectstorage.k8s.io/v1alpha1") }));
    assertCode(mixed.failures.join(), "InvalidArgument", /driver .*contract cosi-2020-02/, "cosi20200227");
    const driver202007 = controllerReference(driver.fake.endpoint);
    const other = await bucket.check(
      {},
      { driver: driver202007, logicalName: "x", objects: objects("cosi-2020-02:cosi.io") },
    );
    assertCode(
      other.failures.join(),
      "InvalidArgument",
      /driver .*contract cosi-2020-07/,
      "need cosi-2020-02",
    );
  });

  it("rejects a separate access and suggests the alternative", async () => {
    const access = {
      driver: handlerReference(driver.fake.endpoint),
      logicalName: "web",
      bucketName: "photos",
      bucketId: "photos",
    };
    const { failures } = await new Lifecycle(accessProvider).check({}, access);
    assertCode(
      failures.join(),
      "InvalidArgument",
      "contract cosi-2020-02",
      "credentials output",
      "cosi.Bucket",
    );
  });
});
