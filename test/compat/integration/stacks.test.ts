import assert from "node:assert/strict";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { Checkout } from "../support/checkout";
import { Fixtures } from "../support/fixtures";
import { Sandbox, type State } from "../support/sandbox";

for (const fixtures of Fixtures.all()) {
  for (const name of [...fixtures.settledStacks(), "interrupted"] as const) {
    describe(`the ${name} stack of release ${fixtures.version}`, function () {
      this.timeout(300_000);
      const fixture = fixtures.read(name);
      const { expected } = fixture;
      let sandbox: Sandbox;

      let stop = () => Promise.resolve();

      before(async function () {
        sandbox = await skipIfUnavailable(this, name, Sandbox.restore(Checkout.current, fixture));
        stop = () => sandbox.stop();
      });
      after(() => stop());

      it(
        name === "interrupted" ? "plans only the unfinished steps" : "has an empty preview [DATA-010]",
        async () => {
          assert.deepEqual(await sandbox.preview(), expected.preview);
        },
      );

      it("refreshes without losing a stored value, exposing a secret or finding drift", async () => {
        const objects = await sandbox.cluster.capture();
        await sandbox.refresh();
        const refreshed = new Set(storedValues(await sandbox.exportState()));
        assert.deepEqual(
          storedValues(sandbox.stateOf(fixture)).filter((value) => !refreshed.has(value)),
          [],
        );
        assert.deepEqual(await sandbox.cluster.capture(), objects);
        assert.deepEqual(await sandbox.preview(), expected.previewAfterRefresh);
      });

      it("is destroyed without an update, and retains exactly what the release retains", async () => {
        await sandbox.importState(sandbox.stateOf(fixture));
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

for (const fixtures of Fixtures.all().filter((each) => each.has("plugin"))) {
  describe(`a stack that requests the plugin version of release ${fixtures.version}`, function () {
    this.timeout(300_000);

    it("moves to the current version with the same bucket and key", async function () {
      const fixture = fixtures.read("plugin");
      const sandbox = await skipIfUnavailable(this, "minio", Sandbox.restore(Checkout.current, fixture));
      try {
        const isResource = (text: string) => !text.includes("pulumi:providers:cosi");
        assert.deepEqual((await sandbox.preview()).filter(isResource), []);
        await sandbox.stack.up();
        const state = await sandbox.exportState();
        assert.deepEqual(
          state.deployment.resources
            .filter(({ type }) => !isResource(type))
            .map(({ inputs }) => inputs?.["version"]),
          [Checkout.current.manifest.version],
        );
        const [recorded, updated] = [sandbox.stateOf(fixture), state].map((each) =>
          storedValues(each).filter(isResource).sort(),
        );
        assert.deepEqual(updated, recorded);
        await sandbox.stack.destroy();
        assert.deepEqual(await sandbox.inventory(), fixture.expected.afterDestroy);
      } finally {
        await sandbox.stop();
      }
    });
  });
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
