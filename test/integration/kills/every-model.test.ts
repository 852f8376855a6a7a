import { proposal202002 } from "../../support/kills/cosi-2020-02/subject";
import { pointsOf } from "../../support/kills/point";
import { assertNothingLeft, strikesAt } from "../../support/kills/strikes";
import { subjects } from "../../support/kills/subjects";

// The two kill points per model that `npm test` runs. The other files of this folder hold the full matrix.
for (const subject of subjects) {
  describe(`${subject.name}: a command that is killed and run again`, function () {
    this.timeout(600_000);
    // In the 2020-02 contract, the create call issues the key.
    const rpc = subject === proposal202002 ? "create" : "grant";
    const strikes = strikesAt(subject, [
      ...pointsOf("up", [["killed after the key was issued", { rpc, stage: "after" }, "all"]]),
      ...pointsOf("destroy", [["killed after the delete call", { rpc: "delete", stage: "after" }, "all"]]),
    ]);

    it("leaves no object, bucket or account after destroy", async () => {
      await assertNothingLeft(strikes(), "destroy");
    });
  });
}
