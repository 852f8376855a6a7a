import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { secretKind } from "../../../../provider/kubernetes/object";
import schema from "../../../../provider/plugin/schema.json";
import { storeCredentials, withEndpoint } from "../../../../tools/local/example-store";
import { startStore } from "../../../../tools/local/store";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { alwaysOkDriver } from "../../../support/cosi-v1alpha1";
import { Page, readFile } from "../../../support/docs/page";
import { Cluster } from "../../../support/kubernetes/cluster";
import { quickProgram } from "../../../support/programs/program";
import type { FakeDriver } from "../../../support/fake-driver";
import { describeExample } from "../../../support/programs/languages/example-suite";
import { addSdk, languageVariables, runIn, type Language } from "../../../support/programs/languages/project";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

/** Skips unless the machine has a language's host, its packages and the generator. @returns the language's variables. */
async function variablesOrSkip(context: Mocha.Context, language: Language) {
  await skipIfUnavailable(context, "sdk-generator", provideTool("sdk-generator"));
  return skipIfUnavailable(context, language, languageVariables(language));
}

/** The examples use only the root package. Python loads the others on first use. */
const everyClass = Object.keys(schema.resources).map((token) =>
  token.replace(":index:", ":").replaceAll(":", "."),
);

function describePythonSdk(stack: () => Stack): void {
  it("has an SDK that is valid in every module", async () => {
    await assert.doesNotReject(
      runIn(stack(), "python", ["-c", `import pulumi_cosi as cosi; ${everyClass.join("; ")}`]),
    );
  });

  it("has an SDK that builds without a deprecation warning of setuptools", async () => {
    // pip hides the warnings of a build that succeeds.
    const build =
      "import os, sys; os.chdir('sdks/cosi'); sys.stderr = sys.stdout; from setuptools import build_meta; build_meta.build_wheel('dist')";
    const printed = await runIn(stack(), "python", ["-c", build]);

    assert.match(printed, /adding 'pulumi_cosi\/__init__\.py'/);
    assert.doesNotMatch(printed, /DeprecationWarning/);
  });
}

function describeGoSdk(stack: () => Stack): void {
  it("has an SDK that is valid in every module", async () => {
    // The pattern `/...` would also load the modules of other platforms, which the set-up does not download.
    const packages = new Set(
      everyClass.map((name) => ["example.com/pulumi-cosi/sdk/go", ...name.split(".").slice(0, -1)].join("/")),
    );

    await assert.doesNotReject(runIn(stack(), "go", ["build", ...packages]));
  });
}

for (const [language, describeSdk] of [
  ["python", describePythonSdk],
  ["go", describeGoSdk],
] as const) {
  describe("with a generated SDK:", () => {
    before(async function () {
      await variablesOrSkip(this, language);
    });

    describeExample(language, describeSdk);
  });
}

describe("the Python program of the manual", function () {
  this.timeout(300_000);
  const deploymentKind = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    plural: "deployments",
  };

  it("gives the Deployment a Secret with a working key, and its checksum", async function () {
    const variables = await variablesOrSkip(this, "python");
    const [store, cluster] = await Promise.all([startStore(), Cluster.start({ controllerManager: false })]);
    const stack = await Stack.create(
      { example: "other-languages/python" },
      { ...storeCredentials(store), ...cluster.variables, ...variables },
    );
    try {
      const [program = ""] = new Page("docs/other-languages.md").blocks("python");
      // The cluster has no nodes, so the Deployment never becomes ready.
      const metadata = 'metadata={"name": "web", "annotations": {"pulumi.com/skipAwait": "true"}, ';
      fs.writeFileSync(
        path.join(stack.folder, "__main__.py"),
        withEndpoint(program, store).replace("metadata={", metadata),
      );
      await addSdk(stack, "python");
      await stack.up();

      const { template } = (await cluster.get(deploymentKind, "web", "default"))["spec"] as {
        template: { metadata: { annotations: object }; spec: { containers: { envFrom: unknown }[] } };
      };
      assert.deepEqual(Object.keys(template.metadata.annotations), ["checksum.pulumi-cosi/photos"]);
      assert.deepEqual(template.spec.containers[0]?.envFrom, [{ secretRef: { name: "photos" } }]);
      const data = (await cluster.get(secretKind, "photos", "default"))["data"] as Record<string, string>;
      const variable = (name: string) => Buffer.from(data[name] ?? "", "base64").toString();
      const key = {
        accessKeyId: variable("AWS_ACCESS_KEY_ID"),
        secretAccessKey: variable("AWS_SECRET_ACCESS_KEY"),
      };
      await new StoreAdmin({ ...store, ...key }).put(variable("BUCKET_NAME"), "cat", "meow");
      assert.equal(await new StoreAdmin(store).get(variable("BUCKET_NAME"), "cat"), "meow");
    } finally {
      await Promise.all([store.stop(), cluster.stop(), stack.remove()]);
    }
  });
});

