import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import { planRotation, rotatedName } from "../../../../provider/resources/bucket-access/planning/rotation";
import { answers } from "../../../support/cosi-v1alpha1";
import { sameValue } from "../../../../provider/util/values";
import { assertCode, errorWith } from "../../../support/errors";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";
import { bucketProvider, bucketAccessProvider as accessProvider } from "../../../support/providers";

const unknown = pulumi.runtime.unknownValue;

describe("the rotation of an access", () => {
  const access = new Lifecycle(accessProvider);
  let driver: StoringDriver;
  let inputs: (rotation?: unknown, changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await new StoringDriver().start();
    const reference = driverReference(driver.fake.endpoint, { retryBudgetSeconds: 0.5 });
    inputs = (rotation, changes = {}) => ({
      driver: reference,
      logicalName: "photos-rw",
      bucketName: "photos-1",
      bucketId: "b1",
      ...(rotation === undefined ? {} : { rotation }),
      ...changes,
    });
    await new Lifecycle(bucketProvider).create({
      driver: reference,
      logicalName: "b1",
      name: "b1",
    });
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  /** Starts the next run. A subsequent create calls `check` again, without the state. */
  const nextRun = async (state: Properties, news: Properties) => {
    beginRun();
    return access.diff(state, (await access.check(state, news)).inputs);
  };

  it("is a create-before-delete replacement caused by the trigger", async () => {
    const old = (await access.create(inputs({ trigger: "1" }))).outputs;
    const diff = await nextRun(old, inputs({ trigger: "2" }));
    assert.deepEqual(diff, { changes: true, replaces: ["rotation"], deleteBeforeReplace: false });

    const created = (await access.create(inputs({ trigger: "2" }))).outputs;
    assert.notEqual(created["name"], old["name"]);
    assert.notEqual(created["accountId"], old["accountId"]);
    assert.notEqual(created["checksum"], old["checksum"]);
    assert.equal(driver.liveKeys().length, 2, "both work until the end of the run");
    assert.ok(Date.parse(String(created["grantedAt"])) >= Date.parse(String(old["grantedAt"])));

    await access.delete(old);
    assert.deepEqual([...driver.accounts.keys()], [created["accountId"]]);
    const again = await nextRun(created, inputs({ trigger: "2" }));
    assert.deepEqual(again, { changes: false, replaces: [] });
  });

  it("requests the same account after a killed run, regardless of the current trigger", async () => {
    const old = (await access.create(inputs({ trigger: 1 }))).outputs;
    await nextRun(old, inputs({ trigger: 2 }));
    await access.create(inputs({ trigger: 2 }));
    await nextRun(old, inputs({ trigger: 3 }));
    const created = (await access.create(inputs({ trigger: 3 }))).outputs;
    assert.equal(driver.accounts.size, 2);
    await access.delete(old);
    assert.deepEqual([...driver.accounts.keys()], [created["accountId"]]);
  });

  it("adopts a killed run's account on the next trigger, after its own trigger was reverted", async () => {
    const old = (await access.create(inputs({ trigger: 1 }))).outputs;
    await nextRun(old, inputs({ trigger: 2 }));
    const { outputs: unknownToState } = await access.create(inputs({ trigger: 2 }));
    assert.deepEqual(await nextRun(old, inputs({ trigger: 1 })), { changes: false, replaces: [] });
    await nextRun(old, inputs({ trigger: 3 }));
    const created = (await access.create(inputs({ trigger: 3 }))).outputs;
    await access.delete(old);
    assert.equal(created["name"], unknownToState["name"]);
    assert.match(String(created["name"]), new RegExp(`^${String(old["name"])}-r1-[0-9a-f]{6}$`));
    assert.deepEqual([...driver.accounts.keys()], [created["accountId"]]);
  });

  it("happens when a trigger is first set, but not when it is removed", async () => {
    const old = (await access.create(inputs())).outputs;
    const diff = await nextRun(old, inputs({ trigger: true }));
    assert.deepEqual(diff.replaces, ["rotation"]);
    const created = (await access.create(inputs({ trigger: true }))).outputs;

    const without = await nextRun(created, inputs());
    assert.deepEqual(without, { changes: false, replaces: [] }, "the account stays");
    const back = await nextRun(created, inputs({ trigger: true }));
    assert.deepEqual(back.replaces, []);
  });

  it("derives a unique account name of at most 63 characters from a computed or explicit name", async () => {
    for (const name of [undefined, "reader", "r".repeat(63)]) {
      const changes = name === undefined ? {} : { name };
      const names = new Set<unknown>();
      let { outputs } = await access.create(inputs({ trigger: 0 }, changes));
      names.add(outputs["name"]);
      for (const trigger of [1, 2, 3]) {
        await nextRun(outputs, inputs({ trigger }, changes));
        outputs = (await access.create(inputs({ trigger }, changes))).outputs;
        names.add(outputs["name"]);
        assert.match(String(outputs["name"]), /^[A-Za-z0-9][A-Za-z0-9.-]{0,61}[A-Za-z0-9]$/);
      }
      assert.equal(names.size, 4);
    }
  });

  it("grants first if the bucket also changes", async () => {
    const old = (await access.create(inputs({ trigger: 1 }))).outputs;
    const diff = await nextRun(old, inputs({ trigger: 2 }, { bucketName: "photos-2", bucketId: "b2" }));
    assert.deepEqual(diff, { changes: true, replaces: ["bucketName"], deleteBeforeReplace: false });
  });

  it("keeps both in the state while the new grant has no known outcome, and finishes it later", async () => {
    const old = (await access.create(inputs({ trigger: 1 }))).outputs;
    const back = driver.on("received", () => Promise.resolve({ code: status.UNAVAILABLE, message: "down" }));
    await nextRun(old, inputs({ trigger: 2 }));
    const failed = await failedResource(access.create(inputs({ trigger: 2 })));
    assert.equal(failed.properties["accountId"], null);
    back();
    beginRun();
    const created = await access.update(wire(failed.properties), inputs({ trigger: 2 }));
    await access.delete(old);
    assert.deepEqual([...driver.accounts.keys()], [created["accountId"]]);
  });

  it("reports a driver that returns the same account for every access, and revokes nothing", async () => {
    driver.accountIdOf = () => "the-only-one";
    const old = (await access.create(inputs({ trigger: 1 }))).outputs;
    await nextRun(old, inputs({ trigger: 2 }));
    await assert.rejects(access.create(inputs({ trigger: 2 })), errorWith("KeyStillValid"));
    const changed = inputs({ trigger: 1 }, { parameters: { tier: "fast" } });
    await nextRun(old, changed);
    const warnings = await printed(async () => {
      await access.create(changed);
      await access.delete(old);
    });
    assert.match(warnings.join(), /the-only-one.*nothing was rotated/);
    assert.ok(!driver.rpcs().includes("revoke"));
  });

  it("does not revoke a shared account if the new credentials are unusable", async () => {
    driver.accountIdOf = () => "the-only-one";
    const old = (await access.create(inputs({ trigger: 1 }))).outputs;
    await nextRun(old, inputs({ trigger: 2 }));
    const half = answers.granted("the-only-one", { accessKeyID: "AK" });
    const off = driver.on("done", ({ rpc }) => Promise.resolve(rpc === "grant" ? half : undefined));
    await assert.rejects(
      access.create(inputs({ trigger: 2 })),
      errorWith("UnusableCredentials", "another access"),
    );
    off();
    assert.ok(driver.accounts.has("the-only-one"));
  });

  it("masks the active keys in driver messages about the new account", async () => {
    const old = (await access.create(inputs({ trigger: 1 }))).outputs;
    beginRun();
    await nextRun(old, inputs({ trigger: 2 }));
    const message = `login as ${String(old["accessKeyId"])}:${String(old["accessSecretKey"])}`;
    driver.reject("grant", { code: status.PERMISSION_DENIED, message });
    await assert.rejects(access.create(inputs({ trigger: 2 })), (error: unknown) => {
      assert.match(String(error), /login as \[secret\]/);
      assert.ok(!String(error).includes(String(old["accessSecretKey"])));
      return true;
    });
  });

  it("treats a null trigger as unset", async () => {
    const old = (await access.create(inputs({ trigger: null }))).outputs;
    assert.deepEqual(await nextRun(old, inputs({})), { changes: false, replaces: [] });
    const created = (await access.create(inputs({ trigger: 1 }, { logicalName: "other" }))).outputs;
    const back = await nextRun(created, inputs({ trigger: null }, { logicalName: "other" }));
    assert.deepEqual(back.replaces, []);
  });

  it("accepts an unknown trigger or schedule in the preview", async () => {
    const old = (await access.create(inputs({ trigger: 1 }))).outputs;
    for (const rotation of [unknown, { trigger: unknown }, { trigger: 1, everyDays: unknown }]) {
      const diff = await nextRun(old, inputs(rotation));
      assert.deepEqual(diff, { changes: true, replaces: [] });
      assert.deepEqual((await access.check({}, inputs(rotation))).failures, []);
    }
  });

  it("rejects an invalid trigger or age in the preview", async () => {
    const failuresOf = async (rotation: unknown) =>
      (await access.check({}, inputs(rotation))).failures.join();
    assertCode(await failuresOf({ trigger: {} }), "InvalidArgument", /rotation .*trigger/, "an object");
    assertCode(
      await failuresOf({ everyDays: "30" }),
      "InvalidArgument",
      "rotation.everyDays",
      "number, not a string",
    );
    for (const everyDays of [0, -1, Number.NaN]) {
      assertCode(
        await failuresOf({ everyDays }),
        "InvalidArgument",
        /rotation .*everyDays/,
        "greater than 0",
      );
    }
  });

  describe("by age", () => {
    const start = new Date("2026-01-01T00:00:00Z");
    const after = (days: number) => new Date(start.getTime() + days * 86_400_000);
    const known = (rotation: ReturnType<typeof planRotation>) => {
      assert.ok(rotation !== undefined);
      return { rotation: { ...rotation, firstName: "a" } };
    };

    it("happens once when the interval elapses, and restarts the interval", () => {
      const schedule = { everyDays: 30 };
      const first = planRotation(undefined, schedule, start);
      assert.deepEqual(first, { everyDays: 30, generation: 0, since: start.toISOString() });
      assert.ok(sameValue(planRotation(known(first), schedule, after(29.9)), first));
      const second = planRotation(known(first), schedule, after(31));
      assert.deepEqual(second, { everyDays: 30, generation: 1, since: after(31).toISOString() });
      assert.equal(planRotation(known(second), schedule, after(60))?.generation, 1);
      assert.equal(planRotation(known(second), schedule, after(61))?.generation, 2);
    });

    it("starts counting when first configured", () => {
      const given = planRotation({}, { everyDays: 1 }, start);
      assert.deepEqual(given, { everyDays: 1, generation: 0, since: start.toISOString() });
    });

    it("applies a shorter interval immediately and stops when the interval is removed", () => {
      const first = known(planRotation(undefined, { everyDays: 90 }, start));
      assert.equal(planRotation(first, { everyDays: 30 }, after(40))?.generation, 1);
      assert.deepEqual(planRotation(first, undefined, after(400)), {
        generation: 0,
        since: start.toISOString(),
        firstName: "a",
      });
    });
  });

  it("generates no colliding names", () => {
    const names = ["a", "a-r1", "a.", "b".repeat(63), `${"b".repeat(62)}c`].flatMap((name) =>
      [0, 1, 2, 10, 100].map((generation) => rotatedName(name, generation)),
    );
    assert.equal(new Set(names).size, names.length);
  });
});
