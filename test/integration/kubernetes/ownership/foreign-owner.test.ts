import assert from "node:assert/strict";
import { ownerAnnotation, stackIdAnnotation } from "../../../../provider/kubernetes/ownership";
import { select } from "../../../../provider/util/select";
import {
  annotatedModels,
  referenceOf,
  type AnnotatedObject,
  type AnyFixture,
  type ModelStack,
} from "../../../support/models/annotated-models";
import { assertSucceeded } from "../../../support/program-stack";

/** The annotations of a stack that was created from the exported state, and of a stack of this name with another state. */
const otherOwners = [
  { [ownerAnnotation]: "organization/program/copy" },
  { [stackIdAnnotation]: "0b2f4f3c-6f2c-4d0e-9a57-0d2f6f0f7a11" },
];
const refused =
  /^\[ForeignObject\] .*stack organization\/program\/(copy\.|test .*different state).*pulumi state delete.*pulumi stack rm --force/;

for (const { model, start, objects, checkingResources } of annotatedModels) {
  describe(`objects with the recorded UID and another stack's ownership annotations (${model})`, function () {
    this.timeout(180_000);
    let fixture: AnyFixture;
    let created: ModelStack;

    before(async () => {
      fixture = await start();
    });

    after(() => fixture.stop());

    beforeEach(async () => {
      fixture.reset();
      created = await fixture.stack();
      assertSucceeded(await created.stack.up());
      fixture.driver.forget();
    });

    async function metadataOf(object: AnnotatedObject) {
      const found = await fixture.cluster.client.get(object.kind, referenceOf(created, object));
      return found?.metadata ?? assert.fail(`there is no ${object.kind.kind}`);
    }

    /** Runs the action once for each other owner of the objects, and then restores their ownership. */
    async function withOtherOwners(marked: readonly AnnotatedObject[], action: () => Promise<void>) {
      const { annotations: live = {} } = await metadataOf(marked[0] ?? assert.fail("no object"));
      const ours = select(live, [ownerAnnotation, stackIdAnnotation]);
      for (const theirs of [...otherOwners, undefined]) {
        const metadata = { annotations: { ...ours, ...theirs } };
        for (const object of marked)
          await fixture.cluster.client.patch(object.kind, referenceOf(created, object), { metadata });
        if (theirs !== undefined) await action();
      }
    }

    it("stop destroy before each object's RPC, which loses nothing and completes once ownership is restored", async () => {
      const { buckets, accounts } = fixture.driver;
      for (const object of objects) {
        const { kind, foreignAt, sent } = object;
        const { finalizers = [] } = await metadataOf(object);
        await withOtherOwners([object], async () => {
          const { stoppedAt, message } = await created.stack.destroy();
          assert.deepEqual([stoppedAt, fixture.driver.rpcs()], [foreignAt, sent], message);
          assert.match(message, refused);
          assert.ok(message.startsWith(`[ForeignObject] ${kind.kind} `), message);
          assert.deepEqual([buckets.size, accounts.size], [1, sent.includes("revoke") ? 0 : 1]);
          const left = await metadataOf(object);
          assert.equal(left.deletionTimestamp, undefined);
          // This stack's access is deleted first and removes only its own finalizers.
          assert.deepEqual(left.finalizers, sent.length === 0 ? finalizers : finalizers.slice(0, 1));
        });
      }
      assertSucceeded(await created.stack.destroy());
      await fixture.assertNothingLeft(created);
    });

    it("make each resource reject its own delete, even if it is the only one in the state", async () => {
      const { stack } = created;
      await withOtherOwners(objects, async () => {
        for (const label of checkingResources) {
          const restore = stack.backUp();
          for (const other of stack.state().keys()) if (other !== label) stack.forget(other);
          const { stoppedAt, message } = await stack.destroy();
          assert.equal(stoppedAt, label, message);
          assert.match(message, refused);
          restore();
        }
      });
      assert.deepEqual(fixture.driver.rpcs(), []);
      assertSucceeded(await stack.destroy());
      await fixture.assertNothingLeft(created);
    });
  });
}
