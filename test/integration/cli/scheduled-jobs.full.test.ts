import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { ApiServer } from "../../../tools/local/api-server";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf, type AccessKey } from "../../../tools/local/stores/administrator";
import { adminClient, s3Client } from "../../../tools/local/stores/clients";
import { ToolUnavailableError } from "../../../tools/toolchain/toolchain";
import { versionOf } from "../../../tools/toolchain/user-source";
import {
  FakeGitHub,
  git,
  gitLabScript,
  linkCli,
  repository,
  WorkflowFile,
} from "../../support/cli/ci-templates";
import { kubeconfigOfAccount, readOnlyAdministrator } from "../../support/cli/status";
import { runProgram } from "../../support/packaging/installed-package";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";
import { TokenIssuer } from "../../support/stores/token-issuer";

const program = (endpoint: string) => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { s3: { endpoint: "${endpoint}", credentialsFromEnv: "STORE" } });
const settings = { versioning: true, tags: { team: "shop" }, lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 7 }] };
new cosi.AppBucket("photos", { namespace: "shop", driver, bucketName: "photos", settings, rotation: { everyDays: 90 } });
`;

/** The GitHub templates call it, because GitHub's runners have it. */
async function requireJq(): Promise<void> {
  if ((await versionOf("jq", ["--version"])) === undefined)
    throw new ToolUnavailableError({ name: "jq", remedy: "install jq" }, "jq is not on your PATH.");
}

describe("the CI templates, with a cluster and MinIO", function () {
  this.timeout(600_000);
  const stops: (() => Promise<void>)[] = [];
  let store: LocalStore, cluster: TokenIssuer, stack: Stack, reader: AccessKey;
  let env: Record<string, string | undefined>;

  before(async function () {
    await skipIfUnavailable(this, "jq", requireJq());
    store = await startStoreOrSkip(this, "minio");
    stops.unshift(() => store.stop());
    cluster = await TokenIssuer.start();
    stops.unshift(() => cluster.plane.stop());
    await cluster.send("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
    reader = await readOnlyAdministrator(store);
    stack = await Stack.create({ source: program(store.endpoint) }, quickProgram);
    stops.unshift(() => stack.remove());
    await stack.succeed(["stack", "init", "prod"]);
    linkCli(stack.folder);
    const { pulumi, folder } = stack.environment;
    const PATH = [new FakeGitHub(folder).folder, path.dirname(pulumi), stack.environment.env["PATH"]];
    env = { ...stack.environment.env, ...quickProgram, PATH: PATH.join(path.delimiter) };
    fs.writeFileSync(path.join(stack.folder, ".gitignore"), "node_modules\n");
    git(stack.folder, ["init", "--quiet", "-b", "main"]);
    merge("");
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  /** Commits the program with additional lines. */
  function merge(lines: string): void {
    git(stack.folder, ["checkout", "--quiet", "-B", "main"]);
    stack.write(program(store.endpoint) + lines);
    git(stack.folder, ["add", "."]);
    git(stack.folder, ["commit", "--quiet", "-m", "A merge"]);
  }
  const backOnMain = <Result>(result: Result) => {
    git(stack.folder, ["checkout", "--quiet", "main"]);
    return result;
  };
  async function github(file: string, key: AccessKey = store, more = {}) {
    const values = {
      "secrets.PULUMI_ACCESS_TOKEN": "",
      "secrets.STORE_ACCESS_KEY_ID": key.accessKeyId,
      "secrets.STORE_SECRET_ACCESS_KEY": key.secretAccessKey,
      "secrets.KUBECONFIG": fs.readFileSync(cluster.plane.kubeconfig, "utf8"),
      "secrets.KUBECONFIG_REVIEW": "",
      ...more,
    };
    const { failed, output, summary } = backOnMain(
      await (await WorkflowFile.read(file)).run({ folder: stack.folder, env, values }),
    );
    return { failed, text: Object.values(output).join("") + summary };
  }
  const credentials = () => ({
    KUBECONFIG: cluster.plane.kubeconfig,
    STORE_ACCESS_KEY_ID: store.accessKeyId,
    STORE_SECRET_ACCESS_KEY: store.secretAccessKey,
  });
  const shell = async (script: string, variables: object = credentials()) =>
    backOnMain(
      await runProgram("sh", ["-ec", script], {
        cwd: stack.folder,
        env: { ...env, ...variables, STACK: "prod" },
      }),
    );
  const keyInSecret = async () =>
    (await new ApiServer(cluster.plane.kubeconfig).secretData("shop", "photos"))["AWS_ACCESS_KEY_ID"];

  async function assertNoRotation(reason: RegExp): Promise<void> {
    const [workflow, job] = [await github("rotate.yml"), await shell(gitLabScript("rotate"))];
    assert.deepEqual([workflow.failed, job.code], ["Deployed", 1]);
    for (const { text } of [workflow, job]) assert.match(text, reason);
  }

  /** Moves the start of the schedule into the past. */
  async function makeDue(): Promise<void> {
    const file = path.join(stack.environment.folder, "state.json");
    fs.writeFileSync(
      file,
      (await stack.state()).text.replaceAll(/(?<=rotationSince['"]: ?['"])\d{4}/g, "2020"),
    );
    await stack.succeed(["stack", "import", "--file", file]);
  }

  it("rotates nothing before the first deployment", () => assertNoRotation(/never deployed/));

  it("finds no drift with a read-only administrator, also while a merge awaits approval", async () => {
    const deployed = await github("up.yml");
    assert.equal(deployed.failed, undefined, deployed.text);
    merge('new cosi.Bucket("next", { driver, name: "next" });');
    const { failed, text } = await github("drift.yml", reader);
    assert.equal(failed, undefined, text);
    assert.match(text, /^photos +shop\/photos +rw photos +\d+m +\d{4}-\d\d-\d\d +- +ok$/m);
    assert.doesNotMatch(text, /warning/);
  });

  it("runs status and inventory without arguments, with the stack's kubeconfig", async () => {
    const { KUBECONFIG, ...keys } = credentials();
    await stack.succeed(["config", "set", "kubernetes:kubeconfig", KUBECONFIG]);
    const status = await shell("node_modules/.bin/pulumi-cosi status", keys);
    git(stack.folder, ["checkout", "--quiet", "."]);
    assert.deepEqual([status.code, status.text.endsWith(" ok\n\n1 access: 1 ok.\n")], [0, true], status.text);
    const inventory = await shell("node_modules/.bin/pulumi-cosi inventory", {
      ...keys,
      AWS_REGION: "eu-west-1",
    });
    assert.match(inventory.text, /^photos +managed .* photos in program\/prod$/m);
    const offline = await shell("node_modules/.bin/pulumi-cosi status --offline", {
      PULUMI_CONFIG_PASSPHRASE: undefined,
    });
    assert.equal(offline.code, 0, offline.text);
  });

  it("fails the drift job for a changed setting, and if it cannot check the keys or the settings", async () => {
    const versioning = (Status: "Enabled" | "Suspended") =>
      s3Client(store).putBucketVersioning({ Bucket: "photos", VersioningConfiguration: { Status } });
    await versioning("Suspended");
    const drifted = await github("drift.yml", reader);
    await versioning("Enabled");
    const withoutKey = await github("drift.yml", { accessKeyId: "", secretAccessKey: "" });
    const [call, name] = [adminClient(store, "minio"), reader.accessKeyId];
    const policy = await call("GET", "info-canned-policy", { name });
    await call(
      "PUT",
      "add-canned-policy",
      { name },
      policy.replace("s3:GetBucketVersioning", "s3:ListBucket"),
    );
    const withoutRight = await github("drift.yml", reader);

    assert.deepEqual([drifted.failed, withoutKey.failed, withoutRight.failed], ["Drift", "Drift", "Drift"]);
    assert.match(drifted.text, /versioning changed in the store/);
    assert.match(withoutKey.text, /photos: Failed to check key.*STORE_ACCESS_KEY_ID/);
    assert.match(withoutRight.text, / ok\n[^]*::error::A resource could not be checked/);
  });

  it("rotates only a key that is due, and leaves the merge that awaits approval", async () => {
    const keys = [await keyInSecret()];
    const idle = await github("rotate.yml");
    assert.deepEqual([idle.failed, await keyInSecret()], [undefined, keys[0]], idle.text);

    await makeDue();
    const workflow = await github("rotate.yml");
    assert.equal(workflow.failed, undefined, workflow.text);
    keys.push(await keyInSecret());
    await makeDue();
    const job = await shell(gitLabScript("rotate"));
    assert.equal(job.code, 0, job.text);
    keys.push(await keyInSecret());

    assert.equal(new Set(keys).size, 3);
    assert.deepEqual((await administratorOf(store).users()).sort(), [keys[2], reader.accessKeyId]);
    assert.deepEqual(await administratorOf(store).buckets(), ["photos"]);
  });

  it("rotates nothing after a failed update, or one of files that are not merged", async () => {
    await stack.fail(["up", "--yes", "--skip-preview"]);
    await assertNoRotation(/last update failed/);
    stack.write(`${program(store.endpoint)}// Not committed.`);
    await stack.up(credentials());
    await assertNoRotation(/uncommitted files/);
    git(stack.folder, ["checkout", "--quiet", "-b", "feature"]);
    git(stack.folder, ["commit", "--quiet", "-a", "-m", "Not merged"]);
    await stack.up(credentials());
    backOnMain(undefined);
    await assertNoRotation(/did not deploy a commit of this branch/);
  });

  it("reviews a Helm chart with the kubeconfig of an account that has no role", async () => {
    const chart = JSON.stringify(path.join(__dirname, "../../../examples/in-cluster/chart"));
    merge(
      `new (require("@pulumi/kubernetes").helm.v4.Chart)("web", { namespace: "shop", chart: ${chart}, values: { existingSecret: "photos" } });`,
    );
    const review = (kubeconfig: string) =>
      github("preview.yml", store, {
        "secrets.KUBECONFIG_REVIEW": kubeconfig,
        "github.token": "t0ken",
        "github.event.pull_request.number": "7",
        "github.event.pull_request.head.repo.full_name": repository,
        "github.event.pull_request.head.sha": "abc",
      });
    assert.match((await review("")).text, /The review failed:[^]*cluster is unreachable/);
    const { failed, text } = await review(await kubeconfigOfAccount(cluster, "shop", "review"));
    assert.equal(failed, undefined, text);
  });
});
