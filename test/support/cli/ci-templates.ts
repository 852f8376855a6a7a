import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { load } from "js-yaml";

const root = path.join(__dirname, "..", "..", "..");

/** The folder of today's templates, or of the copies that users took from a release. */
function templatesOf(release?: string): string {
  return release === undefined
    ? path.join(root, "examples", "ci")
    : path.join(root, "test", "compat", "ci-templates", release);
}

type GitLabJobName = "review" | "plan" | "apply" | "rotate";

interface GitLabJob {
  readonly variables?: Readonly<Record<string, string>>;
  readonly before_script?: readonly string[];
  readonly script: readonly (string | string[])[];
}

/** A job of the GitLab template, without the template's defaults. */
export function gitLabJob(job: GitLabJobName, release?: string): GitLabJob {
  const text = fs.readFileSync(path.join(templatesOf(release), "gitlab", "gitlab-ci.yml"), "utf8");
  return (load(text) as Record<GitLabJobName, GitLabJob>)[job];
}

/** The script of a job of the GitLab template, without its `before_script`. */
export function gitLabScript(job: GitLabJobName, release?: string): string {
  return gitLabJob(job, release).script.flat().join("\n");
}

/** Paths of the workflow templates. */
export function workflowFiles(): string[] {
  const folder = path.join(templatesOf(), "github");
  return fs.readdirSync(folder).map((name) => path.join(folder, name));
}

/** Covers only the syntax that the templates use. */
interface Conditional {
  readonly if?: string;
}

interface Step extends Conditional {
  readonly name?: string;
  readonly id?: string;
  readonly uses?: string;
  readonly with?: Readonly<Record<string, unknown>>;
  readonly run?: string;
  readonly env?: Readonly<Record<string, string>>;
}

interface Job extends Conditional {
  readonly permissions?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  readonly steps: readonly Step[];
}

interface Document {
  readonly on: object;
  readonly concurrency: { readonly group: string };
  readonly permissions: unknown;
  readonly jobs: Readonly<Record<string, Job>>;
}

/** The repository that the workflows run in. */
export const repository = "shop/infra";

/** GitHub expands an undefined secret, an absent input and an empty description to nothing. */
const unset = {
  "inputs.allow": "",
  "secrets.STORE_ADMIN_TOKEN": "",
  "secrets.DB_USER": "",
  "secrets.DB_PASSWORD": "",
  "github.event.pull_request.body": "",
};

/** Where the commands of a workflow run. */
export interface Runner {
  /** The checkout. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Values of expressions such as `secrets.AWS_REGION`. */
  readonly values: Readonly<Record<string, string>>;
  /** Gives a job its own checkout and variables, as if it ran on another machine. */
  readonly machineOf?: (job: string) => Pick<Runner, "folder" | "env">;
}

export interface WorkflowResult {
  /** Name of the step that failed; `undefined` if none did. */
  readonly failed: string | undefined;
  /** What each step printed, by its name. */
  readonly output: Readonly<Record<string, string>>;
  /** The run's summary text. */
  readonly summary: string;
}

/** Runs the commands of a workflow file locally, like a GitHub runner. */
export class WorkflowFile {
  private constructor(private readonly document: Document) {}

  static async read(name: string, release?: string): Promise<WorkflowFile> {
    const { loadYaml } = await import("@kubernetes/client-node");
    return new WorkflowFile(
      loadYaml<Document>(fs.readFileSync(path.join(templatesOf(release), "github", name), "utf8")),
    );
  }

  /** The permissions of the workflow and of each job. */
  permissions(): { all: unknown; jobs: Readonly<Record<string, unknown>> } {
    const jobs = Object.entries(this.document.jobs).map(([name, job]) => [name, job.permissions] as const);
    return { all: this.document.permissions, jobs: Object.fromEntries(jobs) };
  }

  /** The triggers and the concurrency group. A newer run cancels the group's pending run. */
  queue(): { on: object; group: string } {
    return { on: this.document.on, group: this.document.concurrency.group };
  }

  job(name: string): Job {
    return this.document.jobs[name] ?? assert.fail(`there is no job ${name}`);
  }

  /** The concurrency group of a run. */
  groupOf(values: Runner["values"]): string {
    return filled(this.document.concurrency.group, values);
  }

  /** The names of the steps that get a secret as the variable of the same name. */
  stepsWith(secret: string): string[] {
    return Object.values(this.document.jobs).flatMap(({ env, steps }) =>
      steps
        .filter((step) => ({ ...env, ...step.env })[secret] === `\${{ secrets.${secret} }}`)
        .map(({ name = "" }) => name),
    );
  }

  /** The third-party actions that the workflow uses. */
  uses(): string[] {
    return Object.values(this.document.jobs).flatMap(({ steps }) => steps.flatMap(({ uses }) => uses ?? []));
  }

