import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import type { Review } from "../../../../cli/review/review";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { graph } from "../../../cli/graph/terminal";
import { reviewOf } from "../../../support/cli/review";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { Cluster } from "../../../support/kubernetes/cluster";
import { quickProgram } from "../../../support/programs/program";
import { assertCode } from "../../../support/errors";
import { languageVariables } from "../../../support/programs/languages/project";
import { linkPlugin } from "../../../support/linked-plugin";
import { Stack } from "../../../support/stack";
import { inventoryReport } from "../../../support/stores/inventory";
import { inventory } from "../../../support/stores/probes";
import { violationsIn, writePolicyPack } from "../policy-pack/policy-pack";

const bundledDriver = path.join(__dirname, "../../../../dist/drivers/s3/main.js");

/** Adds a line to the file `starts` each time it is started. */
const command = ["sh", "-c", 'echo >> starts; exec "$0" "$1"', process.execPath, bundledDriver];

/** The stack's cluster has a controller. The cluster `east` is in direct mode. */
const typescript = (kubeconfig: string) => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { command: ${JSON.stringify(command)} });
const app = { namespace: "shop", driver, deletionPolicy: "Delete" };
new cosi.AppBucket("photos", app);
new cosi.AppBucket("outward", { ...app, bucketName: "outward" });
new cosi.AppBucket("before", { ...app, bucketName: "renamed" });
new cosi.Bucket("inward", { driver, name: "inward", deletionPolicy: "Delete" });
new cosi.AppBucket("controlled", { namespace: "shop", bucketClassName: "gold", bucketAccessClassName: "keys" });

