import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { assertSucceeded } from "../../../support/program-stack";
import { ObjectBucketFixture, type ClaimStack } from "../../../support/models/objectbucket/fixture";
import { isWrite, writesOf } from "../../../support/faults/recorded-writes";

/** The expected error: a possible deletion and how to proceed, or the driver's error for a missing bucket. */
const wayOn =
  /\[(?:CredentialsRevoked|DeletionIncomplete)\].*pulumi up|no such bucket.*pulumi up.*\n\w+: NOT_FOUND/;

// A brownfield claim has the kill points of the greenfield revoke, and no others.
for (const claimCase of ["greenfield", "bucket with account"] as const) {
  describe(`an up after a destroy that was killed at a call (object bucket claims, ${claimCase})`, function () {
    this.timeout(180_000);
    let fixture: ObjectBucketFixture;

    before(async () => {
      fixture = await ObjectBucketFixture.start();
      fixture.driver.on("received", (call) =>
        Promise.resolve(
          claimCase === "greenfield" &&
            call.rpc === "grant" &&
            !fixture.buckets().includes(call.request.bucketId)
            ? { code: status.NOT_FOUND, message: "no such bucket" }
            : undefined,
        ),
      );
    });

    after(() => fixture.stop());

    beforeEach(() => {
      fixture.reset();
    });

    for (const write of momentsAtCalls()) {
      const { what, stage } = write;
      for (const isRefreshed of [false, true]) {
        const run = isRefreshed ? "refresh and up" : "up";
        it(`never publishes a revoked key: ${run}, killed ${stage} ${what}`, async () => {
          const claim = await fixture.claimFor(claimCase, "destroy");
          await fixture.kill(
            claim,
            "destroy",
            (point) => point.stage === stage && isWrite(write, point, claim.stack),
          );
          if (isRefreshed) assertSucceeded(await claim.stack.refresh());
          const { stoppedAt, message } = await claim.stack.up();
          await assertNoDeadKeys(claim);
          if (stoppedAt === undefined) await fixture.assertBound(claim);
          else assert.match(message, wayOn);
          assertSucceeded(await claim.stack.destroy());
          await fixture.assertNothingLeft(claim);
        });
      }
    }

    /** Kill points before and after the write that records each call. The state records neither. */
    function momentsAtCalls() {
      const writes = writesOf(`objectbucket ${claimCase}`, "destroy");
      return writes.flatMap((write, index) => {
        const isAfterCall = write.sent.length > (writes[index - 1]?.sent.length ?? 0);
        return isAfterCall ? (["before", "after"] as const).map((stage) => ({ ...write, stage })) : [];
      });
    }

    /** Any credentials that a workload can read must work. */
    async function assertNoDeadKeys({ namespace }: ClaimStack): Promise<void> {
      const secret = await fixture.cluster.client.get(secretKind, { namespace, name: "photos" });
      if (secret === undefined) return;
      const live = fixture.accounts().flatMap(({ keys }) => keys.map(({ accessKeyId }) => accessKeyId));
      const { AWS_ACCESS_KEY_ID: given = "" } = decoded(secretFormat, secret);
      assert.ok(live.includes(given), `the Secret has ${given}, and what works is ${live.join()}`);
    }
  });
}
