import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { Stack as LocalStack } from "../../../../tools/local/stack";
import { alwaysOkDriver } from "../../../support/cosi-v1alpha1";
import { quickProgram } from "../../../support/programs/program";
import type { FakeDriver } from "../../../support/fake-driver";
import { languageVariables } from "../../../support/programs/languages/project";
import { Stack } from "../../../support/stack";

const repository = path.join(__dirname, "..", "..", "..", "..");
const core = (endpoint: string) => `name: program
runtime: yaml
plugins:
  providers:
    - name: cosi
      path: node_modules/.bin
resources:
  store:
    type: cosi:Driver
    properties:
      endpoint: ${endpoint}
  photos:
    type: cosi:Bucket
    properties:
      driver: \${store.reference}
      deletionPolicy: Delete
    options:
      deleteBeforeReplace: true
  photos-rw:
    type: cosi:BucketAccess
    properties:
      bucket: \${photos.reference}
    options:
      deleteBeforeReplace: true
outputs:
  bucket: \${photos.bucketId}
  endpoint: \${photos-rw.endpoint}
  region: \${photos-rw.region}
  accessKeyId: \${photos-rw.accessKeyId}
  accessSecretKey: \${photos-rw.accessSecretKey}
`;

/** The same program before migration, with dynamic resources. */
const dynamic = `
import * as cosi from "pulumi-cosi";
const store = new cosi.Driver("store", { endpoint: process.env["DRIVER"] });
const photos = new cosi.Bucket("photos", { driver: store, deletionPolicy: "Delete" });
new cosi.BucketAccess("photos-rw", { bucket: photos });
`;

/** Puts the plugin into a stack's folder, where npm puts it. */
function installPlugin({ folder }: Pick<Stack, "folder">): void {
  const bin = path.join(folder, "node_modules", ".bin");
  fs.rmSync(path.join(folder, "node_modules"));
  fs.mkdirSync(bin, { recursive: true });
  const program = path.join(repository, "dist", "components", "plugin", "main.js");
  fs.symlinkSync(program, path.join(bin, "pulumi-resource-cosi"));
}

/** Puts the program and its plugin into a stack's folder. */
function writeCore(stack: Stack, { endpoint }: FakeDriver): void {
  installPlugin(stack);
  fs.writeFileSync(path.join(stack.folder, "Pulumi.yaml"), core(endpoint));
}

describe("a YAML program of core resources", function () {
  this.timeout(300_000);

  it("adopts a stack of dynamic resources with any name, without creating, revoking or deleting anything", async () => {
    const old = await alwaysOkDriver().start();
    const variables = { ...(await languageVariables("yaml")), ...quickProgram, DRIVER: old.endpoint };
    const moved = await Stack.create({ source: dynamic }, variables);
    try {
      await moved.succeed(["stack", "init", "some-other-name"]);
      await moved.up();
      const createdCount = old.paths().length;
      writeCore(moved, old);
      assert.doesNotMatch(await moved.succeed(["preview"]), /to (create|delete|replace)/);
      await moved.up();
      assert.deepEqual(old.paths().slice(createdCount), ["DriverGetInfo"]);
      const { resources } = await moved.state();
      assert.deepEqual(
        resources.filter(({ type }) => type.includes("dynamic")),
        [],
      );
      await moved.succeed(["preview", "--expect-no-changes"]);
      await moved.destroy();
    } finally {
      await moved.remove();
      old.stop();
    }
  });
});

