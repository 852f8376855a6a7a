import assert from "node:assert/strict";
import { requireOwnedByUid } from "../../../../provider/kubernetes/foreign-object";
import { secretKind } from "../../../../provider/kubernetes/object";
import { assertCode, errorWith } from "../../../support/errors";
import { deniedText, deny } from "../../../support/faults/denying-policy";
import { emulateKubectl, kubectlCommands } from "../../../support/faults/kubectl";
import { modelWorlds, referenceOf, type World } from "../../../support/models/model-worlds";
import { restoreFromBackup } from "../../../support/faults/restore-from-backup";
import { assertSucceeded } from "../../../support/faults/small-stack";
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

    /** Gives the stack's Secret older data and no owner, as Velero does. */
    async function withOutdatedSecret() {
      const fixture = await world.createStack();
      assertSucceeded(await fixture.stack.up());
      const { client } = await cluster();
      const [secret] = await client.list(secretKind, { namespace: fixture.namespace });
      assert.ok(secret);
      await restoreFromBackup(client, secretKind, secret.metadata);
      await client.patch(secretKind, secret.metadata, {
        metadata: { ownerReferences: null },
        stringData: { key: "old" },
      });
      const live = () => client.get(secretKind, secret.metadata);
      const { metadata } = secret;
      async function follow(message: string) {
        // The Secrets of the 2020 models have no finalizer.
        if (message.endsWith("delete it first.")) await client.delete(secretKind, metadata);
        for (const command of kubectlCommands(message)) await emulateKubectl(client, [secretKind], command);
        assert.equal(await live(), undefined, message);
      }
      return { stack: fixture.stack, secret, live, follow };
    }

    it("an outdated Secret is recreated after it is deleted as the error advises", async () => {
      const { stack, secret, live, follow } = await withOutdatedSecret();
      // Another access or claim that asks for the name is told who uses the Secret, although it has no owner.
      const owner = secret.metadata.ownerReferences?.[0] ?? assert.fail();
      await assert.rejects(
        requireOwnedByUid((await cluster()).client, secretKind, (await live()) ?? assert.fail(), {
          ...owner,
          name: "second",
        }),
        errorWith("ForeignObject", new RegExp(`because ${owner.kind} \\S+/${owner.name} .*name\\.$`)),
      );
      await stack.refresh();
      const { message } = await stack.up();
      assertCode(message, "ForeignObject");
      await follow(message);
      assertSucceeded(await stack.up());
      assert.deepEqual((await live())?.["data"], secret["data"]);
      assertSucceeded(await stack.destroy());
    });

    for (const object of objects) {
      it(`${object.kind.kind}: destroy stops before the RPC if a policy denies the deletion, and then completes despite the package's finalizers`, async () => {
        const fixture = await world.createStack();
        assertSucceeded(await fixture.stack.up());
        const { client } = await cluster();
        const reference = referenceOf(api, fixture, object);
        await restoreFromBackup(client, object.kind, reference);
        world.driver.forget();
        const lift = await deny(client, "DELETE", object.kind, reference);
        try {
          const { message } = await fixture.stack.destroy();
          assert.match(message, /^\[KubernetesRejected\] .*dry run.*: delete \S+ \S+: 403 Forbidden: /);
          assert.ok(message.includes(deniedText), message);
          assert.deepEqual(world.driver.rpcs(), object.sent);
        } finally {
          await lift();
        }
        assertSucceeded(await fixture.stack.destroy());
        await world.assertNothingLeft(fixture);
        assert.equal(await client.get(object.kind, reference), undefined);
      });
    }

    it("all objects: destroy completes and leaves nothing", async () => {
      const fixture = await world.createStack();
      assertSucceeded(await fixture.stack.up());
      const { client } = await cluster();
      for (const object of objects)
        await restoreFromBackup(client, object.kind, referenceOf(api, fixture, object));
      assertSucceeded(await fixture.stack.destroy());
      await world.assertNothingLeft(fixture);
    });
  });
}
