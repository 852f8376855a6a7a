import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { alwaysOkDriver, secretKey } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import { quickProgram } from "../../../support/programs/program";
import { runPrintedCommand } from "../../../support/leave-data";
import { linkPlugin } from "../../../support/linked-plugin";
import { Stack } from "../../../support/stack";

/** Resources declared by type token, as in a language without an SDK. */
const head = `
import * as pulumi from "@pulumi/pulumi";
const deleteBeforeReplace = process.env["DELETE_FIRST"] === "yes";
class Cosi extends pulumi.CustomResource {
  declare readonly reference: pulumi.Output<unknown>;
  declare readonly bucketId: pulumi.Output<string>;
  declare readonly accessSecretKey: pulumi.Output<string>;
  constructor(kind: string, name: string, inputs: pulumi.Inputs, outputs: string[]) {
    const unset = Object.fromEntries(outputs.map((output) => [output, undefined]));
    super(\`cosi:index:\${kind}\`, name, { ...unset, ...inputs }, { deleteBeforeReplace });
  }
}
const endpoint = process.env["DRIVER"];
`;
const program = (bucket: string): string => `${head}
const store = new Cosi("Driver", "store", { endpoint }, ["reference"]);
const photos = new Cosi("Bucket", "photos", { driver: store.reference, ${bucket} }, ["reference", "bucketId"]);
const access = new Cosi("BucketAccess", "photos-rw", { bucket: photos.reference }, ["accessSecretKey"]);
export const bucket = photos.bucketId;
export const key = access.accessSecretKey;
`;

describe("the plugin for other languages, under Pulumi's own engine", function () {
  this.timeout(300_000);
  let driver: FakeDriver;
  let stack: Stack;
  let plugin: string;

  before(async () => {
    driver = await alwaysOkDriver().start();
    stack = await Stack.create({ source: "" }, { ...quickProgram, DRIVER: driver.endpoint });
    plugin = linkPlugin(stack);
    stack.registerSecret("the account's key", secretKey);
  });
  after(async () => {
    await stack.remove();
    driver.stop();
  });

  /** RPCs that a command sends. */
  const rpcs = async (args: string[], variables: Record<string, string> = {}): Promise<string[]> => {
    const earlier = driver.paths().length;
    await stack.succeed(args, variables);
    return driver.paths().slice(earlier);
  };
  const up = ["up", "--yes", "--skip-preview"];
  const unchanged = ["preview", "--diff", "--expect-no-changes"];

  it("has a schema that Pulumi accepts", async () => {
    const text = await stack.succeed(["package", "get-schema", plugin]);
    const file = path.join(stack.folder, "schema.json");
    fs.writeFileSync(file, text.slice(text.indexOf("{")));
    await stack.succeed(["schema", "check", file]);
  });

  it("sends no calls for a first preview or an unchanged program, and encrypts generated secrets in the state", async () => {
    stack.write(program('deletionPolicy: "Delete"'));
    assert.deepEqual(await rpcs(["preview"]), []);
    assert.deepEqual(await rpcs(up), ["DriverGetInfo", "DriverCreateBucket", "DriverGrantBucketAccess"]);
    assert.equal((await stack.outputs())["key"], secretKey);
    assert.ok(!(await stack.state()).text.includes(secretKey));
    assert.deepEqual(await rpcs(["refresh", "--yes", "--skip-preview"]), []);
    assert.deepEqual(await rpcs(unchanged), []);
  });

  it("revokes and grants on --replace with deleteBeforeReplace, and otherwise reports that nothing was replaced", async () => {
    const { resources } = await stack.state();
    const { urn } =
      resources.find(({ type }) => type === "cosi:index:BucketAccess") ?? assert.fail("no access");
    const replace = [...up, "--replace", urn];
    const first = await rpcs(replace, { DELETE_FIRST: "yes" });
    assert.deepEqual(first.slice(-2), ["DriverRevokeBucketAccess", "DriverGrantBucketAccess"]);
    const earlier = driver.paths().length;
    const printed = await stack.succeed(replace);
    assert.match(printed, /nothing was replaced: .*deleteBeforeReplace/);
    assert.ok(!driver.paths().slice(earlier).includes("DriverRevokeBucketAccess"));
  });

  it("previews no change to an access when its bucket is updated, and replaces it with the bucket", async () => {
    stack.write(program('deletionPolicy: "Retain"'));
    const planned = async (): Promise<unknown[]> =>
      (await stack.plannedSteps()).map(({ op, urn }) => `${op} ${urn.split("::").at(-1) ?? ""}`);
    assert.deepEqual(await planned(), ["update photos"]);
    stack.write(program('deletionPolicy: "Delete", parameters: { tier: "cold" }'));
    assertCode(await stack.fail(["preview"]), "DataProtected", "because of parameters,", "deletionPolicy");
    stack.write(program('deletionPolicy: "Retain"'));
    await stack.up();
    stack.write(program('deletionPolicy: "Retain", parameters: { tier: "cold" }'));
    await runPrintedCommand(stack, await stack.fail(["preview"]));
    const steps = await planned();
    assert.ok(steps.includes("replace photos") && steps.includes("replace photos-rw"), steps.join());
    await stack.destroy();
  });

  it("follows a saved plan with a secret input that the preview does not know", async () => {
    const late = `${head}
class Late extends pulumi.dynamic.Resource {
  declare readonly word: pulumi.Output<string>;
  constructor(name: string) {
    super({ create: async () => ({ id: "late", outs: { word: "w0rd" } }) }, name, { word: undefined });
  }
}
const { word } = new Late("late");
// As docs/ci.md says: Pulumi rejects the plan of any resource whose input becomes secret only in the update.
const parameter = pulumi.secret(word);
const store = new Cosi("Driver", "store", { endpoint }, ["reference"]);
new Cosi("Bucket", "photos", { driver: store.reference, parameters: { parameter } }, ["reference"]);
`;
    stack.write(late);
    const plan = path.join(stack.folder, "plan.json");
    await stack.succeed(["preview", "--save-plan", plan]);
    await stack.succeed([...up, "--plan", plan]);
  });
});
