import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { namespaceKind } from "../../../provider/kubernetes/object";
import { withoutNodes } from "../../../tools/demo/without-nodes";
import { ApiServer } from "../../../tools/local/api-server";
import { administratorOf, type AccessKey } from "../../../tools/local/stores/administrator";
import { adminClient } from "../../../tools/local/stores/clients";
import type { LocalStore } from "../../../tools/local/store-access";
import { Stack } from "../../../tools/local/stack";
import { CertificateAuthority } from "../../support/certificate-authority";
import { gitLabScript, linkCli } from "../../support/cli/ci-templates";
import { Page } from "../../support/docs/page";
import { Cluster } from "../../support/kubernetes/cluster";
import { programWithTsNode } from "../../support/programs/program";
import { runProgram } from "../../support/packaging/installed-package";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { TlsProxy } from "../../support/tls-proxy";

/** An application that is configured only by its environment. */
const application = `
const { S3 } = require("@aws-sdk/client-s3");
const { AWS_ENDPOINT_URL_S3, BUCKET_NAME, S3_FORCE_PATH_STYLE } = process.env;
require("node:assert").match(AWS_ENDPOINT_URL_S3, /^https?:..127.0.0.1:/);
const s3 = new S3({ forcePathStyle: S3_FORCE_PATH_STYLE === "true" });
const object = { Bucket: BUCKET_NAME, Key: "a" };
s3.putObject({ ...object, Body: "hello" }).then(() => s3.getObject(object)).then(({ Body }) => Body.pipe(process.stdout));
`;

describe("the task pages, with the MinIO administrator of docs/stores.md", function () {
  this.timeout(300_000);
  const cleanups: (() => unknown)[] = [];
  let store: LocalStore;
  let cluster: Cluster;
  let key: AccessKey;

  before(async function () {
    store = await startStoreOrSkip(this, "minio");
    cleanups.unshift(store.stop);
    cluster = await Cluster.start({ controllerManager: false });
    cleanups.unshift(() => cluster.stop());
    await cluster.client.create(namespaceKind, {
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: "shop" },
    });
    const name = "pulumi-cosi";
    key = await administratorOf(store).createUser(name, name);
    const [policy] = new Page("docs/stores.md").blocks("json");
    await adminClient(store, "minio")("PUT", "add-canned-policy", { name }, policy);
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  async function project(source: string) {
    const stack = await Stack.create({ source }, { ...programWithTsNode, AWS_EC2_METADATA_DISABLED: "true" });
    cleanups.unshift(() => stack.remove());
    // The programs share a store and their stack's name, so one would find the other's retained bucket.
    await stack.succeed(["config", "set", "cosi:startEmpty", "true"]);
    fs.writeFileSync(path.join(stack.folder, "app.js"), application);
    const shell = (script: string, variables = {}) =>
      runProgram("sh", ["-ec", script], {
        cwd: stack.folder,
        env: { ...stack.environment.env, ...stack.variables, ...variables },
      });
    const credentials = {
      ...cluster.variables,
      STORE_ACCESS_KEY_ID: key.accessKeyId,
      STORE_SECRET_ACCESS_KEY: key.secretAccessKey,
    };
    return { stack, shell, credentials };
  }

  it("gives the driver and a workload the store's private CA", async () => {
    const authority = new CertificateAuthority();
    const proxy = await new TlsProxy(Number(new URL(store.endpoint).port), {
      ...authority.issue(["127.0.0.1"]),
      ALPNProtocols: ["http/1.1"],
    }).start();
    cleanups.unshift(() => {
      proxy.stop();
    });
    const program = new Page("docs/stores.md").blocks("ts").find((text) => text.includes("caFile")) ?? "";
    const { stack, shell, credentials } = await project(
      withoutNodes + program.replace("s3.example.com", `127.0.0.1:${proxy.port}`),
    );
    fs.writeFileSync(path.join(stack.folder, "ca.pem"), authority.cert);
    await stack.up(credentials);

    const secret = await new ApiServer(cluster.plane.kubeconfig).secretData("shop", "photos");
    fs.writeFileSync(path.join(stack.folder, "ca.crt"), secret["ca.crt"] ?? "");
    assert.match((await shell("node app.js", secret)).text, /unable to verify|self-signed/);
    assert.equal((await shell("node app.js", { ...secret, NODE_EXTRA_CA_CERTS: "ca.crt" })).stdout, "hello");
    await stack.destroy(credentials);
    assert.deepEqual(await administratorOf(store).users(), [key.accessKeyId]);
  });

  it("deploys with the GitLab jobs, writes a working .env and fails the review of a removal", async () => {
    const page = new Page("docs/without-kubernetes.md");
    const [, program = ""] = page.blocks("ts");
    const { stack, shell, credentials } = await project(
      program.replace("https://s3.example.com", store.endpoint),
    );
    linkCli(stack.folder);
    const job = (name: "review" | "plan" | "apply", variables = {}) =>
      shell(gitLabScript(name), { STACK: "test", ...variables });

    const plan = await job("plan");
    assert.equal(plan.code, 0, plan.text);
    const apply = await job("apply", credentials);
    assert.equal(apply.code, 0, apply.text);

    const local = await shell(page.blocks("sh").join(""));
    assert.equal(local.stdout, "hello", local.text);
    assert.equal(fs.statSync(path.join(stack.folder, ".env")).mode & 0o777, 0o600);

    stack.write("");
    const review = await job("review");
    assert.equal(review.code, 1, review.text);
    assert.match(review.text, /Storage review failed:.*orphaned data/);
  });
});
