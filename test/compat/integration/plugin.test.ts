import assert from "node:assert/strict";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { Checkout } from "../support/checkout";
import { Fixtures } from "../support/fixtures";
import { Sandbox } from "../support/sandbox";
import { storedValues, withoutNewAnchors } from "../support/stack-suite";

for (const fixtures of Fixtures.all().filter((each) => each.has("plugin"))) {
  describe(`a stack that requests the plugin version of release ${fixtures.version}`, function () {
    this.timeout(300_000);

    it("moves to the current version with the same buckets, keys and cluster objects [DATA-010]", async function () {
      const fixture = fixtures.read("plugin");
      const sandbox = await skipIfUnavailable(this, "minio", Sandbox.restore(Checkout.current, fixture));
      try {
        const isResource = (text: string) => !text.includes("pulumi:providers:cosi");
        assert.deepEqual(withoutNewAnchors(fixtures, await sandbox.preview()).filter(isResource), []);
        const objects = await sandbox.cluster.capture();
        await sandbox.stack.up();
        assert.deepEqual(await sandbox.cluster.capture(), objects);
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
        assert.deepEqual(
          updated?.filter((value) => !(fixtures.isBefore("0.4.0") && value.includes(":WorkloadAnchor::"))),
          recorded,
        );
        await sandbox.refresh();
        assert.deepEqual(await sandbox.preview(), []);
        await sandbox.stack.destroy();
        assert.deepEqual(await sandbox.inventory(), fixture.expected.afterDestroy);
      } finally {
        await sandbox.stop();
      }
    });
  });
}
