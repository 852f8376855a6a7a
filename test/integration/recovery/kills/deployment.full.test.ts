import assert from "node:assert/strict";
import { deployments } from "../../../support/recovery/kills/deployment/subject";
import {
  assertAsAfterUp,
  assertNothingLeft,
  oneLiveKey,
  defineKillTests,
} from "../../../support/recovery/kills/kill-scenarios";
import { sampleOfLostReplies } from "../../../support/recovery/kills/sample";
import { pointsOfEachKind } from "./points";

const namedPoints = pointsOfEachKind({
  claim: "request",
  bucket: "Deployment",
  claims: "deploymentrequests",
  buckets: "deployments",
  accesses: "deploymentaccesses",
});

/** The requirements that a kill point covers. */
const ids: Partial<Record<string, string>> = {
  "up: everything after the create had its effect, before its reply": " [DEP-028]",
  "up: the driver alone after the create had its effect": " [DEP-048]",
};
const idsOf = (what: string) => ids[what] ?? "";

describe("interrupting and rerunning a command on deployments (Deployment Interface)", function () {
  this.timeout(1_800_000);
  const sample = sampleOfLostReplies(deployments, namedPoints);
  const commands = sample.map(([, { command }]) => command);
  const scenarios = defineKillTests(deployments, sample, { idsOf });

  for (const command of ["up", "rotate"]) {
    it(`has a baseline of one database, its roles and one login, stored in the Secret: ${command}`, async () => {
      const { buckets, ...accounts } = (await scenarios().harness.reference(command)).dump.store;
      assert.equal(buckets.length, 1);
      const roles = ["admin", "owner", "reader", "writer"].map((role) => `${role} of a deployment`);
      assert.deepEqual(accounts, { ...oneLiveKey, usersWithoutAccess: roles });
    });
  }

  it("has an empty baseline after destroy", async () => {
    await assertNothingLeft(scenarios(), "destroy");
  });

  for (const command of ["refresh", "replace-bucket", "replace-access"]) {
    if (!commands.includes(command)) continue;
    it(`has the same result after an uninterrupted ${command} as after up`, async () => {
      await assertAsAfterUp(scenarios(), command);
    });
  }
});
