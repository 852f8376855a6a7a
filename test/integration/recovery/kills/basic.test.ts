import { objectStorage } from "../../../support/recovery/kills/objectstorage-v1alpha1/subject";
import { pointsOf } from "../../../support/recovery/kills/point";
import { assertNothingLeft, defineKillTests } from "../../../support/recovery/kills/kill-scenarios";

// The kill points that `.ci/run` runs. The other files of this folder have the matrix of each model.
describe("a command that is killed and run again", function () {
  this.timeout(600_000);
  const scenarios = defineKillTests(
    objectStorage,
    [
      ...pointsOf("up", [["killed after the key was issued", { rpc: "grant", stage: "after" }, "all"]]),
      ...pointsOf("destroy", [["killed after the delete call", { rpc: "delete", stage: "after" }, "all"]]),
    ],
    // Each command starts where the one before ends, so a second program would only add servers and commands.
    { concurrency: 1 },
  );

  it("leaves no object, bucket or account after destroy", async () => {
    await assertNothingLeft(scenarios(), "destroy");
  });
});
