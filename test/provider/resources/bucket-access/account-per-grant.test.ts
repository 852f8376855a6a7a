import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";
import { bucketProvider, bucketAccessProvider as accessProvider } from "../../../support/providers";

describe("a driver that creates a new account for every grant", () => {
  const access = new Lifecycle(accessProvider);
  let driver: StoringDriver;
  let inputs: (changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await new StoringDriver().start();
    let grants = 0;
    driver.accountIdOf = (name) => `${name}.${(grants += 1)}`;
    const reference = driverReference(driver.fake.endpoint, { retryBudgetSeconds: 0.001 });
    await new Lifecycle(bucketProvider).create({ driver: reference, logicalName: "b1", name: "b1" });
    inputs = (changes = {}) => ({
      driver: reference,
      logicalName: "photos-rw",
      bucketName: "b1",
      bucketId: "b1",
      ...changes,
    });
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  const live = (): string[] => [...driver.accounts.keys()];
  const rotating = (): Properties => inputs({ rotation: { trigger: 1 } });
  /** Simulates the engine's calls for a forced replacement. */
  const forced = async (state: Properties, news: Properties, asksDiff: boolean): Promise<void> => {
    beginRun();
    // `--replace` checks without the state.
    const { inputs: known } = await access.check(asksDiff ? state : {}, news);
    if (asksDiff) assert.deepEqual((await access.diff(state, known)).replaces, []);
  };

  for (const [how, asksDiff] of [
    ["--replace, which asks for no diff", false],
    ["replaceOnChanges, whose diff says that it stays", true],
  ] as const) {
    it(`keeps only the new account with ${how}, when creating before deleting`, async () => {
      const old = (await access.create(rotating())).outputs;
      await forced(old, rotating(), asksDiff);
      const created = (await access.create(rotating())).outputs;
      assert.equal(created["name"] === old["name"], !asksDiff);
      await access.delete(old);
      assert.deepEqual(live(), [created["accountId"]]);
    });

    it(`keeps only the new account with ${how}, when deleting before creating`, async () => {
      const old = (await access.create(inputs())).outputs;
      await forced(old, inputs(), asksDiff);
      await access.check({}, inputs());
      await access.delete(old);
      const created = (await access.create(inputs())).outputs;
      assert.deepEqual(live(), [created["accountId"]]);
    });
  }

  it("keeps only the new account if the run stopped between grant and revoke", async () => {
    const old = (await access.create(rotating())).outputs;
    await forced(old, rotating(), false);
    const created = (await access.create(rotating())).outputs;
    beginRun();
    await access.diff(created, (await access.check(created, rotating())).inputs);
    await access.delete(old);
    assert.deepEqual(live(), [created["accountId"]]);
  });

  it("keeps the account of an explicitly named resource that was renamed without an alias", async () => {
    const old = (await access.create(inputs({ name: "reader" }))).outputs;
    beginRun();
    const created = (await access.create(inputs({ name: "reader", logicalName: "new" }))).outputs;
    await access.delete(old);
    assert.deepEqual(live(), [created["accountId"]]);
  });

  it("gets no repeated grant for a failed entry whose name another access now uses", async () => {
    const off = driver.on("done", () => Promise.resolve({ code: status.UNAVAILABLE, message: "lost" }));
    const failed = await failedResource(access.create(inputs({ name: "reader" })));
    off();
    beginRun();
    await access.create(inputs({ name: "reader", logicalName: "new" }));
    const lines = await printed(() => access.delete(wire(failed.properties)));
    assert.deepEqual(driver.rpcs(), ["create", "grant", "grant"]);
    assert.match(lines.join(), /only removed/);
  });

  it("gets no revoke in a replacement if it returns the same account for the same name", async () => {
    driver.accountIdOf = (name) => `id of ${name}`;
    const named = { ...rotating(), name: "reader" };
    for (const asksDiff of [false, true]) {
      const old = (await access.create(named)).outputs;
      await forced(old, named, asksDiff);
      const created = (await access.create(named)).outputs;
      assert.match((await printed(() => access.delete(old))).join(), /same name.*change rotation.trigger/);
      assert.deepEqual(live(), [created["accountId"]]);
    }
    assert.ok(!driver.rpcs().includes("revoke"));
  });
});
