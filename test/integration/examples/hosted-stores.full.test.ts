import assert from "node:assert/strict";
import type { Finding } from "../../../cli/review/finding";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { reviewOf } from "../../support/cli/review";
import { hostedStorePrograms } from "../../support/docs/hosted-stores";
import { edited } from "../../support/docs/moving-in";
import { assertCode } from "../../support/errors";
import { startFakePod } from "../../support/kubernetes/fake-pods";
import { programWithTsNode } from "../../support/programs/program";
import { useSimulatedStack } from "../../support/simulated-stack";
import { Stack } from "../../support/stack";
import { startKeyApi } from "../../support/stores/key-api";

describe("docs/hosted-stores.md, with the Pulumi CLI", function () {
  this.timeout(600_000);
  const servers = useSimulatedStack("minio");
  const namespace = "staging";
  let api: Awaited<ReturnType<typeof startKeyApi>>;
  let programs: ReturnType<typeof hostedStorePrograms>;
  let stack: Stack;

  beforeEach(async () => {
    const { server } = servers.store();
    api = await startKeyApi(server);
    programs = hostedStorePrograms(server);
    const variables = {
      ...programWithTsNode,
      ...servers.cluster().variables,
      ...api.variables,
      ...programs.variables,
    };
    stack = await Stack.create({ source: "" }, { ...variables, PULUMI_EXPERIMENTAL: "true" });
  });
  afterEach(async () => {
    await api.stop();
    await stack.remove();
  });

  const write = (program: string) => {
    stack.write(edited(program, '"shop"', `"${namespace}"`));
  };
  const keys = () => administratorOf(servers.store().server).users();
  const currentKey = async () => (await servers.secrets()).get(`${namespace}/photos`)?.["AWS_ACCESS_KEY_ID"];

  async function review(program: string, ...flags: string[]): Promise<string> {
    write(program);
    const preview = await stack.succeed([
      "preview",
      "--json",
      "--show-replacement-steps",
      "--show-sames",
      ...flags,
    ]);
    const { findings } = JSON.parse((await reviewOf(["--json", "-"], preview)).out) as {
      findings: Finding[];
    };
    return findings.map(({ category, what }) => `${category}: ${what}`).join("\n");
  }

  it("rotates by a saved plan, and deletes the old key only after its Pod has exited [DATA-015]", async () => {
    const withoutSetting = (program: string) => edited(program, ", waitForPods: true", "");
    write(withoutSetting(programs.first));
    await stack.up();
    const job = await startFakePod(servers.cluster(), namespace, "job");
    const old = await currentKey();
    assert.deepEqual(await keys(), [old]);

    const deletesFirst = "bucket.bucketId, { version: 2, deleteBeforeReplace: true }";
    assert.match(
      await review(edited(programs.first, "bucket.bucketId", deletesFirst)),
      /^workload-disrupted: the adopted key .* is deleted before its replacement exists/,
    );
    assert.match(
      await review(withoutSetting(programs.rotated)),
      /^credential-rotated: .* without waiting for Pods$/,
    );

    const rotated = edited(programs.rotated, "existingAccount:", "rotation: { waitSeconds: 1 }, $&");
    assert.match(
      await review(rotated, "--save-plan", "plan.json"),
      /^credential-rotated: .* once no Pod has it$/,
    );
    const output = await stack.fail(["up", "--yes", "--skip-preview", "--plan", "plan.json"]);
    assertCode(output, "OldKeyHeld", `Pod ${namespace}/job`, "rotation.waitSeconds");
    assert.doesNotMatch(output, /violates plan|not allowed by the plan/);
    assert.deepEqual((await keys()).sort(), [old, await currentKey()].sort());

    await job.exit();
    await review(rotated, "--save-plan", "plan.json");
    await stack.succeed(["up", "--yes", "--skip-preview", "--plan", "plan.json"]);
    assert.deepEqual(await keys(), [await currentKey()]);
    assert.notEqual(await currentKey(), old);

    const replaced = edited(rotated, "bucket.bucketId", "bucket.bucketId, { version: 2 }");
    const second = await currentKey();
    await review(replaced, "--save-plan", "plan.json");
    await stack.succeed(["up", "--yes", "--skip-preview", "--plan", "plan.json"]);
    assert.deepEqual(await keys(), [await currentKey()]);
    assert.notEqual(await currentKey(), second);
    assert.match(
      await review(edited(replaced, "version: 2", 'version: 2, note: "edited"')),
      /^credential-rotated: .* may change; .*$/,
    );
  });
});
