import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { secretKind } from "../../../provider/kubernetes/object";
import { bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";
import { WatchedDriver } from "../../support/drivers/watched-driver";
import { cluster, newNamespace, type Cluster } from "../../support/kubernetes/shared-cluster";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";

const source = `
import * as pulumi from "@pulumi/pulumi";
const args = { team: "web", namespace: process.env["NAMESPACE"], production: false };
for (const name of process.env["INSTANCES"]!.split(" ").filter(Boolean))
  new pulumi.ComponentResource("storage:index:TeamStorage", name, args, {}, true);
`;

describe("the platform example as a Pulumi package", function () {
  this.timeout(600_000);
  let api: Cluster;
  let driver: WatchedDriver;
  let stack: Stack;
  let namespace: string;

  before(async () => {
    [api, driver] = await Promise.all([cluster(), new WatchedDriver().start()]);
    namespace = await newNamespace(api);
    const variables = {
      KUBECONFIG: api.target.kubeconfig ?? "",
      COSI_ENDPOINT: driver.fake.endpoint,
      NAMESPACE: namespace,
    };
    stack = await Stack.create({ source }, { ...quickProgram, ...variables });
    const command = [process.execPath, "--require", typescriptLoader, path.join(__dirname, "serve.ts")];
    const script = `#!/bin/sh\nexec ${command.map((word) => `"${word}"`).join(" ")} "$@"\n`;
    fs.mkdirSync(path.join(stack.folder, "bin"));
    fs.writeFileSync(path.join(stack.folder, "bin", "pulumi-resource-storage"), script, { mode: 0o755 });
    fs.appendFileSync(
      path.join(stack.folder, "Pulumi.yaml"),
      "plugins: { providers: [{ name: storage, path: bin }] }\n",
    );
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
  });

  async function objects(): Promise<string[]> {
    const lists = await Promise.all(
      [bucketClaimKind, secretKind].map((kind) => api.client.list(kind, { namespace })),
    );
    return lists.flat().map(({ metadata }) => metadata.name);
  }

  it("deploys two instances, and removes one without changing the other", async () => {
    await stack.up({ INSTANCES: "photos films" });
    assert.deepEqual(await objects(), ["web-films", "web-photos", "films-bucket", "photos-bucket"]);
    const { resources } = await stack.state();
    assert.deepEqual(
      resources.filter(({ type }) => type.endsWith(":CustomResourceDefinitions")).map(({ urn }) => urn),
      [
        "urn:pulumi:test::program::pulumi-nodejs:dynamic/cosi/kubernetes:CustomResourceDefinitions::objectstorage",
      ],
    );

    driver.forget();
    assert.doesNotMatch(await stack.up({ INSTANCES: "films" }), /\d+ (created|updated|replaced)/);
    assert.deepEqual(await objects(), ["web-films", "films-bucket"]);
    const { DriverDeleteBucket: deletes, DriverRevokeBucketAccess: revokes } = driver.counts();
    assert.deepEqual([deletes, revokes], [1, 1]);

    await stack.destroy();
    assert.deepEqual(await objects(), []);
  });
});
