import assert from "node:assert/strict";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { previewInProcess } from "../in-process/preview";
import { withoutNewAnchors } from "./anchors";
import { changedInputs } from "./changed-inputs";
import { Checkout } from "./checkout";
import { everyStep, extentOf, type Extent } from "./extent";
import { Fixtures } from "./fixtures";
import { Sandbox } from "./sandbox";
import { sharedCluster } from "./shared-cluster";
import { storedValues } from "./stack-suite";

const stacks = Fixtures.all()
  .filter((fixtures) => fixtures.has("plugin"))
  .map((fixtures) => ({ fixtures, extent: extentOf(fixtures.version, "plugin") }));

/** Declares the tests of `test:integration` for the plugin's stacks. */
export function describePluginStacks(): void {
  for (const { fixtures, extent } of stacks)
    if (extent.steps.length > 0) describePluginStack(fixtures, extent);
}

/** Declares the whole test for the stacks that {@link describePluginStacks} does not run whole. */
export function describeOtherPluginStacks(): void {
  for (const { fixtures, extent } of stacks)
    if (!extent.steps.includes("update")) describePluginStack(fixtures, everyStep);
}

function describePluginStack(fixtures: Fixtures, { steps }: Extent): void {
  const whole = steps.includes("update");
  const title = whole
    ? "moves to the current version with the same buckets, keys and cluster objects"
    : "previews no change to its resources";
  describe(`a stack that requests the plugin version of release ${fixtures.version}`, function () {
    this.timeout(300_000);

    it(`${title} [DATA-010]`, async function () {
      const fixture = fixtures.read("plugin");
      const sandbox = await skipIfUnavailable(
        this,
        "minio",
        Sandbox.restore(Checkout.current, fixture, sharedCluster),
      );
      try {
        const isResource = (text: string) => !text.includes("pulumi:providers:cosi");
        assert.deepEqual(withoutNewAnchors(fixtures, await sandbox.preview()).filter(isResource), []);
        if (!whole) return;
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
        const refreshed = await sandbox.exportState();
        if (!fixtures.isBefore("0.8.0")) assert.deepEqual(changedInputs(state, refreshed), []);
        const secondPreview = steps.includes("second preview")
          ? sandbox.preview()
          : previewInProcess(sandbox.withState(fixture, refreshed));
        assert.deepEqual(await secondPreview, []);
        await sandbox.stack.destroy();
        assert.deepEqual(await sandbox.inventory(), fixture.expected.afterDestroy);
      } finally {
        await sandbox.stop();
      }
    });
  });
}
