import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { DeleteObjectCommand } from "@aws-sdk/client-s3";
import { startStore } from "../../../tools/local/store";
import { StoreAdmin } from "../../drivers/s3/support/store-admin";
import { npm } from "../end-to-end/installed-package";
import { s3DriverEnvironment } from "../end-to-end/s3-driver-environment";
import { ProjectStack } from "./project-stack";

const program = path.join(__dirname, "../../../examples/without-cluster/index.ts");

/** Creates a project below `parent` and runs the README's install command in it. @returns The project's folder. */
export async function installProject(parent: string, spec: string, ...options: string[]): Promise<string> {
  const folder = fs.mkdtempSync(path.join(parent, "project-"));
  fs.writeFileSync(path.join(folder, "package.json"), "{}");
  await npm(
    ["install", spec, "@pulumi/pulumi", "--prefer-offline", "--no-audit", "--no-fund", ...options],
    folder,
  );
  return folder;
}

/** Runs the README's first program in a project against a real store, and checks that its key opens its bucket. */
export async function assertReadmeProgramWorks(folder: string): Promise<void> {
  fs.copyFileSync(program, path.join(folder, "index.ts"));
  const stack = await ProjectStack.at(folder, path.dirname(process.execPath));
  const store = await startStore();
  try {
    // The repository's own node_modules/.bin would hide a driver that is missing from the package.
    const folders = (stack.variables["PATH"] ?? "").split(path.delimiter);
    const PATH = folders.filter((entry) => !entry.endsWith(".bin")).join(path.delimiter);
    const variables = { ...s3DriverEnvironment(store), PATH };
    await stack.up(variables);
    const outputs = await stack.outputs();
    const bucket = String(outputs["bucket"]);
    const user = new StoreAdmin({
      ...store,
      accessKeyId: String(outputs["accessKeyId"]),
      secretAccessKey: String(outputs["accessSecretKey"]),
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