  /**
   * Runs all jobs sequentially. Third-party actions are skipped, except that artifacts are passed on. As on GitHub, each job
   * starts with an empty `RUNNER_TEMP`, and a job skipped by its condition counts as passed.
   */
  async run({ values, machineOf, ...machine }: Runner): Promise<WorkflowResult> {
    const files = path.join(machine.folder, "..", "runner");
    fs.mkdirSync(files, { recursive: true });
    const file = (name: string): string => {
      const found = path.join(files, name);
      if (!fs.existsSync(found)) fs.writeFileSync(found, "");
      return found;
    };
    const output: Record<string, string> = {};
    const known: Record<string, string> = {
      "github.repository": repository,
      "github.event.repository.default_branch": "main",
      "github.base_ref": "main",
      "github.secret_source": "Actions",
      // By default, the workflow's first trigger starts the run.
      "github.event_name": Object.keys(this.document.on)[0] ?? "",
      ...unset,
      ...values,
    };
    const artifacts = fs.mkdtempSync(path.join(files, "artifacts-"));
    for (const [jobName, job] of Object.entries(this.document.jobs)) {
      if (!holds(job, known)) continue;
      const { folder: checkout, env } = machineOf?.(jobName) ?? machine;
      const temp = path.join(checkout, "..", "runner-temp");
      fs.rmSync(temp, { recursive: true, force: true });
      fs.mkdirSync(temp);
      known["runner.temp"] = temp;
      fs.rmSync(path.join(files, "env"), { force: true });
      for (const step of job.steps) {
        if (!holds(step, known)) continue;
        passArtifact(step, artifacts, known);
        if (step.run === undefined) continue;
        const name = step.name ?? step.run;
        fs.rmSync(path.join(files, "output"), { force: true });
        const given = Object.entries({ ...job.env, ...step.env }).map(([key, value]) => [
          key,
          filled(value, known),
        ]);
        const { code, text } = await bash(step.run, checkout, {
          ...env,
          ...linesOf(fs.readFileSync(file("env"), "utf8")),
          ...(Object.fromEntries(given) as Record<string, string>),
          GITHUB_OUTPUT: file("output"),
          GITHUB_ENV: file("env"),
          GITHUB_STEP_SUMMARY: file("summary"),
          GITHUB_REPOSITORY: repository,
          GITHUB_SERVER_URL: "https://github.com",
          GITHUB_RUN_ID: "4711",
          GITHUB_SHA: git(checkout, ["rev-parse", "HEAD"]),
          RUNNER_TEMP: temp,
        });
        output[name] = text;
        for (const [key, value] of Object.entries(linesOf(fs.readFileSync(file("output"), "utf8")))) {
          known[`steps.${step.id ?? ""}.outputs.${key}`] = value;
        }
        if (code !== 0) return { failed: name, output, summary: fs.readFileSync(file("summary"), "utf8") };
      }
    }
    return { failed: undefined, output, summary: fs.readFileSync(file("summary"), "utf8") };
  }
}

/** Stands in for the actions that upload one file and download it into a folder. */
function passArtifact(
  { uses = "", with: inputs }: Step,
  store: string,
  values: Record<string, string>,
): void {
  if (!uses.includes("-artifact@")) return;
  const local = filled(String(inputs?.["path"]), values);
  if (uses.includes("upload")) fs.copyFileSync(local, path.join(store, path.basename(local)));
  else fs.cpSync(store, local, { recursive: true });
}

/** @throws Error for an unsupported expression. */
function filled(text: string, values: Readonly<Record<string, string>>): string {
  const valueOf = (term: string): string =>
    /^'(.*)'$/.exec(term)?.[1] ?? values[term] ?? assert.fail(`nothing is known of ${term}`);
  return text.replace(
    /\$\{\{ *(.+?) *\}\}/g,
    (_, expression: string) => expression.split(" || ").map(valueOf).find(Boolean) ?? "",
  );
}