const typescript = `
import * as cosi from "pulumi-cosi";
const { BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
const namespace = "default";
const driver = new cosi.Driver("store", {});
const gold = new BucketClass("gold", { driver, deletionPolicy: "Delete" });
const keys = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
const photos = new BucketClaim("photos", { namespace, bucketClass: gold, protocols: ["S3"] });
new BucketAccess("photos-rw", { namespace, bucketClaim: photos, bucketAccessClass: keys, credentialsSecretName: "photos" });
new cosi.AppBucket("films", { namespace, driver, deletionPolicy: "Delete" });
`;

const python = `
import pulumi_cosi as cosi
from pulumi_cosi.objectstorage import BucketAccess, BucketAccessClass, BucketClaim, BucketClass
namespace = "default"
driver = cosi.Driver("store").reference
gold = BucketClass("gold", driver=driver, deletion_policy="Delete")
keys = BucketAccessClass("keys", driver=driver, authentication_type="Key")
photos = BucketClaim("photos", namespace=namespace, bucket_class=gold, protocols=["S3"])
BucketAccess("photos-rw", namespace=namespace, bucket_claim=photos, bucket_access_class=keys, credentials_secret_name="photos")
cosi.AppBucket("films", namespace=namespace, driver=driver, deletion_policy="Delete")
`;

describe("a TypeScript stack with a claim and an AppBucket", function () {
  this.timeout(300_000);
  const cleanups: (() => unknown)[] = [];
  let cluster: Cluster;
  let driver: FakeDriver;
  let stack: Stack;

  before(async function () {
    const host = await variablesOrSkip(this, "python");
    cluster = await Cluster.start({ controllerManager: false });
    cleanups.unshift(() => cluster.stop());
    driver = await alwaysOkDriver().start();
    cleanups.unshift(() => {
      driver.stop();
    });
    const variables = { ...cluster.variables, ...quickProgram, ...host };
    stack = await Stack.create({ source: typescript }, { ...variables, COSI_ENDPOINT: driver.endpoint });
    cleanups.unshift(() => stack.remove());
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  it("continues in Python with no replacement and the same keys", async () => {
    const secrets = async () =>
      (await cluster.client.list(secretKind, { namespace: "default" })).map(({ metadata, data }) => [
        metadata.uid,
        data,
      ]);
    await stack.up();
    const [before, calls] = [await secrets(), driver.paths().length];
    assert.equal(before.length, 2);

    const project = readFile("examples/other-languages/python/Pulumi.yaml").replace(
      "name: shop",
      "name: program",
    );
    fs.writeFileSync(path.join(stack.folder, "Pulumi.yaml"), project);
    fs.writeFileSync(path.join(stack.folder, "__main__.py"), python);
    await addSdk(stack, "python");
    const changes = (await stack.plannedSteps()).filter(({ urn }) => !urn.includes("::pulumi:providers:"));
    // The Driver gets its `reference` output.
    assert.deepEqual(
      changes.map(({ op, urn }) => `${op} ${urn.split("::").at(-1) ?? ""}`),
      ["update store"],
    );
    await stack.up();
    assert.deepEqual(await secrets(), before);
    assert.deepEqual(driver.paths().slice(calls), ["DriverGetInfo"]);
    await stack.succeed(["preview", "--expect-no-changes"]);
  });

  it("rejects a rename with an alias that works in Python, and destroys everything", async () => {
    const rename = (options: string) => {
      fs.writeFileSync(
        path.join(stack.folder, "__main__.py"),
        `import pulumi\n${python}`.replace(
          'BucketClaim("photos",',
          `BucketClaim("pictures", name="photos", ${options}`,
        ),
      );
    };
    rename("");
    const [, option] = /\(in Python, (aliases=.*?\])\)/.exec(await stack.fail(["up", "--yes"])) ?? [];
    assert.equal(option, 'aliases=[pulumi.Alias(name="photos")]');
    rename(`opts=pulumi.ResourceOptions(${option}),`);
    const calls = driver.paths().length;
    await stack.up();
    assert.deepEqual(
      driver
        .paths()
        .slice(calls)
        .filter((rpc) => rpc !== "DriverGetInfo"),
      [],
    );

    await stack.destroy();
    assert.equal(driver.paths().filter((rpc) => rpc === "DriverDeleteBucket").length, 2);
    assert.deepEqual(await cluster.objects("default"), []);
  });
});
