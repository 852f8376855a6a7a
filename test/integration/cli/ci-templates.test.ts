import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { createRunFolder } from "../../../tools/local/run-folder";
import { languages, step } from "../../cli/review/steps";
import {
  FakeGitHub,
  git,
  gitLabScript,
  linkCli,
  repository,
  WorkflowFile,
  workflowFiles,
} from "../../support/cli/ci-templates";
import { Page } from "../../support/docs/page";
import { runProgram } from "../../support/packaging/installed-package";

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

  it("repeat the review when a description is edited", async () => {
    const { on } = (await WorkflowFile.read("preview.yml")).queue();
    assert.deepEqual(on, { pull_request: { types: ["opened", "edited", "synchronize", "reopened"] } });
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

    before(async () => {
      parent = await createRunFolder("ci-templates");
      folder = path.join(parent.path, "checkout");
      fs.mkdirSync(path.join(folder, "node_modules"), { recursive: true });
      git(folder, ["init", "--quiet"]);
      git(folder, ["commit", "--quiet", "--allow-empty", "-m", "Remove two buckets"]);
      linkCli(folder);
      github = new FakeGitHub(parent.path);
      fs.writeFileSync(path.join(github.folder, "pulumi"), "#!/bin/sh\ncat preview.json\n", { mode: 0o755 });
    });
    after(() => parent.remove());

    /** Runs both templates, which must agree. Returns GitHub's comment. */
    async function review(
      verdict: "passes" | "fails",
      description: string,
      steps = removals,
    ): Promise<string> {
      fs.writeFileSync(path.join(folder, "preview.json"), JSON.stringify({ steps }));
      const env = { PATH: [github.folder, process.env["PATH"]].join(path.delimiter) };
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
  });
});
