import assert from "node:assert/strict";
import { CheckFailures } from "../../../../provider/pulumi/check-failures";
import type { BucketInputs } from "../../../../provider/resources/bucket/state";
import { checkExistingDatabase } from "../../../../provider/resources/deployment/existing-database";
import { unknownValue } from "../../../../provider/util/values";
import { assertCode } from "../../../support/errors";

function problemsOf(inputs: object): string[] {
  const failures = new CheckFailures();
  const news = { existingBucketId: "wiki", __existingRole: "owner", ...inputs } as BucketInputs;
  checkExistingDatabase(failures, news);
  return (failures.result(news).failures ?? []).map(({ reason }) => reason);
}

describe("the other inputs of a database with existingDatabase", () => {
  const rejected = {
    name: "other",
    deletionPolicy: "Delete",
    takeOwnershipFrom: "none",
    extensions: ["vector"],
    connectionLimit: 5,
    dropOnDelete: true,
    ownsDatabase: true,
    parameters: { onDelete: "drop" },
  };
  for (const [input, value] of Object.entries(rejected)) {
    it(`reject ${input}, once it is known`, () => {
      const named = input === "name" ? "databaseName" : input;
      assertCode(problemsOf({ [input]: value }).join(), "InvalidArgument", named, "stack's configuration");
      assert.deepEqual(problemsOf({ [input]: unknownValue }), []);
    });
  }

  it("may have their defaults, and the database's own name", () => {
    const defaults = { deletionPolicy: "Retain", extensions: [], dropOnDelete: false, ownsDatabase: false };
    assert.deepEqual(problemsOf({ ...defaults, parameters: {}, name: "wiki", protectData: false }), []);
  });

  it("are not limited for any other database", () => {
    assert.deepEqual(problemsOf({ ...rejected, __existingRole: undefined }), []);
  });
});
