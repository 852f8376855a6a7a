import assert from "node:assert/strict";
import { assertCode } from "../../support/errors";
import { Workflow } from "../../support/models/objectstorage/workflow";

const program = `
const { EDIT } = process.env;
const policy = (edit: string) => (EDIT === edit ? "Retain" : "Delete");
const common = { driver, protectData: false, deletionPolicy: "Delete" };
const leader = new cosi.Bucket("leader", { ...common, parameters: { tier: EDIT ? "2" : "1" } }, { deleteBeforeReplace: true });
const follower = new cosi.Bucket("follower", { ...common, deletionPolicy: policy("follower") }, { replaceWith: [leader] });

const claim = (name: string, deletionPolicy: string, aliases = []) => new cosi.objectstorage.BucketClaim(
  name, { namespace, bucketClass: gold, protocols: ["S3"], protectData: false, deletionPolicy }, { aliases },
);
if (EDIT === "claim") claim("pictures", "Retain", [{ name: "photos" }]);
else claim("photos", "Delete");
export const deleted = EDIT ? [] : [leader, follower, claim("removed", "Delete")].map(({ bucketId }) => bucketId);
`;

describe("a forced replacement in the update that switches to Retain", function () {
  this.timeout(300_000);

  it("is rejected for replaceWith, and keeps the bucket of a renamed claim", async () => {
    const flow = await Workflow.start();
    try {
      const stack = await flow.stack(flow.programHead() + program);
      await stack.up();
      const deleted = (await stack.outputs())["deleted"] as string[];
      assertCode(
        await stack.fail(["preview"], { EDIT: "follower" }),
        "DataProtected",
        "only the policy change",
      );
      const text = await stack.succeed(
        ["up", "--yes", "--skip-preview", "--replace", "**NameGuard::pictures"],
        { EDIT: "claim" },
      );
      assert.match(text, /"Retain" wins/);
      assert.deepEqual(
        flow.driver
          .requests()
          .delete.map(({ bucketId }) => bucketId)
          .sort(),
        deleted.sort(),
      );
    } finally {
      await flow.stop();
    }
  });
});
