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
import { printedLine } from "../../support/cli/review";
import { Page } from "../../support/docs/page";
import { runProgram } from "../../support/packaging/installed-package";

/** Prints the checkout's preview.json, and saves it as the plan. An update prints failure.log, if that exists. The error is that of Pulumi 3.274. */
const fakePulumi = `#!/bin/sh
if [ "$1" = up ] && [ -f failure.log ]; then cat failure.log; exit 1; fi
if [ "$1" = up ]; then echo applied; exit; fi
if [ -n "$CI" ] && [ -z "$PULUMI_ACCESS_TOKEN" ]; then
  echo 'error: PULUMI_ACCESS_TOKEN must be set for login during non-interactive CLI sessions' >&2
  exit 3
fi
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

  it("may only read the repository, except one that may also write to its pull request", async () => {
    for (const file of workflowFiles()) {
      const { all, jobs } = (await WorkflowFile.read(path.basename(file))).permissions();
      assert.deepEqual(all, {}, file);
      for (const [name, permissions] of Object.entries(jobs)) {
        const comment = file.endsWith("preview.yml") ? { "pull-requests": "write" } : {};
        assert.deepEqual(permissions, { contents: "read", ...comment }, `${file}: ${name}`);
      }
    }
  });

  it("share a concurrency group only if the newer run deploys everything the cancelled run would have", async () => {
    const queues = new Map<string, object[]>();
    for (const file of workflowFiles()) {
      const { on, group } = (await WorkflowFile.read(path.basename(file))).queue();
      queues.set(group, [...(queues.get(group) ?? []), on]);
    }
    assert.ok([...queues.values()].some((events) => events.length > 1));
    for (const [group, [first, ...more]] of queues) {
      for (const on of more) {
        assert.deepEqual(on, first, group);
        assert.deepEqual(Object.keys(on), ["push", "workflow_dispatch"], group);
        assert.match(group, /github\.ref/);
      }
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
    const line = "Allow: data-loss:photos-3f9a, orphaned-data:orders-81c2";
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

    const setPreview = (steps: readonly object[]) => {
      fs.writeFileSync(path.join(folder, "preview.json"), JSON.stringify({ steps }));
    };
    const pullRequest = {
      "secrets.PULUMI_ACCESS_TOKEN": "",
      "secrets.KUBECONFIG_REVIEW": "",
      "github.token": "t0ken",
      "github.event.pull_request.number": "7",
      "github.event.pull_request.head.repo.full_name": repository,
      "github.event.pull_request.head.sha": "abc",
    };
    const gitLab = (script: string, variables: Record<string, string>, cwd = folder) =>
      runProgram("sh", ["-ec", script], { cwd, env: { ...env, STACK: "prod", ...variables } });

    /** Runs both templates, which must agree. Returns GitHub's comment and GitLab's log. */
    async function review(
      verdict: "passes" | "fails",
      description: string,
      steps: readonly object[] = removals,
      release?: string,
    ): Promise<{ comment: string; log: string }> {
      setPreview(steps);
      const values = { ...pullRequest, "github.event.pull_request.body": description };
      const { failed } = await (await WorkflowFile.read("preview.yml", release)).run({ folder, env, values });
      const { code, text } = await gitLab(gitLabScript("review", release), {
        CI_MERGE_REQUEST_DESCRIPTION: description,
      });
      assert.deepEqual([failed, code], verdict === "passes" ? [undefined, 0] : ["Verdict", 1], text);
      return { comment: github.comments().join(), log: text };
    }

    const secrets = [
      "PULUMI_ACCESS_TOKEN",
      "KUBECONFIG",
      "KUBECONFIG_REVIEW",
      "STORE_ACCESS_KEY_ID",
      "STORE_SECRET_ACCESS_KEY",
    ];
    const unset = Object.fromEntries(secrets.map((name) => [`secrets.${name}`, ""]));
    const byHand = (allow: string, ref = "refs/heads/main") => ({
      "github.event_name": "workflow_dispatch",
      "github.ref": ref,
      "inputs.allow": allow,
    });
    async function deploy(file: string, steps: readonly object[], given = {}, release?: string) {
      setPreview(steps);
      fs.rmSync(path.join(parent.path, "runner"), { recursive: true, force: true });
      const values = { ...unset, ...given };
      return (await WorkflowFile.read(file, release)).run({ folder, env, values });
    }

    const deletion = (name: string) => [step("delete", bucket, name, { name, deletionPolicy: "Delete" })];
    const publication = (name: string) => [
      step("update", bucket, name, { name }, { name, settings: { publicRead: true } }),
    ];
    const disruption = (name: string) => [
      withStates(step("delete", "kubernetes:core/v1:Secret", name, {}), {
        before: { id: `shop/${name}`, custom: true },
      }),
      step("create", "pulumi-nodejs:dynamic/cosi/kubernetes:Secret", name, undefined, {
        namespace: "shop",
        name,
      }),
    ];
    const changes: Record<string, (name: string) => object[]> = {
      "data-loss": deletion,
      "orphaned-data": (name) => [step("delete", bucket, name, { name, deletionPolicy: "Retain" })],
      "workload-disrupted": disruption,
      "access-widening": publication,
    };
    const failOn = (script: string) => /--fail-on (\S+)/.exec(script)?.[1]?.split(",") ?? [];

    for (const category of failOn(gitLabScript("review"))) {
      it(`accept ${category} with the printed line, and only for its object`, async () => {
        const change = changes[category] ?? assert.fail("add a change in this category");
        const [own, both] = [change("shop_orders"), [...change("shop_orders"), ...change("logs")]];
        const { comment, log } = await review("fails", "", own);
        const printed = printedLine(comment);
        assert.match(printed, new RegExp(`^Allow: ${category}:\\S*shop_orders$`));
        assert.equal(printedLine(log), printed);

        const accepted = await review("passes", `${printed}\r\n\r\nThis is deliberate.`, own);
        assert.match(accepted.comment, /^<!--.*-->\n## Accepted: .*\n\n- .*shop\\_orders.*Reason: /);
        const pushed = await review("fails", printed, both);
        assert.equal(
          printedLine(pushed.comment),
          `${printed}, ${printed.slice(7).replace("shop_orders", "logs")}`,
        );

        const manual = byHand(printed);
        const merged = await deploy("up.yml", own);
        const stops = ["data-loss", "workload-disrupted"].includes(category);
        assert.equal(merged.failed, stops ? "Plan" : undefined);
        if (stops) {
          assert.equal(printedLine(merged.summary), printed);
          assert.equal((await deploy("up.yml", both, manual)).failed, "Plan");
          assert.equal((await deploy("up.yml", own, manual)).output["Up"], "applied\n");
        }

        const plan = (steps: readonly object[], ALLOW: string) => {
          setPreview(steps);
          return gitLab(`${gitLabScript("plan")}\n${gitLabScript("apply")}`, { ALLOW });
        };
        if (stops) {
          const [stopped, other] = [await plan(own, ""), await plan(both, printed)];
          assert.deepEqual([stopped.code, printedLine(stopped.text), other.code], [1, printed, 1]);
        }
        assert.match((await plan(own, printed)).stdout, /applied\n$/);
      });
    }

    it("fail a pull request on the same categories on GitHub and GitLab", async () => {
      const { steps } = (await WorkflowFile.read("preview.yml")).job("preview");
      assert.deepEqual(failOn(steps.map(({ run }) => run).join()), Object.keys(changes));
      assert.deepEqual(failOn(gitLabScript("review")), Object.keys(changes));
    });

    it("treat a description as text, and say why its line cannot be read", async () => {
      const { comment, log } = await review("fails", `${line} <!-- "$(touch ran)" \`touch ran\` -->`);
      for (const text of [comment, log]) {
        assert.match(text, /first line cannot be read.*It contains "\\<"/);
        assert.doesNotMatch(text, /Accepted|touch/);
      }
      assert.ok(!fs.existsSync(path.join(folder, "ran")));
    });

    it("keep the line in a comment that is too long for all findings", async () => {
      const steps = Array.from({ length: 600 }, (_, index) => deletion(`photos-of-customer-${index}`)).flat();
      const { comment, log } = await review("fails", "", steps);
      assert.match(comment, /\n```\n\n\*\*Truncated/);
      assert.match(comment, /review failed:[^]*bucket photos-of-customer-\d+ is deleted/);
      assert.equal(printedLine(comment), printedLine(log));
      await review("passes", printedLine(comment), steps);
    });

    for (const release of ["0.11.0", "0.12.0", "0.13.0"]) {
      it(`keep working as users copied them from release ${release}`, async () => {
        const steps = deletion("photos-3f9a");
        const printed = printedLine((await review("fails", "", steps, release)).comment);
        await review("passes", printed, steps, release);

        const manual = (allow: string, names = "") =>
          deploy("up.yml", steps, { ...byHand(allow), "inputs.allow_data_loss": names }, release);
        assert.equal((await manual(printed)).output["Up"], "applied\n");
        const jobs = `${gitLabScript("plan", release)}\n${gitLabScript("apply", release)}`;
        assert.match((await gitLab(jobs, { ALLOW: printed })).stdout, /applied\n$/);
        if (release !== "0.11.0") return;
        // Their second input accepts nothing any more. The review says why, and prints the line for the first one.
        const named = await manual("", "photos-3f9a");
        assert.deepEqual([named.failed, printedLine(named.summary)], ["Plan", printed]);
        assert.match(named.summary, /cannot be read.*It must start with "Allow:"/);
      });
    }

    it("fail a job without secrets with the cause, and pass once a member has pushed its commits", async () => {
      setPreview([]);
      const workflow = await WorkflowFile.read("preview.yml");
      const run = (given: object) =>
        workflow.run({ folder, env: { ...env, CI: "true" }, values: { ...pullRequest, ...given } });
      const advice = /Dependabot gets no secrets.* push its commits to a new branch/;
      const { failed, output } = await run({ "github.secret_source": "Dependabot" });
      assert.deepEqual([failed, Object.keys(output)], ["Secrets", ["Secrets"]]);
      assert.match(output["Secrets"] ?? "", advice);

      assert.equal((await run({})).failed, "Verdict");
      const job = await gitLab(gitLabScript("review"), { CI: "true" });
      assert.equal(job.code, 3);
      for (const text of [github.comments().join(), job.text]) {
        assert.match(text, /This job has no PULUMI_ACCESS_TOKEN/);
        assert.match(text, advice);
      }
      assert.equal((await run({ "secrets.PULUMI_ACCESS_TOKEN": "t0ken" })).failed, undefined);
    });

    it("pass in a merge queue without a review", async () => {
      const values = { "github.event_name": "merge_group" };
      const { failed, output } = await (await WorkflowFile.read("preview.yml")).run({ folder, env, values });
      assert.deepEqual([failed, output], [undefined, {}]);
    });

    describe("in a deployment,", () => {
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
        assert.match(merged.summary, /bucket photos-3f9a is deleted[^]*bucket logs may expire sooner/);
        assert.equal((await deploy("up.yml", losses, byHand("Allow: data-loss:photos-3f9a"))).failed, "Plan");
        const named = await deploy(
          "up.yml",
          losses,
          byHand(" Allow: data-loss:photos-3f9a,\tdata-loss:logs"),
        );
        assert.deepEqual([named.failed, named.output["Up"]], [undefined, "applied\n"]);
      });

      it("take the input as text", async () => {
        const { failed } = await deploy("up.yml", losses, byHand(`${line} "; touch ran; $(touch ran)`));
        assert.equal(failed, "Plan");
        assert.ok(!fs.existsSync(path.join(folder, "ran")));
      });

      it("handle a failed update in the same way in every job", async () => {
        const scripts = [gitLabScript("apply"), gitLabScript("rotate")];
        for (const [file, job] of [
          ["up.yml", "apply"],
          ["up-tls.yml", "apply"],
          ["rotate.yml", "rotate"],
        ] as const)
          scripts.push((await WorkflowFile.read(file)).job(job).steps.at(-1)?.run ?? "");
        const filters = scripts.map((script) => /awk '[^']+'/.exec(script)?.[0] ?? assert.fail(script));
        assert.equal(new Set(filters).size, 1);
      });

      it("print the real error last, and fail", async () => {
        const cause =
          "  cosi:Driver (store):\n    error: [WrongDriver] Correct it.\n    \n       index.ts:37\n\n";
        const cancelled = (name: string) =>
          `  cosi:Bucket (${name}):\n    error: expected resource operations for ${name} but none were seen\n\n`;
        const ofStack = "  pulumi:pulumi:Stack (shop):\n    Waiting.\n    error: update failed\n\n";
        for (const [log, last] of [
          [
            `Diagnostics:\n${cancelled("a")}${cause}${cancelled("b")}${ofStack}Resources:\n    3 errored\n`,
            cause,
          ],
          [
            `Diagnostics:\n${cancelled("a")}`,
            "    error: expected resource operations for a but none were seen\n",
          ],
          ["error: the stack is locked\n", "error: the stack is locked\n"],
        ] as const) {
          fs.writeFileSync(path.join(folder, "failure.log"), log);
          const { failed, output } = await deploy("up.yml", []).finally(() => {
            fs.rmSync(path.join(folder, "failure.log"));
          });
          assert.deepEqual([failed, output["Up"]], ["Up", `${log}The update failed:\n${last}`]);
        }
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

    describe("for a branch that is older than a deployed bucket,", () => {
      let origin: string;
      before(() => {
        origin = path.join(parent.path, "origin");
        git(parent.path, ["init", "--quiet", "-b", "main", origin]);
        const commit = (branch: string, from: string[], file: string, text: string) => {
          git(origin, ["checkout", "--quiet", "-B", branch, ...from]);
          fs.writeFileSync(path.join(origin, file), text);
          git(origin, ["add", file]);
          git(origin, ["commit", "--quiet", "-m", `Write ${file}`]);
        };
        // A program from before the deployed buckets would delete them.
        commit("main", [], "preview.json", JSON.stringify({ steps: removals }));
        commit("older", ["main"], "NOTES.md", "Shop");
        commit("readme", ["main"], "README.md", "Shop");
        commit("conflict", ["main"], "preview.json", JSON.stringify({ steps: [] }));
        const deployed = [step("same", bucket, "photos", photos, photos)];
        commit("main", ["main"], "preview.json", JSON.stringify({ steps: deployed }));
      });

      function checkOut(branch: string, options: readonly string[]): string {
        const cwd = fs.mkdtempSync(path.join(parent.path, `${branch}-`));
        git(parent.path, ["clone", "--quiet", ...options, "-b", branch, `file://${origin}`, cwd]);
        git(cwd, ["checkout", "--quiet", "--detach"]);
        fs.mkdirSync(path.join(cwd, "node_modules"));
        linkCli(cwd);
        return cwd;
      }
      function mergeRequest(source: string, target: string, sourceProject = "7") {
        const { variables, before_script: setUp = [] } = gitLabJob("review");
        const depth = variables?.["GIT_DEPTH"] === "0" ? [] : ["--depth=1"];
        return gitLab(
          [...setUp, gitLabScript("review")].join("\n"),
          {
            CI_MERGE_REQUEST_TARGET_BRANCH_NAME: target,
            CI_DEFAULT_BRANCH: "main",
            CI_MERGE_REQUEST_PROJECT_ID: "7",
            CI_MERGE_REQUEST_SOURCE_PROJECT_ID: sourceProject,
          },
          checkOut(source, ["--single-branch", ...depth]),
        );
      }
      /** GitHub checks out the merge with the base branch, for which that branch stands here. */
      async function pullRequestInto(base: string) {
        const values = { ...pullRequest, "github.base_ref": base };
        return (await WorkflowFile.read("preview.yml")).run({ folder: checkOut(base, []), env, values });
      }

      it("report no finding, whichever branch is the target", async () => {
        for (const target of ["main", "older"]) {
          const { code, text } = await mergeRequest("readme", target);
          assert.equal(code, 0, text);
          assert.match(text, /review passed:\*\* no findings/);
        }
        assert.equal((await pullRequestInto("older")).failed, undefined);
      });

      it("fail a merge request from a fork with the cause, before it fetches or runs anything", async () => {
        const { code, text } = await mergeRequest("readme", "not-in-the-fork", "8");
        assert.equal(code, 1);
        assert.match(text, /^A merge request from a fork .* push its commits to a new branch[^\n]*\n$/);
      });

      it("fail on a conflict with GitLab's target", async () => {
        const { code, text } = await mergeRequest("conflict", "main");
        assert.equal(code, 1);
        assert.match(text, /CONFLICT.*preview\.json[^]*cannot be merged with main/);
        assert.doesNotMatch(text, /Storage review/);
      });

      it("review without the default branch if the target conflicts with it, and say so", async () => {
        const [job, workflow] = [await mergeRequest("readme", "conflict"), await pullRequestInto("conflict")];
        assert.deepEqual([job.code, workflow.failed], [0, undefined]);
        for (const text of [job.text, Object.values(workflow.output).join()])
          assert.match(text, /cannot be merged with main, so the review may report[^]*review passed/);
      });
    });
  });
});