const kubeconfig = ${JSON.stringify(kubeconfig)};
cosi.objectstorage.install({ kubeconfig, resourceName: "east" });
const bucketClass = new cosi.objectstorage.BucketClass("gold", { kubeconfig, driver, deletionPolicy: "Delete" });
const bucketAccessClass = new cosi.objectstorage.BucketAccessClass("keys", { kubeconfig, driver, authenticationType: "Key" });
const bucketClaim = new cosi.objectstorage.BucketClaim("far", { kubeconfig, namespace: "shop", bucketClass, protocols: ["S3"] });
new cosi.objectstorage.BucketAccess("far-rw", {
  kubeconfig, namespace: "shop", bucketClaim, bucketAccessClass, credentialsSecretName: "far",
});
`;

const resource = (type: string, properties: object, options = {}) => ({
  type: `cosi:${type}`,
  properties,
  options,
});
const driver = "${store.reference}";
const app = (more = {}, options = {}) =>
  resource("AppBucket", { namespace: "shop", driver, deletionPolicy: "Delete", ...more }, options);
const core = (name: string) => resource("Bucket", { driver, name, deletionPolicy: "Delete" });
const claim = { namespace: "shop", bucketClass: "${gold}", protocols: ["S3"] };

/** The same program in YAML. */
const continued = (kubeconfig: string) => ({
  store: resource("Driver", { command }),
  photos: app(),
  outward: app({ bucketName: "outward" }),
  before: app({ bucketName: "renamed" }),
  inward: core("inward"),
  controlled: resource("AppBucket", {
    namespace: "shop",
    bucketClassName: "gold",
    bucketAccessClassName: "keys",
  }),
  east: resource("objectstorage:Installation", { kubeconfig }),
  gold: resource("objectstorage:BucketClass", { installation: "${east}", driver, deletionPolicy: "Delete" }),
  keys: resource("objectstorage:BucketAccessClass", {
    installation: "${east}",
    driver,
    authenticationType: "Key",
  }),
  far: resource("objectstorage:BucketClaim", claim),
  "far-rw": resource("objectstorage:BucketAccess", {
    namespace: "shop",
    bucketClaim: "${far}",
    bucketAccessClass: "${keys}",
    credentialsSecretName: "far",
  }),
});

const pack = `import { cosiPolicyPack } from "pulumi-cosi/policy";
cosiPolicyPack("storage", { config: { "cosi-no-delete-in-production": { productionStacks: ["*"] } } });
`;

describe("a TypeScript stack of components that continues in YAML", function () {
  this.timeout(600_000);
  let env: ControllerEnvironment;
  let east: Cluster;
  let stack: Stack;
  let secrets: unknown;
  let empty: unknown;

  const storeContents = () => inventory(administratorOf(env.store));
  const readSecrets = () =>
    Promise.all(
      [
        env.cluster.get(secretKind, "photos", "shop"),
        env.cluster.get(secretKind, "controlled", "shop"),
        east.get(secretKind, "far", "shop"),
      ].map(async (secret) => decoded(secretFormat, await secret)),
    );

  function write(changes: object = {}): void {
    const resources = { ...continued(east.plane.kubeconfig), ...changes };
    const plugins = { providers: [{ name: "cosi", path: "plugins" }] };
    const outputs = { key: "${controlled.secretAccessKey}" };
    const project = { name: "program", runtime: "yaml", plugins, resources, outputs };
    fs.writeFileSync(path.join(stack.folder, "Pulumi.yaml"), JSON.stringify(project));
  }

  /** Runs an update or a destroy, and asserts that the core resources and the components share one driver process. */
  async function withOneDriver(run: () => Promise<string>): Promise<void> {
    const starts = path.join(stack.folder, "starts");
    fs.rmSync(starts);
    await run();
    assert.equal(fs.readFileSync(starts, "utf8"), "\n");
  }

  /** Moves buckets between the two kinds, renames one without an alias and one with it, and sets options. */
  const moved = (photos: object = {}) => ({
    inward: app({ bucketName: "inward" }),
    outward: core("outward"),
    before: undefined,
    after: app({ bucketName: "renamed" }, { dependsOn: ["${far}"] }),
    photos: undefined,
    pictures: app(
      { secretLabels: { team: "a" } },
      {
        aliases: ["urn:pulumi:test::program::cosi:index:AppBucket::photos"],
        ignoreChanges: ["secretLabels"],
        ...photos,
      },
    ),
    own: { type: "pulumi:providers:kubernetes", properties: { kubeconfig: east.plane.kubeconfig } },
    far: resource("objectstorage:BucketClaim", claim, { providers: ["${own}"] }),
  });

  before(async () => {
    [env, east] = await Promise.all([
      startControllerEnvironment(),
      Cluster.start({ controllerManager: false }),
    ]);
    await Promise.all([env.cluster.createNamespace("shop"), east.createNamespace("shop")]);
    const host = await languageVariables("yaml");
    const variables = { ...env.cluster.variables, ...driverEnvironment(env.store), ...quickProgram, ...host };
    stack = await Stack.create({ source: typescript(east.plane.kubeconfig) }, variables);
    empty = await storeContents();
    await stack.up();
    secrets = await readSecrets();
    linkPlugin(stack);
  });
  after(async () => {
    await Promise.all([stack.remove(), env.stop(), east.stop()]);
  });

  it("replaces nothing and keeps its keys, in both modes and on two clusters", async () => {
    const before = await storeContents();
    write();
    const steps = await stack.plannedSteps();
    assert.deepEqual(
      steps
        .filter(({ urn }) => !urn.includes("pulumi:p"))
        .map(({ op, urn }) => `${op} ${urn.split("::").at(-1) ?? ""}`)
        .sort(),
      ["create east", "update inward", "update store"],
    );
    await withOneDriver(() => stack.up());
    assert.deepEqual(await readSecrets(), secrets);
    assert.deepEqual(await storeContents(), before);
  });

  it("has no changes after a refresh", async () => {
    await stack.succeed(["up", "--refresh", "--yes", "--skip-preview", "--expect-no-changes"]);
  });

  it("is understood by graph and inventory", async () => {
    const { text } = await stack.state();
    const { out } = await graph(["-"], text);
    assert.match(out, /"Driver store/);
    assert.match(out, /"bucket outward<br\/>.*DELETES the bucket/);
    assert.match(out, /(n\d+)\["BucketClaim far<[^]*\|class of\| \1\n/);
    const { buckets } = await inventoryReport(driverEnvironment(env.store), JSON.parse(text) as object);
    assert.deepEqual(
      buckets.map(({ status }) => status),
      Array.from({ length: 6 }, () => "managed"),
    );
  });

  it("keeps the buckets that move or are renamed under the policy Delete", async () => {
    const { buckets } = await storeContents();
    write(moved({ protect: true }));
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    assert.deepEqual(findings.map(({ category, resource: name }) => `${category} ${name}`).sort(), [
      "credential-minted BucketAccess after",
      "credential-minted BucketAccess inward",
      "credential-revoked BucketAccess before",
      "credential-revoked BucketAccess outward",
    ]);
    await withOneDriver(() => stack.up());
    assert.deepEqual((await storeContents()).buckets, buckets);
    assert.deepEqual(await readSecrets(), secrets);
  });

  it("applies protect, dependsOn, providers and ignoreChanges", async () => {
    const { resources } = await stack.state();
    const field = (suffix: string, name: string): unknown =>
      Reflect.get(resources.find(({ urn }) => urn.endsWith(suffix)) ?? assert.fail(suffix), name);
    assert.equal(field("dynamic/cosi:Bucket::pictures", "protect"), true);
    assert.match(String(field("AppBucket::after", "dependencies")), /cosi:Bucket::far/);
    assert.match(String(field("v1alpha1:BucketClaim::far", "provider")), /kubernetes::own(-upsert)?::/);
    assert.equal((await env.cluster.get(secretKind, "photos", "shop")).metadata.labels?.["team"], undefined);
  });

  it("is checked by the policy pack", async () => {
    const folder = writePolicyPack(path.join(stack.environment.folder, "pack"), pack);
    const result = await stack.run(["preview", "--policy-pack", folder]);
    assert.match(
      violationsIn(result).join("\n"),
      /cosi-no-delete-in-production .*(pictures|inward|after)/,
      result.text,
    );
  });

  it("reports an error inside an output with its code and without a stack trace, and deletes nothing", async () => {
    const before = await storeContents();
    write({ ...moved(), after: app({ bucketName: "renamed", namespace: "${controlled.endpoint}" }) });
    const text = await stack.fail(["up", "--yes", "--skip-preview", "--continue-on-error"]);
    assertCode(text, "InvalidArgument", "AppBucket after: namespace");
    assert.doesNotMatch(text, /error serializing|\.js:\d+/);
    assert.deepEqual(await storeContents(), before);
  });

  it("leaves nothing after destroy", async () => {
    await stack.succeed(["state", "unprotect", "--all", "--yes"]);
    await withOneDriver(() => stack.destroy());
    assert.deepEqual(await storeContents(), empty);
    assert.deepEqual(await east.objects("shop"), []);
    const left = fs
      .readdirSync(path.join(stack.environment.folder, "tmp"))
      .filter((name) => name.includes("cosi-"));
    assert.deepEqual(left, []);
  });
});
