import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { createProvider as crdProvider } from "../../../provider/resources/kubernetes/custom-resource-definitions";
import { createProvider as guardProvider } from "../../../provider/resources/kubernetes/name-guard";
import { errorWith } from "../../support/errors";
import { Lifecycle, type Properties } from "../../support/lifecycle";
import { beginRun, inCurrentRun } from "../../support/run";
import { cluster } from "./cluster";
import { july, kinds } from "./cosi-2020-07/july";
import { owner } from "./objects";

describe("renaming an installation", function () {
  this.timeout(120_000);
  const crds = new Lifecycle(inCurrentRun(crdProvider));
  const guards = new Lifecycle(inCurrentRun(guardProvider));
  const { unknownValue } = pulumi.runtime;
  let inputs: Properties;
  let state: Properties;

  before(async () => {
    inputs = { kubernetes: (await cluster()).target, model: july, owner };
    state = (await crds.create(inputs)).outputs;
  });
  beforeEach(beginRun);

  /** Checks a component that was created under the first installation. */
  async function checkComponent(stackId: unknown, oldOwner = owner): Promise<void> {
    const guard = { kind: kinds.bucketClass, name: "gold", resource: "gold", warnings: [] };
    const olds = { ...guard, owner: oldOwner, kubernetes: { stackId: state["stackId"] } };
    assert.deepEqual((await guards.check(olds, { ...guard, owner, kubernetes: { stackId } })).failures, []);
  }

  it("is rejected in the preview, the update and a repeated update", async () => {
    const rejected = errorWith("InstallationRenamed", "resourceName", String(state["stackId"]));
    await crds.check({}, inputs);
    await assert.rejects(checkComponent(unknownValue), rejected);
    const { outputs: renamed } = await crds.create(inputs);
    await assert.rejects(checkComponent(renamed["stackId"]), rejected);
    beginRun();
    await crds.check(inputs, inputs);
    await crds.diff(renamed, inputs);
    await assert.rejects(checkComponent(renamed["stackId"]), rejected);
  });

  it("is rejected after a refresh in the same run", async () => {
    await crds.diff(state, inputs);
    await crds.check({}, inputs);
    await assert.rejects(checkComponent(unknownValue), errorWith("InstallationRenamed"));
  });

  it("is accepted with the stackId option", async () => {
    await crds.check({}, { ...inputs, givenStackId: state["stackId"] });
    await checkComponent(unknownValue);
  });

  it("is not confused with an update of the installation or an added cluster", async () => {
    await crds.check(inputs, inputs);
    await crds.diff(state, { ...inputs, removeCrds: true });
    await crds.check({}, inputs);
    await checkComponent(unknownValue);
  });

  it("is not confused with a component that moved from another stack", async () => {
    await crds.check({}, inputs);
    await checkComponent(unknownValue, "organization/shop/other");
  });
});
