import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { gitLabScript } from "../../support/cli/ci-templates";
import { StoringDriver } from "../../support/models/objectstorage/storing-driver";
import { runProgram } from "../../support/packaging/installed-package";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";

/** Moves the clock of each Node.js process forward by two days. */
const twoDaysLater = `const offset = 2 * 86_400_000;
const { now } = Date;
globalThis.Date = class extends Date {
  constructor(...args) { super(...(args.length === 0 ? [now() + offset] : args)); }
  static now() { return now() + offset; }
};
`;

describe("a key that becomes due between a saved plan and its update, with a fake driver", function () {
  this.timeout(300_000);
  let driver: StoringDriver, stack: Stack;
  const program = () => `import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(driver.fake.endpoint)} });
const bucket = new cosi.Bucket("photos", { driver });
const web = new cosi.BucketAccess("web", { bucket, rotation: { everyDays: 1 } });
// The plan of a rotation does not know this output, and must already have it as a secret.
export const key = web.secretAccessKey;
`;

  before(async () => {
    driver = await new StoringDriver().start();
    stack = await Stack.create({ source: program() }, quickProgram);
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
  });

  it("fails the template's update with the cause last, and a new plan rotates it", async () => {
    await stack.up();
    const keys = driver.liveKeys();
    stack.write(`${program()}new cosi.Bucket("logs", { driver }, { dependsOn: [web] });\n`);
    const { env, pulumi, folder } = stack.environment;
    const clock = path.join(folder, "clock.cjs");
    fs.writeFileSync(clock, twoDaysLater);
    const variables = { ...env, ...stack.variables };
    const later = { NODE_OPTIONS: `${variables["NODE_OPTIONS"] ?? ""} --require ${clock}` };
    const savePlan = (more = {}) => stack.succeed(["preview", "--save-plan", "plan.json"], more);
    const STACK = (await stack.succeed(["stack", "--show-name"])).trim();
    const PATH = [path.dirname(pulumi), env["PATH"]].join(path.delimiter);
    const apply = () =>
      runProgram("sh", ["-ec", gitLabScript("apply")], {
        cwd: stack.folder,
        env: { ...variables, ...later, PATH, STACK, TMPDIR: folder },
      });

    assert.doesNotMatch(await savePlan(), /became due/);
    const failed = await apply();
    assert.notEqual(failed.code, 0, failed.text);
    const [log = "", last = ""] = failed.stdout.split("\nThe update failed:\n");
    assert.match(log, /The rotation of access web became due at .* save a new plan\./);
    assert.match(
      last,
      /^.*BucketAccess \(web\):\n.*violates plan[^]*a key has become due.*Run a new pipeline.*\n$/,
    );
    assert.deepEqual(driver.liveKeys(), keys);

    await savePlan(later);
    const applied = await apply();
    assert.equal(applied.code, 0, applied.text);
    assert.equal(driver.liveKeys().length, 1);
    assert.notDeepEqual(driver.liveKeys(), keys);
  });
});
