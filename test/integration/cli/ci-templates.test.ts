import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { createRunFolder } from "../../../tools/local/run-folder";
import { languages, step, withStates } from "../../cli/review/steps";
import {
  FakeGitHub,
  git,
  gitLabJob,
  gitLabScript,
  linkCli,
  repository,
  WorkflowFile,
  workflowFiles,
} from "../../support/cli/ci-templates";
import { reviewOf } from "../../support/cli/review";
import { Page } from "../../support/docs/page";
import { runProgram } from "../../support/packaging/installed-package";

/** Prints the checkout's preview.json, and saves it as the plan. */
const fakePulumi = `#!/bin/sh
if [ "$1" = up ]; then echo applied; exit; fi
cat preview.json
while [ $# -gt 1 ]; do if [ "$1" = --save-plan ]; then cp preview.json "$2"; fi; shift; done
`;

describe("the CI templates", () => {
  it("give every documented credential only to the steps that call a driver on the runner", async () => {
    const secrets = new Set(new Page("docs/ci.md").text.match(/\b(STORE|DB)_[A-Z_]+/g));
    assert.equal(secrets.size, 5);
    const steps: Record<string, string[]> = {
      "up.yml": ["Up"],
      "rotate.yml": ["Rotate"],
      "drift.yml": ["Drift"],
    };
    for (const file of workflowFiles().map((each) => path.basename(each))) {
      const workflow = await WorkflowFile.read(file);
      for (const secret of secrets)
        assert.deepEqual(workflow.stepsWith(secret), steps[file] ?? [], `${file}: ${secret}`);
    }
  });

  it("repeat the review when a description is edited, and report to a merge queue", async () => {
    const { on } = (await WorkflowFile.read("preview.yml")).queue();
    assert.deepEqual(on, {
      pull_request: { types: ["opened", "edited", "synchronize", "reopened"] },
      merge_group: null,
    });
  });

  it("let no run cancel one for another pull request, queue entry or branch", async () => {
    const groupsOf = async (file: string, runs: Record<string, string>) => {
      const workflow = await WorkflowFile.read(file);
      const groups = Object.entries(runs).map(([ref, number]) =>
        workflow.groupOf({ "github.ref": ref, "github.event.pull_request.number": number }),
      );
      return new Set(groups).size;
    };
    const queue = "refs/heads/gh-readonly-queue/main";
    const reviews = { "refs/pull/7/merge": "7", [`${queue}/pr-7-abc`]: "", [`${queue}/pr-8-def`]: "" };
    assert.equal(await groupsOf("preview.yml", reviews), 3);
    for (const file of ["up.yml", "up-tls.yml"])
      assert.equal(await groupsOf(file, { "refs/heads/main": "", "refs/heads/feature": "" }), 2);
  });

  describe("with the real review of a fake preview,", () => {
    const [line = ""] = new Page("docs/ci.md").blocks("text").map((text) => text.trim());
    const bucket = languages.TypeScript("Bucket");
    const photos = { name: "photos-3f9a", deletionPolicy: "Delete" };
    const removals = [
      step("delete", bucket, "photos", photos),
      step("delete", bucket, "orders", { name: "orders-81c2", deletionPolicy: "Retain" }),
    ];
    let parent: Awaited<ReturnType<typeof createRunFolder>>, github: FakeGitHub, folder: string;
    let env: Record<string, string>;

    before(async () => {
      parent = await createRunFolder("ci-templates");
      folder = path.join(parent.path, "checkout");
      fs.mkdirSync(path.join(folder, "node_modules"), { recursive: true });
      git(folder, ["init", "--quiet"]);
      git(folder, ["commit", "--quiet", "--allow-empty", "-m", "Remove two buckets"]);
      linkCli(folder);
      github = new FakeGitHub(parent.path);
      fs.writeFileSync(path.join(github.folder, "pulumi"), fakePulumi, { mode: 0o755 });
      const { PATH, NODE_OPTIONS = "" } = process.env;
      env = { PATH: [github.folder, PATH].join(path.delimiter), NODE_OPTIONS };
    });
    after(() => parent.remove());

    /** Runs both templates, which must agree. Returns GitHub's comment. */
    async function review(
      verdict: "passes" | "fails",
      description: string,
      steps = removals,
    ): Promise<string> {
      fs.writeFileSync(path.join(folder, "preview.json"), JSON.stringify({ steps }));
      const values = {
        "secrets.PULUMI_ACCESS_TOKEN": "",
        "secrets.KUBECONFIG_REVIEW": "",
        "github.token": "t0ken",
        "github.event.pull_request.number": "7",
        "github.event.pull_request.body": description,
        "github.event.pull_request.head.repo.full_name": repository,
        "github.event.pull_request.head.sha": "abc",
      };
      const { failed } = await (await WorkflowFile.read("preview.yml")).run({ folder, env, values });
      const { code, text } = await runProgram("sh", ["-ec", gitLabScript("review")], {
        cwd: folder,
        env: { ...env, STACK: "prod", CI_MERGE_REQUEST_DESCRIPTION: description },
      });
      assert.deepEqual([failed, code], verdict === "passes" ? [undefined, 0] : ["Verdict", 1], text);
      return github.comments().join();
    }

    it("accept the deletions that a description names, and only while it does", async () => {
      const comment = await review("passes", `${line}\r\n\r\nThe data has moved.`);
      assert.match(
        comment,
        /allows the deletion of\*\* `photos-3f9a, orders-81c2`[^]*## Data loss[^]*## Orphaned data/,
      );
      assert.match(await review("fails", ""), /first line of the description: `Allow deletion: /);
    });

    it("accept neither another bucket's deletion nor wider access to the named one", async () => {
      const published = step("update", bucket, "photos", photos, {
        ...photos,
        settings: { publicRead: true },
      });
      const other = step("delete", bucket, "logs", { ...photos, name: "logs" });
      const comment = await review("fails", `${line}, access-widening:photos-3f9a`, [published, other]);
      assert.match(comment, /failed:\*\* data loss, wider access\./);
    });

    it("ignore a line that reviewers do not see, and treat a description as text", async () => {
      for (const description of [`<!--\n${line}\n-->`, `${line} <!-- "$(touch ran)" \`touch ran\` -->`])
        assert.doesNotMatch(await review("fails", description), /allows the deletion|touch/);
      assert.ok(!fs.existsSync(path.join(folder, "ran")));
    });

    it("pass in a merge queue without a review", async () => {
      const values = { "github.event_name": "merge_group" };
      const { failed, output } = await (await WorkflowFile.read("preview.yml")).run({ folder, env, values });
      assert.deepEqual([failed, output], [undefined, {}]);
    });

    describe("in a deployment,", () => {
      const secrets = [
        "PULUMI_ACCESS_TOKEN",
        "KUBECONFIG",
        "KUBECONFIG_REVIEW",
        "STORE_ACCESS_KEY_ID",
        "STORE_SECRET_ACCESS_KEY",
      ];
      const unset = Object.fromEntries(secrets.map((name) => [`secrets.${name}`, ""]));
      const byHand = (names: string, ref = "refs/heads/main") => ({
        "github.event_name": "workflow_dispatch",
        "github.ref": ref,
        "inputs.allow_data_loss": names,
      });
      async function deploy(file: string, steps: readonly object[], given = {}) {
        fs.writeFileSync(path.join(folder, "preview.json"), JSON.stringify({ steps }));
        fs.rmSync(path.join(parent.path, "runner"), { recursive: true, force: true });
        const values = { ...unset, ...given };
        return (await WorkflowFile.read(file)).run({ folder, env, values });
      }
      const expiring = (expirationDays: number) => ({
        name: "logs",
        settings: { lifecycleRules: [{ id: "old", expirationDays }] },
      });
      const losses = [...removals, step("update", bucket, "logs", expiring(30), expiring(7))];

      it("plan in the same way with a local and a remote driver", async () => {
        const [local, remote] = [await WorkflowFile.read("up.yml"), await WorkflowFile.read("up-tls.yml")];
        assert.deepEqual([remote.queue(), remote.job("plan")], [local.queue(), local.job("plan")]);
      });

      it("lose data only in a manual run that names each bucket", async () => {
        const merged = await deploy("up.yml", losses);
        assert.deepEqual([merged.failed, merged.output["Up"]], ["Plan", undefined]);
        assert.match(merged.output["Plan"] ?? "", /::error::The plan loses data.*"Run workflow"/);
        assert.match(merged.summary, /bucket photos-3f9a is deleted[^]*bucket logs may expire sooner/);
        assert.equal((await deploy("up.yml", losses, byHand("photos-3f9a"))).failed, "Plan");
        const named = await deploy("up.yml", losses, byHand(" photos-3f9a, data-loss:logs"));
        assert.deepEqual([named.failed, named.output["Up"]], [undefined, "applied\n"]);
      });

      it("treat the names as text that exempts only data loss", async () => {
        const name = "Secret/creds";
        const secret = { namespace: "shop", name: "creds" };
        const disruption = [
          withStates(step("delete", "kubernetes:core/v1:Secret", "creds", {}), {
            before: { id: "shop/creds", custom: true },
          }),
          step("create", "pulumi-nodejs:dynamic/cosi/kubernetes:Secret", "app", undefined, secret),
        ];
        const names = `${name} a\t${name}\n${name}\u00a0${name},workload-disrupted:${name} "; touch ran; $(touch ran)`;
        const { failed, output, summary } = await deploy("up.yml", disruption, byHand(names));
        assert.deepEqual([failed, output["Plan"]?.includes("::error::")], ["Plan", false]);
        assert.match(summary, /failed:\*\* disrupted workloads\./);
        assert.ok(!fs.existsSync(path.join(folder, "ran")));
        const allowed = await reviewOf(
          ["-", "--fail-on", "workload-disrupted", "--allow", name],
          JSON.stringify({ steps: disruption }),
        );
        assert.equal(allowed.code, 0, "the name would exempt the finding without its prefix");
      });

      it("reject a manual run outside the default branch before anything else runs", async () => {
        for (const file of ["up.yml", "up-tls.yml", "rotate.yml", "drift.yml"]) {
          for (const ref of ["refs/heads/feature", "refs/tags/main"]) {
            const { failed, output } = await deploy(file, [], byHand("", ref));
            assert.deepEqual([failed, Object.keys(output)], ["Branch", ["Branch"]], `${file} on ${ref}`);
          }
        }
      });
    });

    it("review the result of a GitLab merge request, and fail on a conflict", async () => {
      const origin = path.join(parent.path, "origin");
      git(parent.path, ["init", "--quiet", "-b", "main", origin]);
      const commit = (branch: string, from: string[], file: string, text: string) => {
        git(origin, ["checkout", "--quiet", "-B", branch, ...from]);
        fs.writeFileSync(path.join(origin, file), text);
        git(origin, ["add", file]);
        git(origin, ["commit", "--quiet", "-m", `Write ${file}`]);
      };
      // A program from before the deployed buckets would delete them.
      commit("main", [], "preview.json", JSON.stringify({ steps: removals }));
      commit("readme", ["main"], "README.md", "Shop");
      commit("conflict", ["main"], "preview.json", "{}");
      commit(
        "main",
        ["main"],
        "preview.json",
        JSON.stringify({ steps: [step("same", bucket, "photos", photos, photos)] }),
      );

      const { variables, before_script: setUp = [] } = gitLabJob("review");
      const depth = variables?.["GIT_DEPTH"] === "0" ? [] : ["--depth=1"];
      const pipeline = (branch: string) => {
        const cwd = path.join(parent.path, branch);
        git(parent.path, [
          "clone",
          "--quiet",
          "--single-branch",
          ...depth,
          "-b",
          branch,
          `file://${origin}`,
          cwd,
        ]);
        git(cwd, ["checkout", "--quiet", "--detach"]);
        fs.mkdirSync(path.join(cwd, "node_modules"));
        linkCli(cwd);
        return runProgram("sh", ["-ec", [...setUp, gitLabScript("review")].join("\n")], {
          cwd,
          env: { ...env, STACK: "prod", CI_MERGE_REQUEST_TARGET_BRANCH_NAME: "main" },
        });
      };
      const [readme, conflict] = [await pipeline("readme"), await pipeline("conflict")];
      assert.deepEqual([readme.code, conflict.code], [0, 1], readme.text);
      assert.match(readme.text, /review passed:\*\* no findings/);
      assert.match(conflict.text, /CONFLICT.*preview\.json[^]*cannot be merged with main/);
      assert.doesNotMatch(conflict.text, /Storage review/);
    });
  });
});
