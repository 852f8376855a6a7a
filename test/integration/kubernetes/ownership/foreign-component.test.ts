import assert from "node:assert/strict";
import { resourceAnnotation } from "../../../../provider/kubernetes/ownership";
import { assertCode } from "../../../support/errors";
import { modelWorlds, referenceOf, type World } from "../../../support/models/model-worlds";
import { restoreFromBackup } from "../../../support/faults/restore-from-backup";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { cluster } from "../../../support/kubernetes/shared-cluster";

const renamed = "example:Component::renamed";

for (const api of modelWorlds) {
  const { model, start, objects } = api;
  const claim = objects.at(-1) ?? assert.fail("no claim");
  const { kind } = claim;

  describe(`a ${kind.kind} recreated by another component of the stack (${model})`, function () {
    this.timeout(180_000);
    let world: World;

    before(async () => {
      world = await start();
    });

    after(() => world.stop());

    it("is unchanged when the old state entry is deleted, and only a name-based model rejects the delete", async () => {
      const fixture = await world.createStack();
      assertSucceeded(await fixture.stack.up());
      const { client } = await cluster();
      const reference = referenceOf(api, fixture, claim);
      const resource = (await client.get(kind, reference))?.metadata.annotations?.[resourceAnnotation];
      await restoreFromBackup(client, kind, reference);
      const mark = (name: string | null) =>
        client.patch(kind, reference, { metadata: { annotations: { [resourceAnnotation]: name } } });
      const { metadata } = await mark(renamed);

      const result = await fixture.stack.destroy();
      const left = await client.get(kind, reference);
      assert.deepEqual(
        [left?.metadata.uid, left?.metadata.finalizers, left?.metadata.deletionTimestamp],
        [metadata.uid, metadata.finalizers, undefined],
      );
      if (model.startsWith("objectbucket")) {
        assertSucceeded(result);
        await client.patch(kind, reference, { metadata: { finalizers: null } });
        await client.delete(kind, reference);
      } else {
        assertCode(result.message, "ForeignObject", `resource "${renamed}"`);
        await mark(resource ?? null);
        assertSucceeded(await fixture.stack.destroy());
      }
      await world.assertNothingLeft(fixture);
    });
  });
}
