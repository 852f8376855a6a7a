import assert from "node:assert/strict";
import { decideDeletion } from "../../../provider/deletion/decision";
import { gatherFacts, type DeletionSubject, type Observations } from "../../../provider/deletion/facts";
import { RunContext } from "../../../provider/run/context";
import { driverReference } from "../../support/settings";

const driver = driverReference("unix:///run/cosi.sock");
const bucket = (name: string) => ({ driver, logicalName: name, name });
const claim = (name: string) => ({
  namespace: "shop",
  name,
  resource: `cosi:objectstorage:BucketClaim::${name}`,
});
const stored = { deletionPolicy: "Delete" };
const empty = { ...stored, nothingMade: true };
const replaced = { isReplaced: true };

describe("the facts of a deletion whose stored policy is Delete [DATA-003]", () => {
  const rows: [string, Partial<DeletionSubject>, Observations | undefined, expected: string][] = [
    ["a removed bucket", { bucket: bucket("removed") }, undefined, "delete policy"],
    ["a removed claim", { claim: claim("removed") }, undefined, "delete policy"],
    ["a bucket that the program retains", { bucket: bucket("retained") }, {}, "retain program"],
    ["a claim that the program retains", { claim: claim("retained") }, {}, "retain program"],
    [
      "a retained bucket that was never created",
      { bucket: bucket("retained"), stored: empty },
      {},
      "delete policy",
    ],
    ["an adopted bucket", { stored: { ...stored, existingBucketId: "photos" } }, {}, "retain adopted"],
    ["a bucket whose object retains it", {}, { live: ["Retain"] }, "retain live"],
    [
      "a claim whose controller ignores the program",
      { claim: claim("retained"), byController: true },
      {},
      "delete policy",
    ],
    ["a replacement", {}, replaced, "reject protectData"],
    [
      "a replacement with protectData null",
      { stored: { ...stored, protectData: null } },
      replaced,
      "reject protectData",
    ],
    [
      "a replacement with protectData false",
      { stored: { ...stored, protectData: false } },
      replaced,
      "delete policy",
    ],
    ["the replacement of a bucket that was never created", { stored: empty }, replaced, "delete policy"],
  ];
  for (const [title, subject, observations, expected] of rows) {
    it(`lead to "${expected}" for ${title}`, () => {
      const ctx = new RunContext();
      ctx.records.declareRetained("retained");
      ctx.records.declareClaim(claim("retained"), {}, "Retain");
      const { action, reason } = decideDeletion(gatherFacts(ctx, { stored, ...subject }, observations));
      assert.equal(`${action} ${reason}`, expected);
    });
  }
});
