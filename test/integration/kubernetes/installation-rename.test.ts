import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { createProvider as crdProvider } from "../../../provider/resources/kubernetes/custom-resource-definitions";
import { createProvider as guardProvider } from "../../../provider/resources/kubernetes/name-guard";
import { errorWith } from "../../support/errors";
import { Lifecycle, type Properties } from "../../support/lifecycle";
import { beginRun, inCurrentRun } from "../../support/run";
import { cluster } from "../../support/kubernetes/shared-cluster";
import { model202007, kinds } from "../../support/models/cosi-2020-07/crds";
import { owner } from "../../support/models/objectstorage/objects";

describe("renaming an installation", function () {
  this.timeout(120_000);
  const crds = new Lifecycle(inCurrentRun(crdProvider));
  const guards = new Lifecycle(inCurrentRun(guardProvider));
  const { unknownValue } = pulumi.runtime;
  const otherId = "0b2f4f3c-6f2c-4d0e-9a57-0d2f6f0f7a11";
  let inputs: Properties;
  let state: Properties;

  before(async () => {
    inputs = { kubernetes: (await cluster()).target, model: model202007, owner };
    state = (await crds.create(inputs)).outputs;
  });
  beforeEach(beginRun);

  /** Checks a component that was created under the first installation. */
  async function checkComponent(
    stackId: unknown,
    oldOwner = owner,
    clusterUid = state["clusterUid"],
  ): Promise<void> {
    const guard = { kind: kinds.bucketClass, name: "gold", resource: "gold", warnings: [] };
    const olds = {
      ...guard,
      owner: oldOwner,
      kubernetes: { stackId: state["stackId"], clusterUid: state["clusterUid"] },
    };
    assert.deepEqual(
      (await guards.check(olds, { ...guard, owner, kubernetes: { stackId, clusterUid } })).failures,
      [],
    );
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

  it("is rejected if the stackId option has another id", async () => {
    await crds.check({}, { ...inputs, givenStackId: otherId });
    for (const id of [unknownValue, otherId])
      await assert.rejects(checkComponent(id), errorWith("InstallationRenamed"));
  });

  it("is checked in the update if the preview does not know the stackId option", async () => {
    await crds.check({}, { ...inputs, givenStackId: unknownValue });
    await checkComponent(unknownValue);
  });

  it("is rejected with the stackId option if it reaches another cluster", async () => {
    await crds.check({}, { ...inputs, givenStackId: state["stackId"] });
    await assert.rejects(checkComponent(state["stackId"], owner, otherId), errorWith("InstallationRenamed"));
  });

  it("is not confused with a confirmed move, or with its repetition", async () => {
    for (const olds of [state, { ...state, clusterUid: otherId, formerClusterUids: [state["clusterUid"]] }]) {
      beginRun();
      await crds.diff(olds, (await crds.check(inputs, { ...inputs, clusterUid: otherId })).inputs);
      await checkComponent(state["stackId"], owner, otherId);
    }
  });

  it("is not confused with an interrupted recovery of a lost state", async () => {
    const given = { ...inputs, givenStackId: otherId };
    const recovered = await crds.update(state, given);
    beginRun();
    await crds.check(given, given);
    await crds.diff(recovered, given);
    await checkComponent(otherId);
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
