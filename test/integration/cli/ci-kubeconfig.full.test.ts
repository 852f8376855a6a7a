import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { load } from "js-yaml";
import { ApiServer } from "../../../tools/local/api-server";
import type { LocalStore } from "../../../tools/local/store-access";
import { FakeGitHub, git, gitLabScript, linkCli, WorkflowFile } from "../../support/cli/ci-templates";
import { kubeconfigOfAccount } from "../../support/cli/status";
import { runProgram } from "../../support/packaging/installed-package";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { TokenIssuer } from "../../support/stores/token-issuer";

/** The kubeconfig that a runner has for its own work. */
const runnersOwn = "apiVersion: v1\nkind: Config\n";

describe("the CI templates with an explicit Kubernetes provider, each job on its own machine", function () {
  this.timeout(600_000);
  this.bail(true);
  const stops: (() => Promise<void>)[] = [];
  const homes: string[] = [];
  let store: LocalStore, cluster: TokenIssuer, stack: Stack;
  let kubeconfig: string, reviewKubeconfig: string, PATH: string;

  before(async function () {
    store = await startStoreOrSkip(this, "minio");
    stops.unshift(() => store.stop());
    cluster = await TokenIssuer.start();
    stops.unshift(() => cluster.plane.stop());
    kubeconfig = fs.readFileSync(cluster.plane.kubeconfig, "utf8");
    reviewKubeconfig = await kubeconfigOfAccount(cluster, "kube-system", "review");
    stack = await Stack.create({ source: "" }, quickProgram);
    stops.unshift(() => stack.remove());
    await stack.succeed(["stack", "init", "prod"]);
    linkCli(stack.folder);
    const { pulumi, folder, env } = stack.environment;
    PATH = [new FakeGitHub(folder).folder, path.dirname(pulumi), env["PATH"]].join(path.delimiter);
    git(stack.folder, ["init", "--quiet", "-b", "main"]);
  });
  after(async () => {
    for (const stop of stops) await stop();
  });
  afterEach(() => {
    for (const home of homes)
      assert.equal(fs.readFileSync(path.join(home, ".kube/config"), "utf8"), runnersOwn);
  });

  /** The provider has no clusterIdentifier, which would prevent any replacement. */
  function merge(trigger: number): void {
    const { "current-context": context } = load(kubeconfig) as Record<string, string>;
    stack.write(`
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";
const provider = new k8s.Provider("prod", { context: "${context}" });
const driver = new cosi.Driver("store", { s3: { endpoint: "${store.endpoint}", credentialsFromEnv: "STORE" } });
const namespace = new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } }, { provider }).metadata.name;
new cosi.AppBucket("photos", { namespace, driver, rotation: { trigger: "${trigger}" } }, { provider });
`);
    git(stack.folder, ["add", "."]);
    git(stack.folder, ["commit", "--quiet", "-m", "A merge"]);
  }

  /** A checkout and a home that no other job has. */
  function newMachine() {
    const root = fs.mkdtempSync(path.join(stack.environment.folder, "machine-"));
    const [folder, HOME] = [path.join(root, "checkout"), path.join(root, "home")];
    git(root, ["clone", "--quiet", stack.folder, folder]);
    fs.mkdirSync(path.join(HOME, ".kube"), { recursive: true });
    fs.writeFileSync(path.join(HOME, ".kube/config"), runnersOwn);
    homes.push(HOME);
    return { folder, env: { ...stack.environment.env, ...quickProgram, PATH, HOME, TMPDIR: root } };
  }

  const storeKey = () => ({
    STORE_ACCESS_KEY_ID: store.accessKeyId,
    STORE_SECRET_ACCESS_KEY: store.secretAccessKey,
  });

  async function upOnGitHub(review: string) {
    const machines = { plan: newMachine(), apply: newMachine() };
    const secrets = {
      ...storeKey(),
      PULUMI_ACCESS_TOKEN: "",
      KUBECONFIG: kubeconfig,
      KUBECONFIG_REVIEW: review,
    };
    const values = Object.fromEntries(
      Object.entries(secrets).map(([name, text]) => [`secrets.${name}`, text]),
    );
    const machineOf = (job: string) => machines[job as keyof typeof machines];
    const { failed, output } = await (
      await WorkflowFile.read("up.yml")
    ).run({ ...machines.plan, values, machineOf });
    assert.equal(failed, undefined, Object.values(output).join(""));
  }

  /** The key in the Secret, and what must outlast every update. */
  async function observe() {
    const { resources } = await stack.state();
    const provider = resources.find(({ urn }) => urn.endsWith("pulumi:providers:kubernetes::prod"));
    const { metadata } = (await cluster.send("GET", "/api/v1/namespaces/shop")) as { metadata: object };
    const secret = await new ApiServer(cluster.plane.kubeconfig).secretData("shop", "photos");
    assert.equal(provider?.inputs?.["kubeconfig"], undefined);
    return { key: secret["AWS_ACCESS_KEY_ID"], kept: [provider?.id, metadata, secret["BUCKET_NAME"]] };
  }

  it("applies a plan from a job without a kubeconfig, on GitHub", async () => {
    merge(1);
    await upOnGitHub("");
    assert.ok((await observe()).key);
  });

  it("applies a plan from a job with another kubeconfig, on GitLab", async () => {
    const before = await observe();
    merge(2);
    const [plan, apply] = [newMachine(), newMachine()];
    const run = async (job: "plan" | "apply", { folder, env }: typeof plan, name: string, text: string) => {
      const file = path.join(folder, "..", name);
      fs.writeFileSync(file, text);
      const variables = { ...env, ...(job === "apply" && storeKey()), STACK: "prod", [name]: file };
      const result = await runProgram("sh", ["-ec", gitLabScript(job)], { cwd: folder, env: variables });
      assert.equal(result.code, 0, result.text);
    };
    await run("plan", plan, "KUBECONFIG_REVIEW", reviewKubeconfig);
    fs.copyFileSync(path.join(plan.folder, "plan.json"), path.join(apply.folder, "plan.json"));
    await run("apply", apply, "KUBECONFIG", kubeconfig);
    const after = await observe();
    assert.notEqual(after.key, before.key);
    assert.deepEqual(after.kept, before.kept);
  });

  it("replaces nothing in a stack that recorded the path in KUBECONFIG, as with the templates of 0.6.0", async () => {
    const before = await observe();
    const KUBECONFIG = path.join(stack.environment.folder, "former-kubeconfig");
    fs.writeFileSync(KUBECONFIG, kubeconfig);
    await stack.up({ ...storeKey(), KUBECONFIG });
    assert.ok((await stack.state()).text.includes(KUBECONFIG));
    fs.rmSync(KUBECONFIG);
    await upOnGitHub(reviewKubeconfig);
    assert.deepEqual(await observe(), before);
  });
});
