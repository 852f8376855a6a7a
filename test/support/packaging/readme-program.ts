import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { DeleteObjectCommand } from "@aws-sdk/client-s3";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../provider/kubernetes/object";
import { withoutNodes } from "../../../tools/demo/without-nodes";
import { setEndpoint, storeCredentials, withEndpoint } from "../../../tools/local/example-store";
import { startStore } from "../../../tools/local/store";
import { StoreAdmin } from "../../drivers/s3/support/store-admin";
import { Page } from "../docs/page";
import { Cluster } from "../kubernetes/cluster";
import { npm } from "./installed-package";
import { assertWorks } from "../stores/probes";
import { ProjectStack } from "./project-stack";

export const [smallestProgram = ""] = new Page("docs/without-kubernetes.md").blocks("ts");
export const [kubernetesProgram = ""] = new Page("docs/app-bucket.md").blocks("ts");

/** Creates a project below `parent` and installs the package in it. @returns The project's folder. */
export async function installProject(parent: string, spec: string, ...options: string[]): Promise<string> {
  const folder = fs.mkdtempSync(path.join(parent, "project-"));
  fs.writeFileSync(path.join(folder, "package.json"), "{}");
  await npm(
    ["install", spec, "@pulumi/pulumi", "--prefer-offline", "--no-audit", "--no-fund", ...options],
    folder,
  );
  return folder;
}

/** Runs the documented program without Kubernetes in a project against a real store, and checks that its key opens its bucket. */
export async function assertSmallestProgramWorks(folder: string): Promise<void> {
  fs.writeFileSync(path.join(folder, "index.ts"), smallestProgram);
  const stack = await ProjectStack.at(folder, path.dirname(process.execPath));
  const store = await startStore();
  try {
    const variables = storeCredentials(store);
    await setEndpoint(stack, store);
    await stack.up(variables);
    const outputs = await stack.outputs();
    const bucket = String(outputs["bucket"]);
    const user = new StoreAdmin({
      ...store,
      accessKeyId: String(outputs["accessKeyId"]),
      secretAccessKey: String(outputs["secretAccessKey"]),
    });
    await user.put(bucket, "hello");
    assert.equal(await user.get(bucket, "hello"), "text");
    await user.s3.send(new DeleteObjectCommand({ Bucket: bucket, Key: "hello" }));
    await stack.destroy(variables);
    assert.equal(await new StoreAdmin(store).bucketsNamed(bucket), 0);
  } finally {
    await Promise.all([stack.remove(), store.stop()]);
  }
}

/** The key and the bucket that a workload gets from the Secret of an AppBucket. */
export async function keyInSecret(cluster: Cluster, name: string, namespace: string) {
  const variables = decoded(secretFormat, await cluster.get(secretKind, name, namespace));
  const read = (key: string) => variables[key] ?? assert.fail(`${name} has no ${key}`);
  return {
    endpoint: read("AWS_ENDPOINT_URL_S3"),
    region: read("AWS_REGION"),
    accessKeyId: read("AWS_ACCESS_KEY_ID"),
    secretAccessKey: read("AWS_SECRET_ACCESS_KEY"),
    bucket: read("BUCKET_NAME"),
  };
}

/** Runs the documented program with a Deployment in a project against a real store and API server, and uses its Secret. */
export async function assertKubernetesProgramWorks(folder: string): Promise<void> {
  const stack = await ProjectStack.at(folder, path.dirname(process.execPath));
  const [store, cluster] = await Promise.all([startStore(), Cluster.start({ controllerManager: true })]);
  try {
    const program = withEndpoint(kubernetesProgram, store);
    // With Pulumi's default compiler, the types of Node.js are absent.
    fs.writeFileSync(path.join(folder, "index.ts"), `declare const require: any;\n${withoutNodes}${program}`);
    const variables = { ...storeCredentials(store), ...cluster.variables };
    await stack.up(variables);
    const { bucket } = await stack.outputs();
    const key = await keyInSecret(cluster, "photos", "shop");
    assert.equal(key.bucket, bucket);
    await assertWorks(key);
    await stack.destroy(variables);
    assert.equal(await new StoreAdmin(store).bucketsNamed(key.bucket), 0);
  } finally {
    await Promise.all([stack.remove(), store.stop(), cluster.stop()]);
  }
}
