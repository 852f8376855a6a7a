import assert from "node:assert/strict";
import type { DeletionFacts } from "../../../provider/deletion/decision";
import { isUsedByAnotherResource } from "../../../provider/deletion/in-use";
import { RunContext } from "../../../provider/run/context";
import { identifyAccess, identifyBucket } from "../../../provider/run/resource-id";
import { stepsOf } from "../../../provider/util/errors";
import { driverReference } from "../../support/settings";

const variable = "PULUMI_COSI_DISTINCT_IDS";
const driver = driverReference("dns:///one.example:9000");
const secondDriver = driverReference("dns:///two.example:9000", { seed: "ffeeddccbbaa99887766554433221100" });
const deleted = { driver, logicalName: "old", name: "sent" };

const kinds = [
  {
    kind: "bucket",
    index: "buckets",
    identify: identifyBucket,
    ids: [["sent"], ["id"]],
    verb: "deleted",
    remedy: /deleteBeforeReplace/,
    firstAdvice: "If a store did not respond, repeat the command",
    actions: [{ do: "checkStore" }],
  },
  {
    kind: "access",
    index: "accounts",
    identify: identifyAccess,
    ids: [
      ["b", "sent"],
      ["a", "b"],
      ["b", "id"],
    ],
    verb: "revoked",
    remedy: /rotation\.trigger/,
    firstAdvice: "If the driver at",
    actions: [],
  },
] as const;

for (const { kind, index, identify, ids, verb, remedy, firstAdvice, actions } of kinds) {
  describe(`whether another resource uses a deleted ${kind} [DATA-003]`, () => {
    const object = { driver, ids };
    const other = identify({ driver, logicalName: "new" }).id;
    let ctx: RunContext;
    let warnings: string[];
    const isUsed = (changes = {}, facts?: DeletionFacts) =>
      isUsedByAnotherResource(ctx, kind, object, { ...deleted, ...changes }, facts);
    const unclear = (text: string) => ({
      errorCode: "OwnershipUnclear",
      message: new RegExp(`was not ${verb}: ${text}`),
    });
    const failRequest = () => {
      ctx[index].recordRejection(object, other, false);
    };

    beforeEach(() => {
      ctx = new RunContext();
      warnings = [];
      ctx.log.redirect((line) => warnings.push(line));
    });
    afterEach(() => Reflect.deleteProperty(process.env, variable));

    it("is false if the program has no other user", () => {
      assert.deepEqual([isUsed(), warnings], [false, []]);
    });

    it("is true after a rename, even if the old create had no effect", () => {
      ctx[index].recordCreated(object, other);
      assert.deepEqual([isUsed(), isUsed({ nothingMade: true })], [true, true]);
      assert.match(warnings.join(), /another resource now uses it/);
    });

    it("is true if its own replacement got the same name, and says how to get a new one", () => {
      ctx[index].recordCreated(object, identify(deleted).id);
      assert.equal(isUsed(), true);
      assert.match(warnings.join(), remedy);
    });

    it("is false if its replacement got the same id at a driver that is known to serve another store", () => {
      ctx[index].recordCreated({ ids, driver: secondDriver }, identify(deleted).id);
      const isKept = isUsedByAnotherResource(ctx, kind, { ...object, distinctFrom: [secondDriver] }, deleted);
      assert.deepEqual([isKept, warnings], [false, []]);
    });

    it("is unclear if another request for the name has failed, whatever ids are listed as distinct", () => {
      failRequest();
      process.env[variable] = "id";
      assert.throws(() => isUsed(), unclear("new requested the same name"));
    });

    it("does not matter if nothing was created, or if the policy retains it", () => {
      failRequest();
      assert.deepEqual([isUsed({ nothingMade: true }), isUsed({}, { state: "Retain" })], [false, false]);
    });

    it("is unclear if a driver of the same name has the id, until the user lists that id as distinct", () => {
      ctx[index].recordCreated({ ids, driver: secondDriver }, other);
      const error = unclear(`new has the same id.*two\\.example.*${variable}=id\\.`);
      assert.throws(() => isUsed(), error);
      process.env[variable] = "sent,id2";
      assert.throws(() => isUsed(), error);
      process.env[variable] = "another,id";
      assert.equal(isUsed(), false);
    });

    it("advises a repeat only where a driver can compare the two stores", () => {
      ctx[index].recordCreated({ ids, driver: secondDriver }, other);
      assert.throws(
        () => isUsed(),
        (error: Error) => {
          assert.match(error.message, new RegExp(`two\\.example:9000\\. ${firstAdvice}`));
          assert.deepEqual(
            stepsOf(error).flatMap((step) => step.actions),
            actions,
          );
          return true;
        },
      );
    });

    it("is unclear if it has no id yet and another request for its name has failed", () => {
      const pending = { driver, ids: [], name: ["sent"] };
      ctx[index].recordRejection(pending, other, false);
      assert.throws(() => isUsedByAnotherResource(ctx, kind, pending, deleted), unclear("new requested"));
    });
  });
}
