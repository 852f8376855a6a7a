import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { setEndpoint, storeCredentials } from "../../../tools/local/example-store";
import { startStore } from "../../../tools/local/store";
import type { Store } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { StoreAdmin } from "../../drivers/s3/support/store-admin";
import { CertificateAuthority } from "../../support/certificate-authority";
import {
  FakeGitHub,
  linkCli,
  git,
  repository,
  WorkflowFile,
  workflowFiles,
  type Runner,
} from "../../support/cli/ci-templates";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { StrictDriver } from "../../support/strict-driver";
import { TlsProxy } from "../../support/tls-proxy";

describe("the workflow templates", function () {
  this.timeout(600_000);

  it("pass the linter, as do the project's own workflows, and the linter rejects an invalid workflow", async function () {
    const { path: actionlint } = await skipIfUnavailable(this, "actionlint", provideTool("actionlint"));
    const files = workflowFiles();
    assert.equal(files.length, 5);
    execFileSync(actionlint, [
      "-no-color",
      ...files,
      path.join(__dirname, "../../../.github/workflows/test.yml"),
      path.join(__dirname, "../../../.github/workflows/release.yml"),
    ]);
    const text = fs.readFileSync(files[0] ?? "", "utf8").replace("runs-on", "runs-in");
    assert.throws(() =>
      execFileSync(actionlint, ["-"], { input: text, stdio: ["pipe", "ignore", "ignore"] }),
    );
  });

  describe("on a runner", () => {
    let store: Store;
    let admin: StoreAdmin;
    let stack: Stack;
    let github: FakeGitHub;
    let runner: Runner;
    let storeKeys: Readonly<Record<string, string>>;

    before(async () => {
      store = await startStore();
      admin = new StoreAdmin(store);
      stack = await Stack.create({ example: "without-cluster" }, quickProgram);
      await stack.succeed(["stack", "init", "prod"]);
      await setEndpoint(stack, store);
      commit("The first program");
      linkCli(stack.folder);
      github = new FakeGitHub(stack.environment.folder);
      const { env, pulumi } = stack.environment;
      const PATH = [github.folder, path.dirname(pulumi), env["PATH"] ?? ""].join(path.delimiter);
      storeKeys = {
        "secrets.STORE_ACCESS_KEY_ID": store.accessKeyId,
        "secrets.STORE_SECRET_ACCESS_KEY": store.secretAccessKey,
      };
      runner = {
        folder: stack.folder,
        env: { ...env, ...quickProgram, PATH },
        values: {
          "secrets.PULUMI_ACCESS_TOKEN": "",
          "secrets.KUBECONFIG": "",
          "secrets.KUBECONFIG_REVIEW": "",
          "github.token": "t0ken",
          "github.event.pull_request.number": "7",
          "github.event.pull_request.head.repo.full_name": repository,
          "github.event.pull_request.head.sha": git(stack.folder, ["rev-parse", "HEAD"]),
        },
      };
    });
    after(async () => {
      await stack.remove();
      await admin.cleanUp();
      await store.stop();
    });

    /** Merges the current program. */
    function commit(message: string): void {
      if (!fs.existsSync(path.join(stack.folder, ".git")))
        git(stack.folder, ["init", "--quiet", "-b", "main"]);
      git(stack.folder, ["add", "index.ts", "package.json", "Pulumi.yaml"]);
      git(stack.folder, ["commit", "--quiet", "-m", message]);
    }
    const run = async (file: string, values = {}): Promise<Awaited<ReturnType<WorkflowFile["run"]>>> =>
      (await WorkflowFile.read(file)).run({ ...runner, values: { ...runner.values, ...values } });
    const users = async (): Promise<number> => (await admin.users()).length;

    it("applies the plan on merge, with the driver started on the runner", async () => {
      const before = await users();
      const { failed, output, summary } = await run("up.yml", storeKeys);
      assert.equal(failed, undefined, JSON.stringify(output));
      assert.match(summary, /## New credentials/);
      assert.equal(await users(), before + 1);
    });

    it("fails a pull request that deletes data, and updates its comment on each push", async () => {
      const program = fs.readFileSync(path.join(stack.folder, "index.ts"), "utf8");
      const gone = program.replace(/^const (photos|access).*\n/gm, "").replace(/^export .*\n/gm, "");
      stack.write(gone);
      const first = await run("preview.yml");
      assert.equal(first.failed, "Verdict", JSON.stringify(first.output));
      const [comment = "", ...more] = github.comments();
      assert.deepEqual(more, []);
      assert.match(comment, /^<!-- pulumi-cosi review -->\n\*\*Storage review failed:[^]*## Data loss/);
      assert.match(
        comment,
        /\nCommit [0-9a-f]{40}, \[run\]\(https:.*\/shop\/infra\/actions\/runs\/4711\)\n$/,
      );
      assert.doesNotMatch(comment, /Truncated/);
      assert.match(first.summary, /## Data loss/);

      stack.write(program);
      const second = await run("preview.yml");
      assert.equal(second.failed, undefined, JSON.stringify(second.output));
      assert.match(github.comments()[0] ?? "", /review passed:\*\* no findings/);
      assert.equal(github.comments().length, 1);

      stack.write(`${program}\nnew cosi.Bucket("wrong", { driver: store, name: "n".repeat(64) });`);
      assert.equal((await run("preview.yml")).failed, "Verdict");
      assert.match(github.comments()[0] ?? "", /The review failed:[^]*name has 64/);
      stack.write(program);
    });

    it("truncates a long review in the comment and shows it in full in the summary", async () => {
      const findings = Array.from(
        { length: 400 },
        (_, index) => `- **access-${index}**: ${"für ".repeat(60)}.`,
      );
      const review = `# Review\n\n## New credentials\n\n${findings.join("\n")}\n`;
      linkCli(stack.folder, { out: review, err: "", code: 0 });
      const { failed, output, summary } = await run("preview.yml");
      linkCli(stack.folder);
      assert.equal(failed, undefined, JSON.stringify(output));
      assert.ok(summary.includes(review));
      const [comment = ""] = github.comments();
      const shown = comment.split("\n").filter((line) => line.startsWith("- "));
      assert.deepEqual(shown, findings.slice(0, shown.length));
      assert.ok(shown.length > 190, String(shown.length));
      assert.match(comment, /\n\*\*Truncated: .* in the summary of the run\.\*\*\nCommit /);
    });

    for (const code of [0, 1]) {
      it(`treats exit code ${code} without a review as a missing review, and shows the output`, async () => {
        linkCli(stack.folder, { out: "", err: "Error: Cannot find module\n", code });
        const { failed, summary } = await run("preview.yml");
        linkCli(stack.folder);
        assert.equal(failed, "Verdict");
        const text = /The review failed:\n\n {4}Error: Cannot find module\n/;
        assert.match(github.comments()[0] ?? "", text);
        assert.match(summary, text);
      });
    }

    it("fails a pull request from a fork without reviewing or running it", async () => {
      const values = { "github.event.pull_request.head.repo.full_name": "stranger/infra" };
      const { failed, output } = await run("preview.yml", values);
      assert.equal(failed, "Secrets");
      assert.deepEqual(Object.keys(output), ["Secrets"]);
      assert.match(
        output["Secrets"] ?? "",
        /^::error::A pull request from a fork .* push its commits to a new branch/,
      );
    });

    it("deletes a bucket only in a manual run that names it", async () => {
      const program = fs.readFileSync(path.join(stack.folder, "index.ts"), "utf8");
      stack.write(program.replace(/^const (photos|access).*\n/gm, "").replace(/^export .*\n/gm, ""));
      const buckets = () => administratorOf(store).buckets();
      const before = await buckets();
      const merged = await run("up.yml", storeKeys);
      assert.deepEqual([merged.failed, await buckets()], ["Plan", before]);

      const [, name = ""] = /bucket (\S+) is deleted/.exec(merged.summary) ?? [];
      const { failed, output } = await run("up.yml", {
        ...storeKeys,
        "github.event_name": "workflow_dispatch",
        "github.ref": "refs/heads/main",
        "inputs.allow": `Allow: data-loss:${name}`,
      });
      assert.equal(failed, undefined, JSON.stringify(output));
      assert.deepEqual([...(await buckets()), name].sort(), before.toSorted());
    });

    it("connects to a driver with the runner's TLS certificate, and copies the key to no other file", async () => {
      const authority = new CertificateAuthority();
      const driver = await new StrictDriver().start();
      const options = { ...authority.issue(["localhost"]), ca: authority.cert, requestCert: true };
      const proxy = await new TlsProxy(driver.fake.socket, options).start();
      const client = authority.issue(["client"]);
      try {
        await stack.succeed(["destroy", "--yes", "--skip-preview"], storeCredentials(store));
        stack.write(`
import * as cosi from "pulumi-cosi";
const tls = {
  caFile: "certificates/ca.pem", certFile: "certificates/client.pem", keyFile: "certificates/client.key",
};
const driver = new cosi.Driver("ceph", { tls });
new cosi.Bucket("photos", { driver, deletionPolicy: "Delete" });
`);
        const { failed, output } = await run("up-tls.yml", {
          "vars.COSI_ENDPOINT": proxy.endpoint(),
          "secrets.COSI_CA": authority.cert,
          "secrets.COSI_CLIENT_CERT": client.cert,
          "secrets.COSI_CLIENT_KEY": client.key,
        });
        assert.equal(failed, undefined, JSON.stringify(output));
        assert.deepEqual(driver.rpcs(), ["Create"]);
        const key = path.join(stack.folder, "certificates", "client.key");
        assert.equal(fs.statSync(key).mode & 0o777, 0o600);
      } finally {
        proxy.stop();
        driver.fake.stop();
      }
    });
  });
});
