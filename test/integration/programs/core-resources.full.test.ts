import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { answers } from "../../support/cosi-v1alpha1";
import { diagnostics } from "../../support/programs/output";
import { quickProgram } from "../../support/programs/program";
import { assertCode } from "../../support/errors";
import { Stack } from "../../support/stack";
import { StrictDriver } from "../../support/strict-driver";

const denied = { code: status.PERMISSION_DENIED, message: "not yours" };

describe("bare buckets and accesses, with a driver that has strict naming rules", function () {
  this.timeout(300_000);
  let driver: StrictDriver;
  let stack: Stack;

  /** A program with one driver, followed by `rest`. */
  const program = (rest: string): string => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(driver.fake.endpoint)} });
${rest}
`;
  const deletable = `deletionPolicy: "Delete", protectData: false`;

  beforeEach(async () => {
    driver = await new StrictDriver().start();
    stack = await Stack.create({ source: program("") }, quickProgram);
  });
  afterEach(async () => {
    await stack.remove();
    driver.fake.stop();
  });

  it("grants only after a successful create, using the returned id [GRPC-013]", async () => {
    const events: string[] = [];
    driver.beforeResponse = async (rpc) => {
      events.push(`received ${rpc}`);
      if (rpc === "create") await sleep(2_000);
      events.push(`answers ${rpc}`);
    };
    driver.answer("create", answers.created("id of the answer"), denied);
    const pair = (name: string) => `
      const ${name} = new cosi.Bucket("${name}", { driver });
      export const ${name}Account = new cosi.BucketAccess("${name}-rw", { bucket: ${name} }).accountId;`;
    stack.write(program(pair("a")));
    await stack.up();
    assert.deepEqual(events, ["received create", "answers create", "received grant", "answers grant"]);
    const [body = ""] = driver.fake.bodies("DriverGrantBucketAccess");
    assert.ok(body.startsWith(`0a10${Buffer.from("id of the answer").toString("hex")}`));

    stack.write(program(pair("a") + pair("b")));
    assertCode(
      await stack.fail(["up", "--yes", "--skip-preview"]),
      "DriverCallFailed",
      /not yours.*\n *\w+: PERMISSION_DENIED/,
    );
    assert.deepEqual(driver.rpcs(), ["Create", "Grant", "Create"]);
  });

  it("leaves one bucket after a replacement, for computed and fixed names and with --replace [GRPC-016]", async () => {
    const both = (tier: string) =>
      program(`
        const parameters = { tier: "${tier}" };
        new cosi.Bucket("computed", { driver, parameters, ${deletable} });
        const fixed = new cosi.Bucket("fixed", { driver, name: "fixed", parameters, ${deletable} });
        new cosi.BucketAccess("rw", { bucket: fixed, name: "fixed-rw" });`);
    stack.write(both("1"));
    await stack.up();
    stack.write(both("2"));
    const steps = await stack.plannedSteps();
    const reasons = steps
      .filter(({ op }) => op === "replace")
      .map(({ urn, replaceReasons }) => [urn, replaceReasons]);
    assert.ok(
      reasons.some(([urn, keys]) => String(urn).endsWith("::fixed") && String(keys) === "parameters"),
    );
    assert.ok(
      reasons.some(
        ([urn, keys]) => String(urn).endsWith("::computed") && String(keys).includes("parameters"),
      ),
    );
    assert.equal(driver.rpcs().length, 3, "the preview has sent nothing");
    await stack.up();
    assert.equal(driver.buckets.size, 2);
    assert.match(driver.buckets.get("fixed") ?? "", /"2"/);

    const urns = (await stack.state()).resources.filter(({ type }) => type.endsWith(":Bucket"));
    const before = [...driver.buckets.keys()].sort();
    await stack.succeed(["up", "--yes", "--skip-preview", ...urns.flatMap(({ urn }) => ["--replace", urn])]);
    assert.deepEqual([...driver.buckets.keys()].sort(), before);
    assert.deepEqual([...driver.accounts.keys()], ["fixed-rw"]);
    const counts = Map.groupBy(driver.rpcs(), (rpc) => rpc);
    assert.deepEqual(
      ["Create", "Delete", "Grant", "Revoke"].map((rpc) => counts.get(rpc)?.length),
      [6, 2, 2, 1],
    );
  });

  it("applies the same data protection to replacements caused by options and by inputs [GRPC-016]", async () => {
    const all = ({ trigger = "1", retained = "1", rest = `deletionPolicy: "Delete"` }) =>
      program(`
        new cosi.Bucket("triggered", { driver, ${rest} }, { replacementTrigger: "${trigger}" });
        new cosi.Bucket("kept", { driver, name: "kept" }, { replacementTrigger: "${retained}" });`);
    const assertRefused = async (pattern: RegExp): Promise<void> => {
      assert.match(await stack.fail(["up", "--yes", "--skip-preview"]), pattern);
      assert.equal(driver.rpcs().includes("Delete"), false);
    };
    const refusal = (name: string) =>
      new RegExp(
        `\\[DataProtected\\].* bucket ${name}-\\w+ .*because of replacementTrigger.*` +
          "deletionPolicy Delete.*protectData to false.*pulumi up",
      );
    stack.write(all({}));
    await stack.up();
    stack.write(all({ trigger: "2" }));
    await assertRefused(refusal("triggered"));
    stack.write(all({ retained: "2" }));
    await assertRefused(/\[BucketNameInUse\].* bucket kept .*replacementTrigger/);
    stack.write(all({ rest: deletable }));
    await stack.up();
    stack.write(all({ trigger: "2", rest: deletable }));
    await stack.up();
    assert.equal(driver.rpcs().filter((rpc) => rpc === "Delete").length, 1);
  });

  it("deletes nothing for a rename without an alias [GRPC-016]", async () => {
    const named = (logicalName: string) => `
      const bucket = new cosi.Bucket("${logicalName}", { driver, name: "fixed", ${deletable} });
      new cosi.BucketAccess("${logicalName}-rw", { bucket, name: "fixed-rw" });`;
    stack.write(program(named("old")));
    await stack.up();
    stack.write(program(named("new")));
    const renamed = await stack.up();
    assert.match(diagnostics(renamed), /warning: bucket fixed: another resource now uses it/);
    assert.match(diagnostics(renamed), /warning: access fixed-rw: another resource now uses it/);
    assert.deepEqual(driver.rpcs(), ["Create", "Grant", "Create", "Grant"]);

    await stack.destroy();
    assert.deepEqual(driver.rpcs().slice(4), ["Revoke", "Delete"]);
    assert.equal(driver.buckets.size + driver.accounts.size, 0);
  });
});
