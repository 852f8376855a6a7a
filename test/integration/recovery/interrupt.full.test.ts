import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { quickProgram } from "../../support/programs/program";
import { WatchedDriver } from "../../support/drivers/watched-driver";
import { Stack } from "../../support/stack";

const program = (endpoint: string): string => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", {
  endpoint: ${JSON.stringify(endpoint)}, callTimeoutSeconds: 6, retryBudgetSeconds: 3600,
});
for (const name of ["slow", "silent"]) {
  const bucket = new cosi.Bucket(name, { driver, name, deletionPolicy: "Delete" });
  new cosi.BucketAccess(name + "-rw", { bucket });
}
`;

describe("an update interrupted by Ctrl-C during two creates", function () {
  this.timeout(300_000);
  let driver: WatchedDriver;
  let stack: Stack;
  /** Output of the interrupted run. */
  let text: string;

  before(async () => {
    driver = await new WatchedDriver().start();
    driver.duringCall = async ({ bucket }) => {
      if (bucket === "silent") return new Promise<never>(() => undefined);
      await sleep(1_500);
      return undefined;
    };
    stack = await Stack.create({ source: program(driver.fake.endpoint) }, quickProgram);
    text = await interruptedUp();
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
  });

  it("exits after saving the slow bucket and timing out on the unresponsive one [CASE-U17]", async () => {
    assert.match(text, /The run was cancelled.*\n *DriverCreateBucket: DEADLINE_EXCEEDED.*\(1 attempt in /);
    const { resources } = await stack.state();
    const bucketIds = resources
      .filter(({ type }) => type === "pulumi-nodejs:dynamic/cosi:Bucket")
      .map(({ id, outputs, initErrors = [] }) => [id, outputs?.["bucketId"], initErrors.length]);
    assert.deepEqual(bucketIds.sort(), [
      ["silent", null, 1],
      ["slow", "slow", 0],
    ]);
    assert.deepEqual(
      driver.events.filter((event) => event.includes("grant")),
      [],
      "nothing new is begun",
    );
  });

  it("is completed by the next update, which repeats only the timed-out call, and is then fully destroyed [CASE-U17] [CASE-U16]", async () => {
    const [first] = driver.fake.bodies("DriverCreateBucket").filter((body) => body.includes(hexOf("silent")));
    driver.forget();
    driver.duringCall = () => Promise.resolve(undefined);
    await stack.up();
    assert.deepEqual(driver.fake.bodies("DriverCreateBucket"), [first]);
    driver.forget();
    await stack.destroy();
    const { DriverRevokeBucketAccess: revokes, DriverDeleteBucket: deletes } = driver.counts();
    assert.deepEqual([revokes, deletes], [2, 2]);
    assert.deepEqual((await stack.state()).resources, []);
  });

  /** Runs `up` and sends SIGINT to its process group, as Ctrl-C does in a terminal. */
  async function interruptedUp(): Promise<string> {
    const { environment, variables, folder } = stack;
    const cli = spawn(environment.pulumi, ["--non-interactive", "up", "--yes", "--skip-preview"], {
      cwd: folder,
      env: { ...environment.env, ...variables },
      // Start a new process group.
      detached: true,
    });
    let printed = "";
    for (const stream of [cli.stdout, cli.stderr]) {
      stream.on("data", (data: Buffer) => (printed += data.toString()));
    }
    const closed = once(cli, "close");
    while (!["slow", "silent"].every((name) => driver.events.includes(`received create ${name}`))) {
      assert.equal(cli.exitCode, null, printed);
      await sleep(50);
    }
    process.kill(-(cli.pid ?? 0), "SIGINT");
    const [code] = (await closed) as [number | null];
    assert.notEqual(code, 0, printed);
    return printed;
  }
});

function hexOf(text: string): string {
  return Buffer.from(text).toString("hex");
}
