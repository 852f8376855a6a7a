import assert from "node:assert/strict";
import { isRecord } from "../../../../provider/util/values";
import type {
  KubernetesKind,
  KubernetesObject,
  ObjectReference,
} from "../../../../provider/kubernetes/object";
import { ownerAnnotation, stackIdAnnotation } from "../../../../provider/kubernetes/ownership";
import {
  modelWorlds,
  referenceOf,
  type StackFixture,
  type AnnotatedObject,
  type World,
} from "../../../support/models/model-worlds";
import { assertSucceeded, type SmallStack } from "../../../support/faults/small-stack";
import { Lifecycle, printed } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { cluster, stackId } from "../../../support/kubernetes/shared-cluster";
import { owner } from "../../../support/models/objectstorage/objects";

const others = {
  "a stack that was made from the exported state": { [ownerAnnotation]: "organization/shop/copy" },
  "a stack of that name with another state": { [stackIdAnnotation]: "0b2f4f3c-6f2c-4d0e-9a57-0d2f6f0f7a11" },
};
const ours = { [ownerAnnotation]: owner, [stackIdAnnotation]: stackId };
const refused =
  /^\[ForeignObject\] .*stack organization\/shop\/(copy\.|test .*different state).*pulumi state delete.*pulumi stack rm --force/;

/** The location of an object in the state. */
interface Marked {
  readonly kind: KubernetesKind;
  readonly reference: ObjectReference;
}

for (const api of modelWorlds) {
  const { model, start, objects, uncheckedResources: unasked } = api;
  describe(`objects with the recorded UID and another stack's ownership annotations (${model})`, function () {
    this.timeout(180_000);
    let world: World;

    before(async () => {
      world = await start();
    });

    after(() => world.stop());

    beforeEach(() => {
      world.reset();
    });

    const markedOf = (fixture: StackFixture, object: AnnotatedObject): Marked => ({
      kind: object.kind,
      reference: referenceOf(api, fixture, object),
    });
    const mark = async (marked: Marked, annotations: Record<string, string>): Promise<KubernetesObject> =>
      (await cluster()).client.patch(marked.kind, marked.reference, { metadata: { annotations } });

    for (const [whose, marks] of Object.entries(others)) {
      for (const object of objects) {
        const { kind, stopsAt, sent } = object;
        it(`${kind.kind} of ${whose}: destroy stops before the RPC, loses nothing, and completes once ownership is restored`, async () => {
          const fixture = await world.createStack();
          assertSucceeded(await fixture.stack.up());
          const { buckets, accounts } = world.driver;
          const before = [buckets.size, accounts.size - (sent.includes("revoke") ? 1 : 0)];
          world.driver.forget();
          const marked = markedOf(fixture, object);
          const theirs = await mark(marked, marks);
          const { stoppedAt, message } = await fixture.stack.destroy();
          assert.deepEqual([stoppedAt, world.driver.rpcs()], [stopsAt, sent], message);
          assert.match(message, refused);
          assert.ok(message.startsWith(`[ForeignObject] ${kind.kind} `), message);
          assert.deepEqual([buckets.size, accounts.size], before);
          const left = await (await cluster()).client.get(kind, marked.reference);
          assert.equal(left?.metadata.deletionTimestamp, undefined);
          // This stack's access is deleted first and removes only its own finalizers.
          const [protection, ...ofAccess] = theirs.metadata.finalizers ?? [];
          const kept = [protection, ...(sent.length === 0 ? ofAccess : [])];
          assert.deepEqual(left?.metadata.finalizers, kept);
          await mark(marked, ours);
          assertSucceeded(await fixture.stack.destroy());
          await world.assertNothingLeft(fixture);
        });
      }

      it(`of ${whose}: each resource rejects its own delete, whichever is deleted first`, async () => {
        const fixture = await world.createStack();
        assertSucceeded(await fixture.stack.up());
        world.driver.forget();
        const all = objects.map((object) => markedOf(fixture, object));
        for (const object of all) await mark(object, marks);
        const asked: string[] = [];
        for (const { name, provider } of fixture.stack.resources()) {
          if (name === "driver" || unasked.includes(name) || !isRecord(provider) || !("read" in provider))
            continue;
          asked.push(name);
          await closeConnections();
          beginRun();
          await printed(() =>
            assert.rejects(deleted(fixture.stack, name, provider), ({ message }: Error) => {
              assert.match(message, refused, name);
              return true;
            }),
          );
        }
        assert.ok(asked.length >= 4, asked.join());
        assert.deepEqual(world.driver.rpcs(), []);
        for (const object of all) await mark(object, ours);
        assertSucceeded(await fixture.stack.destroy());
        await world.assertNothingLeft(fixture);
      });
    }
  });
}

async function deleted(stack: SmallStack, name: string, provider: unknown): Promise<void> {
  await new Lifecycle(provider).delete(stack.outputs(name), stack.id(name));
}
