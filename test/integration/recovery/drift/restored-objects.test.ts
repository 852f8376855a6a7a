import assert from "node:assert/strict";
import { deniedText, deny } from "../../../support/faults/denying-policy";
import { modelWorlds, referenceOf, type World } from "../../../support/models/model-worlds";
import { restoreFromBackup } from "../../../support/faults/restore-from-backup";
import { assertEnded } from "../../../support/faults/small-stack";
import { cluster } from "../../../support/kubernetes/shared-cluster";

for (const api of modelWorlds) {
  const { model, start, objects } = api;
  describe(`objects restored from a backup, with the same annotations and finalizers but new UIDs (${model})`, function () {
    this.timeout(180_000);
    let world: World;

    before(async () => {
      world = await start();
    });

    after(() => world.stop());

    beforeEach(() => {
      world.reset();
    });

    for (const object of objects) {
      it(`${object.kind.kind}: destroy completes and is not blocked by the package's finalizers`, async () => {
        const made = await world.make();
        assertEnded(await made.stack.up());
        const { client } = await cluster();
        const reference = referenceOf(api, made, object);
        await restoreFromBackup(client, object.kind, reference);
        assertEnded(await made.stack.destroy());
        await world.assertNothingLeft(made);
        assert.equal(await client.get(object.kind, reference), undefined);
      });

      it(`${object.kind.kind}: destroy stops before the RPC if a policy denies the deletion`, async () => {
        const made = await world.make();
        assertEnded(await made.stack.up());
        const { client } = await cluster();
        const reference = referenceOf(api, made, object);
        await restoreFromBackup(client, object.kind, reference);
        world.driver.forget();
        const lift = await deny(client, "DELETE", object.kind, reference);
        try {
          const { message } = await made.stack.destroy();
          assert.match(message, /^\[KubernetesRejected\] .*dry run.*: delete \S+ \S+: 403 Forbidden: /);
          assert.ok(message.includes(deniedText), message);
          assert.deepEqual(world.driver.rpcs(), object.sent);
        } finally {
          await lift();
        }
        assertEnded(await made.stack.destroy());
        await world.assertNothingLeft(made);
      });
    }

    it("all objects: destroy completes and leaves nothing", async () => {
      const made = await world.make();
      assertEnded(await made.stack.up());
      const { client } = await cluster();
      for (const object of objects)
        await restoreFromBackup(client, object.kind, referenceOf(api, made, object));
      assertEnded(await made.stack.destroy());
      await world.assertNothingLeft(made);
    });
  });
}
