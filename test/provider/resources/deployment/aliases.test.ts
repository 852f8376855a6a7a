import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { Deployment, type DeploymentArgs } from "../../../../provider/resources/deployment/deployment";
import { Driver } from "../../../../provider/resources/driver/driver";
import { contractsUnderTest } from "../../../support/contracts-under-test";
import { errorWith } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import { Lifecycle, wire, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { deploymentProvider as provider } from "../../../support/providers";

const { driverReference, alwaysOkDriver } = contractsUnderTest.deployment;

describe("the specification's aliases for deployment arguments", () => {
  const deployment = new Lifecycle(provider);
  const given = new Map<string, Properties>();
  let driver: FakeDriver;

  before(async () => {
    driver = await alwaysOkDriver().start();
    await pulumi.runtime.setMocks({
      call: () => ({}),
      newResource: ({ name, inputs }) => {
        given.set(name, wire(inputs));
        return { id: name, state: inputs as Properties };
      },
    });
  });

  beforeEach(beginRun);
  after(async () => {
    await closeConnections();
    driver.stop();
  });

  const make = (name: string, args: Omit<DeploymentArgs, "driver">): Deployment => {
    const store = new Driver(`store-of-${name}`, {
      contract: "deployment.v1alpha1",
      endpoint: driver.endpoint,
    });
    return new Deployment(name, { driver: store, ...args });
  };

  it("mean the same as name and parameters, byte for byte [DEP-003]", async () => {
    const parameters = { k: "v", " x ": "" };
    const spellings: Readonly<Record<string, Omit<DeploymentArgs, "driver">>> = {
      own: { name: "b1", parameters },
      of_the_seed: { deploymentName: "b1", deploymentContext: parameters },
      mixed: { name: "b1", deploymentContext: parameters },
    };
    for (const [name, args] of Object.entries(spellings)) {
      const { urn } = make(name, args);
      await new Promise((resolve) => urn.apply(resolve));
      const inputs = { ...given.get(name), driver: driverReference(driver.endpoint) };
      assert.ok(!("deploymentName" in inputs) && !("deploymentContext" in inputs));
      beginRun();
      await deployment.create(inputs);
    }
    const bodies = driver.bodies("DriverCreateBucket");
    assert.equal(bodies.length, 3);
    assert.equal(new Set(bodies).size, 1);
  });

  it("cannot be combined with name and parameters, and the error names both inputs [DEP-003]", () => {
    assert.throws(
      () => make("both", { name: "a", deploymentName: "a" }),
      errorWith("InvalidArgument", "Deployment both", "name and deploymentName"),
    );
    assert.throws(
      () => make("both", { parameters: {}, deploymentContext: {} }),
      errorWith("InvalidArgument", "Deployment both", "parameters and deploymentContext"),
    );
  });
});
