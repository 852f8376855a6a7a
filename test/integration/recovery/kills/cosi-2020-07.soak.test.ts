import assert from "node:assert/strict";
import { assertRecovered } from "../../../support/recovery/kills/assert-recovered";
import { proposal202007 } from "../../../support/recovery/kills/cosi-2020-07/subject";
import { pointsOf, type NamedPoint } from "../../../support/recovery/kills/point";
import {
  assertNothingLeft,
  assertOneLiveKey,
  defineKillTests,
} from "../../../support/recovery/kills/kill-scenarios";
import { sampleOfKills } from "../../../support/recovery/kills/sample";

const bucketCreated = /POST .*\/buckets$/;
const bucketPatched = /PATCH .*\/buckets\/[^/]+$/;
const bucketDeleted = /DELETE .*\/buckets\/[^/]+$/;
const accessCreated = /POST .*\/bucketaccesses$/;
const accessStatus = /PATCH .*\/bucketaccesses\/[^/]+\/status$/;
const secretCreated = /POST .*\/secrets$/;

/** Named kill points where this model differs from the claim model. */
const namedPoints: readonly NamedPoint[] = [
  ...pointsOf("up", [
    [
      "everything between the Bucket object and its create",
      { request: bucketCreated, stage: "after" },
      "all",
    ],
    [
      "everything after the create had its effect, before its reply",
      { rpc: "create", stage: "after" },
      "all",
    ],
    [
      "everything between the create's reply and its data in the Bucket",
      { request: bucketPatched, stage: "before", since: "create" },
      "all",
    ],
    [
      "Ctrl-C between the BucketAccess and its grant",
      { request: accessCreated, stage: "after" },
      "interrupt",
    ],
    ["everything after the grant had its effect", { rpc: "grant", stage: "after" }, "all"],
    ["the host alone after the grant had its effect", { rpc: "grant", stage: "after" }, "host"],
    ["everything between the two Secrets", { request: secretCreated, stage: "after" }, "all"],
    [
      "everything between the Secrets and the binding",
      { request: bucketPatched, stage: "before", since: "grant" },
      "all",
    ],
    [
      "everything between the binding and the phases",
      { request: accessStatus, stage: "before", since: "grant" },
      "all",
    ],
  ]),
  ...pointsOf("destroy", [
    ["the driver alone before the revoke", { rpc: "revoke", stage: "before" }, "driver"],
    ["everything after the revoke had its effect", { rpc: "revoke", stage: "after" }, "all"],
    [
      "everything between the revoke and the unbinding",
      { request: bucketPatched, stage: "before", since: "revoke" },
      "all",
    ],
    [
      "everything between the unbinding and the BucketAccess's end",
      { request: bucketPatched, stage: "after", since: "revoke" },
      "all",
    ],
    ["the CLI alone before the delete", { rpc: "delete", stage: "before" }, "cli"],
    ["everything after the delete had its effect", { rpc: "delete", stage: "after" }, "all"],
    [
      "everything between the phase Deleted and the finalizer",
      { request: bucketPatched, stage: "before", since: "delete" },
      "all",
    ],
    ["everything before the Bucket object is deleted", { request: bucketDeleted, stage: "before" }, "all"],
  ]),
  ...pointsOf("leave", [
    [
      "everything after the deletion of a Bucket began that another one holds",
      { request: bucketDeleted, stage: "after" },
      "all",
    ],
  ]),
  ...pointsOf("finish", [
    [
      "everything after the last binding is taken out",
      { request: bucketPatched, stage: "after", since: "revoke" },
      "all",
    ],
  ]),
];

describe("interrupting and rerunning a command on requests (COSI proposal of 2020-07-08)", function () {
  this.timeout(1_800_000);
  const scenarios = defineKillTests(proposal202007, sampleOfKills(proposal202007, namedPoints), {
    idsOf: () => " [K07-141]",
  });

  it("keeps the bucket until the last binding is removed, then leaves nothing [K07-096]", async () => {
    const { harness, outcomeOf } = scenarios();
    await assertOneLiveKey(scenarios(), "leave");
    await assertNothingLeft(scenarios(), "finish");
    const { dump } = await harness.reference("finish");
    assert.deepEqual(dump, (await harness.reference("destroy")).dump);
    assertRecovered(await outcomeOf(({ command }) => command === "finish"));
  });
});
