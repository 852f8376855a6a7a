import assert from "node:assert/strict";
import { requireOwnedByUid } from "../../../../provider/kubernetes/foreign-object";
import { secretKind } from "../../../../provider/kubernetes/object";
import { assertCode, errorWith } from "../../../support/errors";
import { deniedText, deny } from "../../../support/faults/denying-policy";
import { emulateKubectl, kubectlCommands } from "../../../support/faults/kubectl";
import {
  addClaimArgument,
  annotatedModels,
  referenceOf,
  type AnyFixture,
} from "../../../support/models/annotated-models";
import { restoreFromBackup } from "../../../support/faults/restore-from-backup";
import { assertSucceeded } from "../../../support/program-stack";

for (const { model, start, objects } of annotatedModels) {
  describe(`objects restored from a backup, with the same annotations and finalizers but new UIDs (${model})`, function () {
    this.timeout(180_000);
    let fixture: AnyFixture;

    before(async () => {
      fixture = await start();
    });

    after(() => fixture.stop());

    beforeEach(() => {
      fixture.reset();
    });

    /** Gives the stack's Secret older data and no owner, as Velero does. */
    async function withOutdatedSecret() {
      const created = await fixture.stack();
      // By default, this model waits two minutes for a foreign Secret to be deleted.
      if (model.endsWith("2020-02-27")) addClaimArgument(created.stack, "secretTimeout: 1");
      assertSucceeded(await created.stack.up());
      const { client } = fixture.cluster;
      const [secret] = await client.list(secretKind, { namespace: created.namespace });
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
      return { created, secret, live, follow };
    }

    it("an outdated Secret is recreated after it is deleted as the error advises, and destroy leaves nothing of the other objects", async () => {
      const { created, secret, live, follow } = await withOutdatedSecret();
      const { stack } = created;
      // Another access or claim that asks for the name is told who uses the Secret, although it has no owner.
      const owner = secret.metadata.ownerReferences?.[0] ?? assert.fail();
      await assert.rejects(
        requireOwnedByUid(fixture.cluster.client, secretKind, (await live()) ?? assert.fail(), {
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

      for (const object of objects)
        await restoreFromBackup(fixture.cluster.client, object.kind, referenceOf(created, object));
      assertSucceeded(await stack.destroy());
      await fixture.assertNothingLeft(created);
    });

    it("destroy stops before each object's RPC if a policy denies its deletion, and then completes despite the package's finalizers", async () => {
      const created = await fixture.stack();
      assertSucceeded(await created.stack.up());
      const { client } = fixture.cluster;
      const restored = objects.map((object) => ({ ...object, reference: referenceOf(created, object) }));
      fixture.driver.forget();
      for (const { kind, reference, sent } of restored) {
        await restoreFromBackup(client, kind, reference);
        const lift = await deny(client, "DELETE", kind, reference);
        try {
          const { message } = await created.stack.destroy();
          assert.match(message, /^\[KubernetesRejected\] .*dry run.*: delete \S+ \S+: 403 Forbidden: /);
          assert.ok(message.includes(`delete ${kind.kind} `) && message.includes(deniedText), message);
          assert.deepEqual(fixture.driver.rpcs(), sent);
        } finally {
          await lift();
        }
      }
      assertSucceeded(await created.stack.destroy());
      await fixture.assertNothingLeft(created);
      for (const { kind, reference } of restored) assert.equal(await client.get(kind, reference), undefined);
    });
  });
}
