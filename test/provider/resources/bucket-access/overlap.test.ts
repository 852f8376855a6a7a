import assert from "node:assert/strict";
import { mock } from "node:test";
import { status } from "@grpc/grpc-js";
import { holdsSecret } from "../../../../provider/util/values";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { bucketAccessProvider, deploymentAccessProvider } from "../../../support/providers";
import { ReplacedResource } from "../../../support/replaced-resource";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";

describe("rotation.overlapHours [DATA-015]", () => {
  let driver: StoringDriver;
  let access: ReplacedResource;
  let first: string;

  const program = (trigger: number, overlapHours?: number, changes: Properties = {}) => ({
    driver: driverReference(driver.fake.endpoint, { retryBudgetSeconds: 0 }),
    logicalName: "photos",
    bucketName: "a",
    bucketId: "a",
    parameters: { tier: "1" },
    rotation: { trigger, overlapHours },
    ...changes,
  });
  const currentKey = () => String(access.outputs["accessKeyId"]);
  const afterHours = (hours: number) => {
    mock.timers.tick(hours * 3_600_000);
  };
  async function preview(inputs: Properties) {
    beginRun();
    const lines: string[] = [];
    ctx.log.redirect((line) => lines.push(line));
    const { changes } = await access.plan(inputs);
    return { changes, text: lines.join() };
  }

  beforeEach(async () => {
    mock.timers.enable({ apis: ["Date"], now: Date.parse("2100-01-01T00:00:00Z") });
    driver = await new StoringDriver().start();
    access = new ReplacedResource(bucketAccessProvider);
    await access.up(program(1));
    first = currentKey();
  });

  afterEach(async () => {
    mock.timers.reset();
    await closeConnections();
    driver.fake.stop();
  });

  it("keeps the old key until the first update after the overlap, and previews say when", async () => {
    assert.match((await access.up(program(2, 6))).join(), /OldKeyValid.*until 2100-01-01T06:00:00/);
    afterHours(5);
    await access.refresh();
    const waiting = await preview(program(2, 6));
    assert.equal(waiting.changes, false);
    assert.match(waiting.text, /until 2100-01-01T06:00:00/);
    await access.up(program(2, 6, { revokeNotFound: "ignore" }));
    assert.deepEqual(driver.liveKeys(), [first, currentKey()]);

    afterHours(1);
    const due = await preview(program(2, 6, { revokeNotFound: "ignore" }));
    assert.equal(due.changes, true);
    assert.match(
      due.text,
      /^This update revokes the old account \S+ of access photos, even if Pods still use it\. The revocation became due at 2100-01-01T06:00:00.* save a new plan\.$/,
    );
    await access.up(program(2, 6));
    assert.deepEqual(driver.liveKeys(), [currentKey()]);
    assert.deepEqual(await preview(program(2, 6)), { changes: false, text: "" });
  });

  for (const [title, edit] of [
    ["set to 0", () => program(2, 0)],
    ["set to 0 in another rotation", () => program(3, 0)],
    ["kept, but the bucket changes", () => program(2, 6, { bucketName: "b", bucketId: "b" })],
  ] as const) {
    it(`revokes the waiting key at once if it is ${title}`, async () => {
      await access.up(program(2, 6));
      await access.up(edit());
      assert.deepEqual(driver.liveKeys(), [currentKey()]);
    });
  }

  for (const [title, edit] of [
    ["removed", () => program(2)],
    ["removed with the rotation", () => program(2, 6, { rotation: undefined })],
    ["removed in another rotation", () => program(3)],
  ] as const) {
    it(`keeps the announced time of a waiting key if it is ${title}`, async () => {
      await access.up(program(2, 6));
      await access.up(edit());
      assert.deepEqual(driver.liveKeys(), [first, currentKey()]);
      afterHours(6);
      await access.up(edit());
      assert.deepEqual(driver.liveKeys(), [currentKey()]);
    });
  }

  it("applies when the Driver is renamed in the same update, also after a failed rollout", async () => {
    const renamed = program(2, 6, { driver: { ...program(2).driver, seed: "renamed" } });
    await access.upUntilRollout(renamed);
    await access.up(renamed);
    assert.deepEqual(driver.liveKeys(), [first, currentKey()]);
  });

  it("leaves the old entry in the state if the engine deletes it after a rejected grant", async () => {
    driver.on("received", ({ rpc }) =>
      Promise.resolve(rpc === "grant" ? { code: status.PERMISSION_DENIED, message: "no" } : undefined),
    );
    await assert.rejects(access.up(program(2, 6)));
    await assert.rejects(new Lifecycle(bucketAccessProvider).delete(access.outputs), /RotationIncomplete/);
    assert.deepEqual(driver.liveKeys(), [first]);
  });

  it("is unaffected by an access to a database with the same name", async () => {
    const database = {
      driver: driverReference(driver.fake.endpoint, { contract: "deployment.v1alpha1", seed: "database" }),
      logicalName: "photos",
      deploymentName: "a",
      deploymentId: "a",
    };
    await preview(program(2, 6));
    const { inputs } = await new Lifecycle(deploymentAccessProvider).check({}, database);
    assert.equal(inputs["rotation"], undefined);
    assert.ok(!String(inputs["name"]).startsWith(String(access.outputs["name"])));
  });

  it("gives each of several old keys its own time", async () => {
    await access.up(program(2, 6));
    const second = currentKey();
    afterHours(4);
    await access.up(program(3, 6));
    assert.deepEqual(driver.liveKeys(), [first, second, currentKey()]);
    afterHours(3);
    await access.up(program(3, 6));
    assert.deepEqual(driver.liveKeys(), [second, currentKey()]);
  });

  it("applies to a change of rights, and revokes with the old parameters, which stay secret", async () => {
    const narrowed = program(1, 6, { parameters: { tier: "2" } });
    await access.up(narrowed);
    assert.deepEqual(driver.liveKeys(), [first, currentKey()]);
    const { props } = await bucketAccessProvider.read("id", access.outputs as never);
    assert.deepEqual([props?.__waitingTerms, props?.retiredAccounts].map(holdsSecret), [true, false]);
    const contexts: unknown[] = [];
    driver.on("received", (call) => {
      if (call.rpc === "revoke") contexts.push(Object.fromEntries(call.request.revokeAccessContext));
      return Promise.resolve(undefined);
    });
    afterHours(6);
    await access.up(narrowed);
    assert.deepEqual([driver.liveKeys(), contexts], [[currentKey()], [{ tier: "1" }]]);
  });

  for (const finish of ["up", "upUntilRollout"] as const) {
    it(`is no obstacle to destroy, which revokes each key once after ${finish === "up" ? "a rotation" : "a failed rollout"}`, async () => {
      await access[finish](program(2, 6));
      driver.forget();
      await access.destroy();
      assert.deepEqual([driver.liveKeys(), driver.rpcs()], [[], ["revoke", "revoke"]]);
    });
  }

  it("keeps the old key when a later update finishes the rollout", async () => {
    await access.upUntilRollout(program(2, 6));
    await access.up(program(2, 6));
    assert.deepEqual([driver.liveKeys(), access.pendingDeletes], [[first, currentKey()], []]);
  });

  it("starts when the new key exists, not when its grant first failed", async () => {
    const recover = driver.on("received", () =>
      Promise.resolve({ code: status.UNAVAILABLE, message: "down" }),
    );
    await assert.rejects(access.up(program(2, 6)));
    recover();
    afterHours(10);
    await access.up(program(2, 6));
    assert.deepEqual(driver.liveKeys(), [first, currentKey()]);
  });

  it("keeps a key in the state until its revoke succeeds", async () => {
    await access.up(program(2, 6));
    afterHours(6);
    const recover = driver.on("received", () =>
      Promise.resolve({ code: status.PERMISSION_DENIED, message: "no" }),
    );
    await assert.rejects(access.up(program(2, 6)));
    recover();
    await access.up(program(2, 6));
    assert.deepEqual(driver.liveKeys(), [currentKey()]);
  });

  it("never lists an account that the driver returned again", async () => {
    const id = String(access.outputs["accountId"]);
    driver.accountIdOf = () => id;
    const changed = program(1, 6, { parameters: { tier: "fast" } });
    await access.up(changed);
    afterHours(6);
    await access.up(changed);
    assert.deepEqual(driver.liveKeys(), [first]);
  });

  it("rejects an invalid duration or whenInUse", async () => {
    for (const overlapHours of [-1, 1e9, NaN]) {
      const { failures } = await new Lifecycle(bucketAccessProvider).check({}, program(1, overlapHours));
      assert.match(failures.join(), /overlapHours/);
    }
    for (const rotation of [{ waitSeconds: -1 }, { waitSeconds: NaN }, { whenInUse: "wait" }]) {
      const { failures } = await new Lifecycle(bucketAccessProvider).check({}, program(1, 0, { rotation }));
      assert.match(failures.join(), new RegExp(Object.keys(rotation).join()));
    }
  });
});