describe("a program in YAML whose drivers have secret settings", function () {
  this.timeout(300_000);
  const hush = ["hush-hush-argument", "hush-hush-variable"];
  const variables: Record<string, string> = { ...quickProgram };
  let driver: FakeDriver;
  // Not scanned for leaks: a reference is secret as a whole, but most of its fields are public elsewhere.
  let stack: LocalStack;

  before(async () => {
    driver = await alwaysOkDriver().start();
    // The shell's value, which the Driver's environment overrides.
    Object.assign(variables, await languageVariables("yaml"), { STUB_BUCKET: "made-in-the-shell" });
    stack = await LocalStack.create({ source: "" }, variables);
    variables["STUB_REPORT"] = path.join(stack.environment.folder, "starts");
    installPlugin(stack);
    const stub = path.join(repository, "test", "support", "stub-driver.mjs");
    fs.writeFileSync(
      path.join(stack.folder, "Pulumi.yaml"),
      `name: program
runtime: yaml
plugins: { providers: [{ name: cosi, path: node_modules/.bin }] }
resources:
  started:
    type: cosi:Driver
    properties:
      command: [node, "${stub}", { "fn::secret": ${hush[0] ?? ""} }]
      environment: { STUB_BUCKET: made-with-the-environment, STUB_SECRET: ${hush[1] ?? ""} }
  photos: { type: cosi:Bucket, properties: { driver: "\${started.reference}", deletionPolicy: Delete } }
  photos-rw: { type: cosi:BucketAccess, properties: { bucket: "\${photos.reference}" } }
  found: { type: cosi:Driver, properties: { endpoint: { "fn::secret": "${driver.endpoint}" } } }
  films: { type: cosi:Bucket, properties: { driver: "\${found.reference}", deletionPolicy: Delete } }
  films-rw: { type: cosi:BucketAccess, properties: { bucket: "\${films.reference}" } }
outputs:
  bucket: "\${photos.bucketId}"
  driver: "\${started.reference}"
`,
    );
  });
  after(async () => {
    await stack.remove();
    driver.stop();
  });

  /** Runs a command that must not print secrets. */
  const run = async (...args: string[]): Promise<string> => {
    const printed = await stack.succeed(args);
    for (const secret of hush) assert.ok(!printed.includes(secret), secret);
    return printed;
  };

  /** The driver's startup settings: the bucket named in its environment, and its arguments. */
  const starts = (): unknown[] =>
    fs
      .readFileSync(variables["STUB_REPORT"] ?? "", "utf8")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as { environment: Record<string, string>; arguments: string[] })
      .map(({ environment, arguments: given }) => [environment["STUB_BUCKET"], ...given]);

  it("uses them in every call, including from dependents and other stacks, and shows only the rest in previews and state", async () => {
    const start = ["made-with-the-environment", hush[0]];
    assert.match(await run("preview"), /\+ 7 to create/);
    await run("up", "--yes", "--skip-preview");
    assert.match(await run("stack", "output", "bucket"), /^made-with-the-environment$/m);
    assert.deepEqual(starts(), [start]);
    const calls = ["DriverGetInfo", "DriverCreateBucket", "DriverGrantBucketAccess"];
    assert.deepEqual(driver.paths(), calls);
    await run("preview", "--expect-no-changes");
    await run("refresh", "--yes", "--skip-preview");
    await run("preview", "--expect-no-changes");
    const { resources, text } = await stack.state();
    for (const secret of hush) assert.ok(!text.includes(secret), secret);
    const photos = resources.find(({ urn }) => urn.endsWith("::photos")) ?? assert.fail("no bucket");
    const kept = photos.inputs?.["driver"] as Record<string, unknown>;
    assert.deepEqual([kept["driverName"], kept["contract"]], ["stub.example.com", "cosi.v1alpha1"]);
    const program = path.join(stack.folder, "Pulumi.yaml");
    const own = fs.readFileSync(program, "utf8");
    await stack.succeed(["stack", "init", "other"]);
    fs.writeFileSync(
      program,
      `name: program
runtime: yaml
plugins: { providers: [{ name: cosi, path: node_modules/.bin }] }
resources:
  first: { type: "pulumi:pulumi:StackReference", properties: { name: organization/program/test } }
  photos: { type: cosi:Bucket, properties: { driver: '\${first.outputs["driver"]}', deletionPolicy: Delete } }
`,
    );
    await run("up", "--yes", "--skip-preview");
    await run("destroy", "--yes", "--skip-preview");
    fs.writeFileSync(program, own);
    await stack.succeed(["stack", "select", "test"]);
    await run("destroy", "--yes", "--skip-preview");
    assert.deepEqual(starts(), [start, start, start, start]);
    assert.deepEqual(driver.paths().slice(-2), ["DriverRevokeBucketAccess", "DriverDeleteBucket"]);
  });
});
