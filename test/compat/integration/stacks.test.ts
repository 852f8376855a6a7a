import assert from "node:assert/strict";
import { Checkout } from "../support/checkout";
import { Fixtures } from "../support/fixtures";
import { Sandbox, type State } from "../support/sandbox";

for (const fixtures of Fixtures.all()) {
  for (const name of ["complete", "interrupted"] as const) {
    describe(`the ${name} stack of release ${fixtures.version}`, function () {
      this.timeout(300_000);
      const fixture = fixtures.read(name);
      const { expected } = fixture;
      let sandbox: Sandbox;

      before(async () => {
        sandbox = await Sandbox.restore(Checkout.current, fixture);
      });
      after(() => sandbox.stop());

      it(
        name === "complete" ? "has an empty preview [DATA-010]" : "plans only the unfinished steps",
        async () => {
          assert.deepEqual(await sandbox.preview(), expected.preview);
        },
      );

      it("refreshes without losing a stored value, exposing a secret or finding drift", async () => {
        const objects = await sandbox.cluster.capture();
        await sandbox.refresh();
        const refreshed = new Set(storedValues(await sandbox.exportState()));
        assert.deepEqual(
          storedValues(fixture.state).filter((value) => !refreshed.has(value)),
          [],
        );
        assert.deepEqual(await sandbox.cluster.capture(), objects);
        assert.deepEqual(await sandbox.preview(), expected.previewAfterRefresh);
      });

      it("is destroyed without an update, and retains exactly what the release retains", async () => {
        await sandbox.importState(fixture.state);
        await sandbox.stack.destroy();
        assert.deepEqual(await sandbox.inventory(), expected.afterDestroy);
        assert.deepEqual((await sandbox.stack.state()).resources, []);
      });

      if (name === "interrupted") {
        it("is completed by an update, with no duplicate bucket and no orphaned key", async () => {
          await sandbox.stop();
          sandbox = await Sandbox.restore(Checkout.current, fixture);
          await sandbox.stack.up();
          assert.deepEqual(await sandbox.inventory(), expected.afterUp);
          assert.deepEqual(await sandbox.preview(), []);
        });
      }
    });
  }
}

/** Lists the outputs of the package's resources as `path = value`. The path of a secret contains `plaintext`. */
function storedValues({ deployment }: State): string[] {
  return deployment.resources
    .filter(({ type }) => type.includes("cosi") && !type.startsWith("kubernetes:"))
    .flatMap(({ urn, id = "", outputs }) => flatten(`${urn} ${id} `, outputs));
}

function flatten(path: string, value: unknown): string[] {
  if (value === null || value === undefined) return [];
  if (typeof value === "object") {
    return Object.entries(value).flatMap(([key, inner]) => flatten(`${path}.${key}`, inner));
  }
  if (typeof value === "string" && path.endsWith(".plaintext"))
    return flatten(`${path}()`, JSON.parse(value));
  // Internal properties are JSON with the two kinds of quotes swapped.
  if (typeof value === "string" && value.startsWith("{'")) {
    return flatten(path, JSON.parse(value.replace(/["']/g, (quote) => (quote === '"' ? "'" : '"'))));
  }
  return [`${path} = ${JSON.stringify(value)}`];
}
