import assert from "node:assert/strict";
import { cliExecutor } from "../../support/sequences/executors/cli";
import type { Invocation, StackExecutor } from "../../support/sequences/executors/executor";
import { StrictDriver } from "../../support/strict-driver";

const preload = require.resolve("../../support/sequences/executors/step-log.cjs");

describe("the step of each call from the Pulumi CLI", function () {
  this.timeout(600_000);
  let driver: StrictDriver, stack: StackExecutor;
  const inputs = { tier: "1", trigger: "1" };

  /** Runs a command after changing some inputs. @returns The answers of `Steps`, sorted. */
  async function run(changes: Partial<typeof inputs>, options: Partial<Invocation> = {}): Promise<string[]> {
    const { tier, trigger } = Object.assign(inputs, changes);
    const bucket = { $resource: "photos" };
    const { status, output } = await stack.run({
      command: "up",
      skipPreview: true,
      variables: { NODE_OPTIONS: `--require ${JSON.stringify(preload)}` },
      program: [
        { type: "Driver", name: "driver", args: { endpoint: driver.fake.endpoint } },
        {
          type: "Bucket",
          name: "photos",
          args: {
            driver: { $resource: "driver" },
            name: "photos",
            parameters: { tier },
            deletionPolicy: "Delete",
            protectData: false,
          },
        },
        { type: "BucketAccess", name: "fixed", args: { bucket, name: "fixed" } },
        { type: "BucketAccess", name: "rotating", args: { bucket, rotation: { trigger } } },
      ],
      ...options,
    });
    assert.equal(status, "succeeded", output);
    return [...new Set(output.match(/(?<=step: ).+/g))].sort();
  }

  before(async () => {
    driver = await new StrictDriver().start();
    stack = await cliExecutor.createStack("steps");
    await run({});
  });

  after(async () => {
    await stack.remove();
    driver.fake.stop();
  });

  it("tells a rotation from a forced replacement", async () => {
    assert.deepEqual(await run({ trigger: "2" }, { replace: "::fixed" }), [
      "fixed deleteFirst forced",
      "photos program",
      "rotating program",
      "rotating superseded",
    ]);
  });

  it("recognizes the accesses that are deleted along with their bucket", async () => {
    assert.deepEqual(await run({ tier: "2" }), [
      "fixed deleteFirst",
      "fixed dependency",
      "photos deleteFirst",
      "photos program",
      "rotating deleteFirst",
      "rotating dependency",
    ]);
  });

  it("does not take the diff of a refresh for the program's", async () => {
    assert.deepEqual(await run({}, { command: "destroy", refresh: true }), [
      "fixed refresh",
      "fixed removed",
      "photos refresh",
      "photos removed",
      "rotating refresh",
      "rotating removed",
    ]);
  });
});
