import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { ClaimWorld, type ClaimStack } from "../../../support/models/objectbucket/world";
import { isWrite, writesOf } from "../../../support/faults/recorded-writes";

/** The expected error: a possible deletion and how to proceed, or the driver's error for a missing bucket. */
const wayOn =
  /\[(?:CredentialsRevoked|DeletionIncomplete)\].*pulumi up|no such bucket.*pulumi up.*\n\w+: NOT_FOUND/;

for (const claimCase of ["greenfield", "brownfield", "bucket with account"] as const) {
  describe(`an up after a destroy that was killed at a call (object bucket claims, ${claimCase})`, function () {
    this.timeout(180_000);
    let world: ClaimWorld;

    before(async () => {
      world = await ClaimWorld.start();
      world.driver.on("received", (call) =>
        Promise.resolve(
          claimCase === "greenfield" &&
            call.rpc === "grant" &&
            !world.buckets().includes(call.request.bucketId)
            ? { code: status.NOT_FOUND, message: "no such bucket" }
            : undefined,
        ),
      );
    });

    after(() => world.stop());

    beforeEach(() => {
      world.reset();
    });

    for (const write of momentsAtCalls()) {
      const { what, stage } = write;
      for (const isRefreshed of [false, true]) {
        const run = isRefreshed ? "refresh and up" : "up";
        it(`never publishes a revoked key: ${run}, killed ${stage} ${what}`, async () => {
          const fixture = await world.claimFor(claimCase, "destroy");
          await world.kill(
            fixture,
            "destroy",
            (point) => point.stage === stage && isWrite(write, point, fixture.stack),
          );
          if (isRefreshed) assertSucceeded(await fixture.stack.refresh());
          const { stoppedAt, message } = await fixture.stack.up();
          await assertNoDeadKeys(fixture);
          if (stoppedAt === undefined) await world.assertBound(fixture);
          else assert.match(message, wayOn);
          assertSucceeded(await fixture.stack.destroy());
          await world.assertNothingLeft(fixture);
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
      const secret = await world.cluster.client.get(secretKind, { namespace, name: "photos" });
      if (secret === undefined) return;
      const live = world.accounts().flatMap(({ keys }) => keys.map(({ accessKeyId }) => accessKeyId));
      const { AWS_ACCESS_KEY_ID: given = "" } = decoded(secretFormat, secret);
      assert.ok(live.includes(given), `the Secret has ${given}, and what works is ${live.join()}`);
    }
  });
}