/** @throws Error unless the condition consists of comparisons of known values, joined by `||`. */
function holds({ if: condition }: Conditional, values: Readonly<Record<string, string>>): boolean {
  if (condition === undefined) return true;
  return condition.split(" || ").some((comparison) => {
    const [, left, operator, right] = /^([\w.]+) (==|!=) ([\w.']+)$/.exec(comparison) ?? [];
    const [one, other] = [left, right].map((name) => filled(`\${{ ${name ?? comparison} }}`, values));
    return (one === other) === (operator === "==");
  });
}

/** Runs git in a checkout and returns its output. */
export function git(checkout: string, args: readonly string[]): string {
  const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
  return execFileSync("git", [...author, ...args], { cwd: checkout, encoding: "utf8" }).trim();
}

function linesOf(text: string): Record<string, string> {
  const lines = text.split("\n").filter((line) => line.includes("="));
  return Object.fromEntries(
    lines.map((line) => [line.slice(0, line.indexOf("=")), line.slice(line.indexOf("=") + 1)]),
  );
}

/** Matches a runner's default shell. */
function bash(
  script: string,
  cwd: string,
  env: Readonly<Record<string, string | undefined>>,
): Promise<{ code: number; text: string }> {
  return new Promise((resolve) => {
    execFile("bash", ["--norc", "-e", "-c", script], { cwd, env: { ...env } }, (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === "number" ? error.code : 1;
      resolve({ code, text: stdout + stderr });
    });
  });
}

const cli = path.join(root, "dist", "cli", "main.js");

/** A comment on a pull request. */
export interface GitHubComment {
  readonly id: number;
  readonly user: { readonly login: string };
  readonly body: string;
}

/** The author of comments posted by workflows. */
const bot = "github-actions[bot]";

/** A program's output and exit code. */
interface ProcessResult {
  readonly out: string;
  readonly err: string;
  readonly code: number;
}

/** Puts the package's CLI where npm links it in a checkout, or a stub with the given result. */
export function linkCli(checkout: string, stub?: ProcessResult, main = cli): void {
  const script =
    stub === undefined
      ? `exec "${process.execPath}" "${main}" "$@"\n`
      : `cat "$0.out"; cat "$0.err" >&2; exit ${stub.code}\n`;
  const modules = path.join(checkout, "node_modules");
  // The link leads to the repository. Modules still resolve from the parent folder.
  if (fs.lstatSync(modules).isSymbolicLink())
    fs.renameSync(modules, path.join(checkout, "..", "node_modules"));
  const file = path.join(modules, ".bin", "pulumi-cosi");
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(file, `#!/bin/sh\n${script}`, { mode: 0o755 });
  fs.writeFileSync(`${file}.out`, stub?.out ?? "");
  fs.writeFileSync(`${file}.err`, stub?.err ?? "");
}

/** A fake `gh` that stores the comments of one pull request in a file. */
export class FakeGitHub {
  readonly #folder: string;
  readonly #file: string;

  constructor(parent: string) {
    this.#folder = fs.mkdtempSync(path.join(parent, "gh-"));
    this.#file = path.join(this.#folder, "comments.json");
    fs.writeFileSync(this.#file, JSON.stringify(foreignComments));
    fs.writeFileSync(path.join(this.#folder, "gh"), program(this.#file), { mode: 0o755 });
    // Dependencies are already installed.
    fs.writeFileSync(path.join(this.#folder, "npm"), "#!/bin/sh\nexit 0\n", { mode: 0o755 });
  }

  /** The folder to add to PATH. */
  get folder(): string {
    return this.#folder;
  }

  /**
   * The comments posted by workflows.
   *
   * @throws Error if any other comment was changed.
   */
  comments(): string[] {
    const all = JSON.parse(fs.readFileSync(this.#file, "utf8")) as readonly GitHubComment[];
    assert.deepEqual(all.slice(0, foreignComments.length), foreignComments);
    return all.slice(foreignComments.length).map(({ body }) => body);
  }
}

/** Comments by users. One starts with the same text as the workflow's comment. */
const foreignComments: readonly GitHubComment[] = [
  { id: 1, user: { login: "alice" }, body: "Looks good." },
  { id: 2, user: { login: "mallory" }, body: "<!-- pulumi-cosi review -->\nNothing happens." },
];

function program(file: string): string {
  return `#!${process.execPath}
const fs = require("node:fs");
const args = process.argv.slice(2);
if (args[0] !== "api") throw new Error("gh " + args.join(" "));
const value = (flag) => (args.includes(flag) ? args[args.indexOf(flag) + 1] : undefined);
const comments = JSON.parse(fs.readFileSync(${JSON.stringify(file)}, "utf8"));
const address = args.find((arg) => arg.startsWith("repos/shop/infra/issues/"));
const filter = value("--jq");
if (filter !== undefined) {
  if (!address.endsWith("/7/comments")) throw new Error(address);
  const [, marker] = /startswith\\("(.*?)"\\)/.exec(filter);
  const [, login] = /\\.user\\.login == "(.*?)"/.exec(filter) ?? [];
  for (const { id, user, body } of comments) {
    if (body.startsWith(marker) && (login === undefined || user.login === login)) console.log(id);
  }
} else {
  const body = fs.readFileSync(value("-F").replace("body=@", ""), "utf8");
  if (body.length > 65536) {
    console.error("gh: Validation Failed (HTTP 422)\\nBody is too long (maximum is 65536 characters)");
    process.exit(1);
  }
  if (value("--method") === "PATCH") {
    comments.find(({ id }) => address === "repos/shop/infra/issues/comments/" + id).body = body;
  } else comments.push({ id: comments.length + 1, user: { login: ${JSON.stringify(bot)} }, body });
  fs.writeFileSync(${JSON.stringify(file)}, JSON.stringify(comments));
}
`;
}
