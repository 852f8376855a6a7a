import assert from "node:assert/strict";
import type { Review } from "../../../../cli/review/review";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { reviewOf } from "../../../support/cli/review";
import { assertCode } from "../../../support/errors";
import { Cluster } from "../../../support/kubernetes/cluster";
import { leaveData, runPrintedCommand } from "../../../support/leave-data";
import { quickProgram } from "../../../support/programs/program";
import { bucket } from "../../../support/recovery/advice/servers";
import { Stack } from "../../../support/stack";

/** The last resource fails on request, after the Secret is written. */
const source = `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
const { args, wrapped, aliased, fails } = JSON.parse(process.env["CASE"] ?? "{}");
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const parent = wrapped ? new pulumi.ComponentResource("test:index:App", "app") : undefined;
const aliases = aliased ? [{ parent: pulumi.rootStackResource }] : [];
const shop = new cosi.AppBucket("shop", { namespace: "shop", driver, ...args }, { parent, aliases });
if (fails) new cosi.Bucket("broken", { driver, name: shop.secretName.apply(() => "NO_BUCKET") });
`;

// deletion/other-data.test.ts has the other kinds, with the simulated engine.
describe("an AppBucket that gets other data under Retain, with the Pulumi CLI [DATA-016]", function () {
  this.timeout(900_000);
  const stops: (() => Promise<void>)[] = [];
  const plans = { PULUMI_EXPERIMENTAL: "true" };
  let cluster: Cluster, stack: Stack, original: string;

  const secret = async () => decoded(secretFormat, await cluster.get(secretKind, "shop", "shop"));
  const hasData = async () => bucket.hasData(await secret());
  const variablesOf = (program: object) => ({ ...plans, CASE: JSON.stringify(program) });

  /** Reviews a saved plan and applies it, as up.yml does. */
  async function deploy(program: object, outcome: "succeed" | "fail" = "succeed") {
    const flags = ["--json", "--show-replacement-steps", "--show-sames", "--save-plan", "plan.json"];
    const preview = await stack.succeed(["preview", ...flags], variablesOf(program));
    const { findings, counts } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    const output = await stack[outcome](
      ["up", "--yes", "--skip-preview", "--plan", "plan.json"],
      variablesOf(program),
    );
    return {
      output,
      counts,
      disrupted: findings.filter(({ category }) => category === "workload-disrupted"),
    };
  }

  before(async () => {
    const server = await bucket.start();
    stops.unshift(() => server.stop());
    cluster = await Cluster.start({ controllerManager: false });
    stops.unshift(() => cluster.stop());
    await cluster.createNamespace("shop");
    stack = await Stack.create({ source }, { ...server.variables, ...cluster.variables, ...quickProgram });
    stops.unshift(() => stack.remove());
    await stack.up();
    await bucket.write(await secret());
    original = (await secret())["BUCKET_NAME"] ?? "";
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  it("reports an alias that is added after the failed move to a parent", async () => {
    await leaveData(stack, original, "shop");
    await stack.fail(["up", "--yes", "--skip-preview"], variablesOf({ wrapped: true, fails: true }));
    await stack.succeed(["config", "rm", "cosi:leaveData"]);
    const { output, disrupted } = await deploy({ wrapped: true, aliased: true }, "fail");
    assert.equal(await hasData(), false);
    assert.deepEqual(
      disrupted.map(({ what }) => what),
      [
        `the alias of AppBucket shop has no effect, so its workloads get an empty bucket instead of ${original}`,
      ],
    );
    assertCode(output, "DataLeftBehind", "Pulumi ignores it", `existingBucketId: "${original}"`);
    await runPrintedCommand(stack, output);
    await deploy({ wrapped: true, aliased: true });
    await stack.succeed(["config", "rm", "cosi:leaveData"]);
  });

  it("changes nothing while that alias stays, or when it is removed", async () => {
    for (const aliased of [true, false]) {
      const { output, counts } = await deploy({ wrapped: true, aliased });
      assert.deepEqual(counts, {});
      assert.doesNotMatch(output, /warning/);
    }
  });

  it("passes the repair, and stops a new bucketName until the move is configured", async () => {
    const repair = await deploy({ wrapped: true, aliased: true, args: { existingBucketId: original } });
    assert.deepEqual([repair.disrupted, await hasData()], [[], true]);
    const replacing = { wrapped: true, args: { bucketName: "replacement" } };
    await runPrintedCommand(stack, await stack.fail(["preview"], variablesOf(replacing)));
    const { disrupted } = await deploy(replacing);
    assert.deepEqual([disrupted.map(({ object }) => object), await hasData()], [[original], false]);
  });
});
