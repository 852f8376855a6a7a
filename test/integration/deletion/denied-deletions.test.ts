import assert from "node:assert/strict";
import { deniedText, deny } from "../../support/faults/denying-policy";
import { annotatedModels, referenceOf, type AnyFixture } from "../../support/models/annotated-models";
import { assertSucceeded } from "../../support/program-stack";

for (const { model, start, objects } of annotatedModels) {
  describe(`a policy that denies deletions (${model})`, function () {
    this.timeout(180_000);
    let fixture: AnyFixture;

    before(async () => {
      fixture = await start();
    });

    after(() => fixture.stop());

    it("stops destroy before each object's RPC, which loses nothing and completes once the policy is removed", async () => {
      const { client } = fixture.cluster;
      const { buckets, accounts } = fixture.driver;
      const created = await fixture.stack();
      assertSucceeded(await created.stack.up());
      fixture.driver.forget();
      for (const object of objects) {
        const { kind, deniedAt, sent } = object;
        const reference = referenceOf(created, object);
        const lift = await deny(client, "DELETE", kind, reference);
        try {
          const { stoppedAt, message } = await created.stack.destroy();
          assert.deepEqual([stoppedAt, fixture.driver.rpcs()], [deniedAt, sent], message);
          assert.match(message, /^\[KubernetesRejected\] .*dry run.*: delete \S+ \S+: 403 Forbidden: /);
          assert.ok(message.includes(`delete ${kind.kind} `) && message.includes(deniedText), message);
          assert.match(message, /the admission policy/);
          assert.deepEqual([buckets.size, accounts.size], [1, sent.includes("revoke") ? 0 : 1]);
          const kept = (await client.get(kind, reference)) ?? assert.fail(`there is no ${kind.kind}`);
          assert.equal(kept.metadata.deletionTimestamp, undefined);
        } finally {
          await lift();
        }
      }
      assertSucceeded(await created.stack.destroy());
      await fixture.assertNothingLeft(created);
    });
  });
}
