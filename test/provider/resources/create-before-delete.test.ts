import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import { errorWith } from "../../support/errors";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { bucketAccessProvider, bucketProvider } from "../../support/providers";
import { ReplacedResource } from "../../support/replaced-resource";
import { configureMoves, beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { StoringDriver } from "../../support/models/objectstorage/storing-driver";

describe("a replacement under a running application [DATA-015]", () => {
  let driver: StoringDriver;
  let bucket: ReplacedResource;
  let access: ReplacedResource;

  const common = (changes: Properties) => ({
    driver: driverReference(driver.fake.endpoint, { retryBudgetSeconds: 0.001 }),
    logicalName: "photos",
    ...changes,
  });
  const key = (changes: Properties = {}) => common({ bucketName: "a", bucketId: "a", ...changes });
  const readOnly = { parameters: { accessMode: "ro" } };
  const currentKey = () => String(access.outputs["accessKeyId"]);

  beforeEach(async () => {
    driver = await new StoringDriver().start();
    [bucket, access] = [new ReplacedResource(bucketProvider), new ReplacedResource(bucketAccessProvider)];
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  for (const [title, rotation] of [
    ["an access", {}],
    ["an access with a rotation", { rotation: { trigger: 1 } }],
  ] as const) {
    describe(`of ${title}`, () => {
      const program = (changes: Properties = {}) => key({ ...rotation, ...changes });
      let first: string;

      beforeEach(async () => {
        await access.up(program());
        first = currentKey();
        driver.forget();
      });

      it("grants the new rights before it revokes the old key, and then plans nothing", async () => {
        assert.deepEqual(await access.up(program(readOnly)), []);
        assert.deepEqual([driver.rpcs(), driver.liveKeys()], [["grant", "revoke"], [currentKey()]]);
        await access.refresh();
        assert.deepEqual(await access.plan(program(readOnly)), { changes: false, replaces: [] });
      });

      it("keeps the old key if the grant is rejected", async () => {
        driver.on("received", () => Promise.resolve({ code: status.INVALID_ARGUMENT, message: "typo" }));
        await assert.rejects(access.up(program(readOnly)), /typo/);
        assert.deepEqual([driver.liveKeys(), currentKey()], [[first], first]);
      });

      it("keeps the old key if the engine continues after a grant without a response", async () => {
        driver.on("received", () => Promise.resolve({ code: status.UNAVAILABLE, message: "down" }));
        await assert.rejects(access.up(program(readOnly)));
        await assert.rejects(access.deleteReplaced(), errorWith("RotationIncomplete"));
        assert.deepEqual(driver.liveKeys(), [first]);
      });

      it("gives a revert after a failed rollout a third account, and revokes the others last", async () => {
        await access.upUntilRollout(program(readOnly));
        const second = currentKey();
        await access.upUntilRollout(program());
        assert.deepEqual(driver.liveKeys(), [first, second, currentKey()]);
        await access.up(program());
        assert.deepEqual(driver.liveKeys(), [currentKey()]);
      });

      it("requests the same account again after a kill", async () => {
        const state = access.outputs;
        await access.upUntilRollout(program(readOnly));
        Object.assign(access, { outputs: state, pendingDeletes: [] });
        await access.up(program(readOnly));
        assert.deepEqual(driver.liveKeys(), [currentKey()]);
      });

      it("still rotates afterwards", async () => {
        await access.up(program(readOnly));
        const second = currentKey();
        await access.up(program({ ...readOnly, rotation: { trigger: 2 } }));
        assert.deepEqual(driver.liveKeys(), [currentKey()]);
        assert.notEqual(currentKey(), second);
      });
    });
  }

  it("announces the gap if an access must revoke first", async () => {
    await access.up(key({ name: "fixed" }));
    beginRun();
    const lines = await printed(() => access.plan(key({ name: "fixed", ...readOnly })));
    assert.match(lines.join(), /AccessInterrupted.*no access until they restart/);
  });

  describe("of a bucket", () => {
    const deleting = { deletionPolicy: "Delete", protectData: false };
    const named = (name: string, changes: Properties = {}) => common({ name, ...deleting, ...changes });
    const buckets = () => [...driver.buckets.keys()];

    beforeEach(() => bucket.up(named("a")));

    it("applies the old bucket's policy only after the rollout", async () => {
      await bucket.upUntilRollout(named("b"));
      assert.deepEqual(buckets(), ["a", "b"]);
      await bucket.up(named("b"));
      assert.deepEqual(buckets(), ["b"]);
    });

    it("gives an access that also uses the bucket a new key, so that the old key keeps the old bucket", async () => {
      const also = (name: string) =>
        key({
          bucketName: "main",
          bucketId: "main",
          additionalBuckets: [{ bucketName: name, bucketId: name }],
        });
      beginRun();
      const { inputs } = await new Lifecycle(bucketAccessProvider).check({}, also("a"));
      access.outputs = { ...inputs, accountId: "reader", granted: null };
      beginRun();
      assert.deepEqual((await access.plan(also("b"))).replaces, []);
      await bucket.upUntilRollout(named("b"));
      assert.deepEqual(await access.plan(also("b")), {
        changes: true,
        replaces: ["additionalBuckets"],
        deleteBeforeReplace: false,
      });
    });

    it("warns that another first bucket ends the key for the buckets that stay", async () => {
      const covering = (...names: string[]) => {
        const [first, ...additionalBuckets] = names.map((name) => ({ bucketName: name, bucketId: name }));
        return key({ ...first, additionalBuckets });
      };
      beginRun();
      const { inputs } = await new Lifecycle(bucketAccessProvider).check({}, covering("a", "b", "c"));
      access.outputs = { ...inputs, accountId: "reader", granted: null };
      const warnings = async (...names: string[]) => {
        beginRun();
        return (await printed(() => access.plan(covering(...names)))).join("\n");
      };
      assert.match(
        await warnings("b", "c"),
        /FirstBucketChanged.* first bucket, a, .*stops working for b, c\./,
      );
      assert.match(await warnings("d", "c"), /FirstBucketChanged.*stops working for c\./);
      assert.deepEqual([await warnings("a", "c"), await warnings("d")], ["", ""]);
    });

    it("gives its access a new key if --replace creates it again", async () => {
      await access.up(key());
      const first = currentKey();
      beginRun();
      await new Lifecycle(bucketProvider).create(named("a"));
      await access.register(key());
      assert.deepEqual(driver.liveKeys(), [first, currentKey()]);
    });

    it("keeps the original bucket through a failed rollout and its revert", async () => {
      await bucket.upUntilRollout(named("b"));
      await bucket.upUntilRollout(named("a"));
      await bucket.up(named("a"));
      assert.deepEqual(buckets(), ["a"]);
      assert.equal(driver.rpcs().filter((rpc) => rpc === "delete").length, 1);
    });

    it("retains the old bucket if the program says Retain after a failed rollout", async () => {
      await bucket.upUntilRollout(named("b"));
      await bucket.up(named("b", { deletionPolicy: "Retain" }));
      assert.deepEqual(buckets(), ["a", "b"]);
    });

    for (const [title, edit] of [
      ["renamed", { name: "b" }],
      ["pinned", { existingBucketId: "a" }],
    ] as const) {
      it(`leaves no Delete in the state for a bucket that is ${title} and retained at once, and keeps its key`, async () => {
        await access.up(key());
        configureMoves({ a: "b" });
        await bucket.upUntilRollout(common({ ...edit, deletionPolicy: "Retain" }));
        // The engine asks this before it deletes the bucket's entry.
        const dependent = { ...access.outputs, bucketName: pulumi.runtime.unknownValue };
        assert.deepEqual(
          (await new Lifecycle(bucketAccessProvider).diff(access.outputs, dependent)).replaces,
          [],
        );
        await bucket.destroy();
        assert.ok(buckets().includes("a"));
      });
    }
  });
});
