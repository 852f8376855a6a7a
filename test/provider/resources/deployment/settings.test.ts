import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { contractsUnderTest } from "../../../support/contracts-under-test";
import { errorWith } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { deploymentProvider } from "../../../support/providers";
import { configureMoves, beginRun, closeConnections } from "../../../support/run";

const { alwaysOkDriver, driverReference } = contractsUnderTest.deployment;

describe("database settings with another driver", () => {
  const deployment = new Lifecycle(deploymentProvider);
  let driver: FakeDriver;
  const inputs = (changes: Properties = {}) => ({
    driver: driverReference(driver.endpoint),
    logicalName: "orders",
    ...changes,
  });

  beforeEach(async () => {
    beginRun();
    driver = await alwaysOkDriver().start();
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  async function replacesOf(changes: Properties, recorded: Properties = {}) {
    const { outputs } = await deployment.create(inputs());
    beginRun();
    configureMoves({ [String(outputs["name"])]: "orders" });
    const checked = await deployment.check(outputs, inputs(changes));
    assert.deepEqual(checked.failures, []);
    return (await deployment.diff({ ...outputs, ...recorded }, checked.inputs)).replaces;
  }

  it("are rejected before anything is created", async () => {
    await assert.rejects(
      deployment.create(inputs({ extensions: ["vector"] })),
      errorWith("UnsupportedFeature"),
    );
    assert.deepEqual(driver.bodies("DriverCreateDeployment"), []);
  });

  it("leave parameters of the same names a reason to replace", async () => {
    assert.deepEqual(await replacesOf({ parameters: { extensions: "vector" } }), ["parameters"]);
  });

  it("change in place if it is the bundled driver under another name", async () => {
    const __store = JSON.stringify({ address: "127.0.0.1:5432" });
    assert.deepEqual(await replacesOf({ parameters: { extensions: "vector" } }, { __store }), []);
  });

  it("can be unknown in a preview", async () => {
    const { unknownValue } = pulumi.runtime;
    assert.deepEqual(await replacesOf({ extensions: unknownValue, connectionLimit: unknownValue }), []);
  });
});
