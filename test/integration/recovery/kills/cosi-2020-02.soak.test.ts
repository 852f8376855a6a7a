import { proposal202002 } from "../../../support/recovery/kills/cosi-2020-02/subject";
import { pointsOf, type NamedPoint } from "../../../support/recovery/kills/point";
import {
  assertNothingLeft,
  assertOneLiveKey,
  assertShared,
  defineKillTests,
} from "../../../support/recovery/kills/kill-scenarios";
import { sampleOfKills } from "../../../support/recovery/kills/sample";

const contentCreated = /POST .*\/bucketcontents$/;
const contentPatched = /PATCH .*\/bucketcontents\/[^/]+$/;
const contentStatus = /PATCH .*\/bucketcontents\/[^/]+\/status$/;
const bucketStatus = /PATCH .*\/buckets\/[^/]+\/status$/;

/** Named kill points where this model differs from the claim model. */
const namedPoints: readonly NamedPoint[] = [
  ...pointsOf("up", [
    [
      "Ctrl-C between the BucketContent and the create",
      { request: contentCreated, stage: "after" },
      "interrupt",
    ],
    [
      "the driver is away for a moment at the create",
      { rpc: "create", stage: "before" },
      "driver for a moment",
    ],
    [
      "everything after the create had its effect, before its reply",
      { rpc: "create", stage: "after" },
      "all",
    ],
    [
      "everything between the create's reply and its data in the BucketContent",
      { request: contentPatched, stage: "before", since: "create" },
      "all",
    ],
    [
      "everything between the two Secrets",
      { request: contentStatus, stage: "after", since: "create" },
      "all",
    ],
    [
      "everything between the Secrets and the binding",
      { request: bucketStatus, stage: "before", since: "create" },
      "all",
    ],
  ]),
  ...pointsOf("share", [
    ["the host alone before the grant", { rpc: "grant", stage: "before" }, "host"],
    ["everything after the grant had its effect, before its reply", { rpc: "grant", stage: "after" }, "all"],
  ]),
  ...pointsOf("destroy", [
    ["Ctrl-C before the delete", { rpc: "delete", stage: "before" }, "interrupt"],
    ["everything after the delete had its effect", { rpc: "delete", stage: "after" }, "all"],
  ]),
  ...pointsOf("finish", [
    ["the driver alone before the revoke", { rpc: "revoke", stage: "before" }, "driver"],
    ["everything after the revoke had its effect", { rpc: "revoke", stage: "after" }, "all"],
  ]),
];

describe("interrupting and rerunning a command on Buckets (COSI proposal of 2020-02-27)", function () {
  this.timeout(1_800_000);
  const scenarios = defineKillTests(proposal202002, sampleOfKills(proposal202002, namedPoints), {
    idsOf: () => " [K02-008]",
  });

  it("has a baseline of one bucket and one valid key per account, stored in both Secrets, and nothing after destroy", async () => {
    await assertOneLiveKey(scenarios(), "up");
    await assertShared(scenarios(), "share");
    for (const command of ["destroy", "finish"]) await assertNothingLeft(scenarios(), command);
  });
});
