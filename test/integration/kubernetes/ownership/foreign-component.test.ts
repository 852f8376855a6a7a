import assert from "node:assert/strict";
import { resourceAnnotation } from "../../../../provider/kubernetes/ownership";
import { assertCode } from "../../../support/errors";
import { annotatedModels, referenceOf, type AnyFixture } from "../../../support/models/annotated-models";
import { restoreFromBackup } from "../../../support/faults/restore-from-backup";
import { includesFrozenModels } from "../../../support/faults/sample";
import { assertSucceeded } from "../../../support/program-stack";

const renamed = "example:Component::renamed";

for (const { model, start, objects, isFrozen } of annotatedModels) {
  if (isFrozen && !includesFrozenModels) continue;
  const claim = objects.at(-1) ?? assert.fail("no claim");
  const { kind } = claim;

  describe(`a ${kind.kind} recreated by another component of the stack (${model})`, function () {
    this.timeout(180_000);
    let fixture: AnyFixture;

    before(async () => {
      fixture = await start();
    });

    after(() => fixture.stop());

    it("is unchanged when the old state entry is deleted, and only a name-based model rejects the delete", async () => {
      const created = await fixture.stack();
      assertSucceeded(await created.stack.up());
      const { client } = fixture.cluster;
      const reference = referenceOf(created, claim);
      const resource = (await client.get(kind, reference))?.metadata.annotations?.[resourceAnnotation];
      await restoreFromBackup(client, kind, reference);
      const mark = (name: string | null) =>
        client.patch(kind, reference, { metadata: { annotations: { [resourceAnnotation]: name } } });
      const { metadata } = await mark(renamed);

      const result = await created.stack.destroy();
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
        assertSucceeded(await created.stack.destroy());
      }
      await fixture.assertNothingLeft(created);
    });
  });
}
