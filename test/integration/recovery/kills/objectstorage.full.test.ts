import assert from "node:assert/strict";
import { assertRecovered } from "../../../support/recovery/kills/assert-recovered";
import { objectStorage } from "../../../support/recovery/kills/objectstorage-v1alpha1/subject";
import { assertAsAfterUp, defineKillTests } from "../../../support/recovery/kills/kill-scenarios";
import { sampleOfKills } from "../../../support/recovery/kills/sample";
import { furtherPointsOf, pointsOfEachKind } from "./points";

const words = {
  claim: "claim",
  bucket: "Bucket",
  claims: "bucketclaims",
  buckets: "buckets",
  accesses: "bucketaccesses",
};
const namedPoints = [...pointsOfEachKind(words), ...furtherPointsOf(words)];

/** The id keeps the point in the sample, because the test with that id needs its outcome. */
const idsOf = (what: string) => (what === "up: Ctrl-C while the create is under way" ? " [CASE-U17]" : "");

describe("interrupting and rerunning a command", function () {
  this.timeout(1_800_000);
  const scenarios = defineKillTests(objectStorage, sampleOfKills(objectStorage, namedPoints, idsOf), {
    commands: objectStorage.commands.map(({ name }) => name),
  });

  it("keeps operations that were in progress at Ctrl-C in the state [CASE-U17]", async () => {
    const outcome = await scenarios().outcomeOf(
      ({ command, victim }) => command === "up" && victim === "interrupt",
    );
    assertRecovered(outcome);
    const { recorded = [] } = outcome;
    assert.ok(
      recorded.some((urn) => urn.endsWith("dynamic/cosi:Bucket::photos")),
      recorded.join("\n"),
    );
  });

  for (const command of ["refresh", "replace-bucket", "replace-access"]) {
    it(`has the same result after an uninterrupted ${command} as after up`, async () => {
      await assertAsAfterUp(scenarios(), command);
    });
  }
});
