import type { Command } from "../command";
import { exitCodes } from "../exit-codes";
import { limitsText, maxStackMiB, readFileText } from "../input";
import { printable } from "../printable";
import { runPulumi, type PulumiTerminal } from "../run-pulumi";
import { parseStackArguments, readStackSource } from "../stack-source";
import { UsageError } from "../usage-error";
import { acceptanceOf, type Acceptance } from "./acceptance";
import { withoutAllowed } from "./allowed";
import { maxDescriptionMiB, readDescription } from "./description";
import { categories, type Category } from "./finding";
import { renderMarkdown } from "./markdown";
import { withoutConfiguredMoves } from "./left-data";
import { PreviewError, readConfiguredPreview, readPreview } from "./preview";
import { review } from "./review";

/** The categories that fail a review without `--fail-on`. */
const failingByDefault: readonly Category[] = [
  "data-loss",
  "orphaned-data",
  "workload-disrupted",
  "access-widening",
];

const help = `Usage: pulumi-cosi review [options] [file | - | -- <pulumi arguments>]

Summarize the data, credential and access changes in a preview as Markdown for a pull request.
Needs no driver and prints no secrets. It needs the cluster only if the preview does, as for a
helm.v4.Chart.

Examples:
  pulumi-cosi review                    Run pulumi preview in this directory
  pulumi-cosi review -- --refresh       Pass arguments to pulumi preview
  pulumi-cosi review preview.json       Read a saved preview
  pulumi preview --json --show-replacement-steps --show-sames | pulumi-cosi review -

Saved and piped previews need both --show flags. Without them, Pulumi omits some deletions,
the order of replacements and changes of resource options.

Options:
  --stack <name>             The stack (default: the current one)
  --fail-on <category,...>   Exit with 1 on findings in these categories (repeatable). With
                             "none", only report them. Default:
                             ${failingByDefault.join(",")}
  --allow <name,...>         Exempt buckets, deployments, accounts or workloads (Deployment/web)
                             from --fail-on. Qualify an ambiguous name as <name>@<driver> or
                             <category>:<name>
  --description <file>       Accept the findings that the first line of a pull request's
                             description names: "Allow: <category>:<name>, ...". A failed review
                             prints the line that would accept its findings (repeatable)
  --json                     Print JSON
  -h, --help                 Show this help

Categories:
${categories.map((category) => `  ${category}`).join("\n")}

${limitsText(maxStackMiB)}
Exit codes: 0 success, 1 a finding matches --fail-on, 2 invalid arguments, 3 the preview failed,
is unreadable or contains an unknown pulumi-cosi resource.
`;

const flags = {
  "fail-on": { type: "string", multiple: true },
  allow: { type: "string", multiple: true },
  description: { type: "string", multiple: true },
  json: { type: "boolean", default: false },
  help: { type: "boolean", short: "h", default: false },
} as const;

const incompleteWarning =
  "pulumi-cosi review: The preview omits unchanged resources or the steps of replacements. The review may be " +
  "incomplete unless you passed --show-replacement-steps and --show-sames.\n";

const noSecretsAdvice =
  "This job has no PULUMI_ACCESS_TOKEN, so it cannot preview the stack. A pull request from a fork or from Dependabot " +
  "gets no secrets: read it, then push its commits to a new branch of this repository and open a pull request from " +
  "there. Otherwise, define PULUMI_ACCESS_TOKEN as a repository secret on GitHub, or as a variable that is not " +
  "protected on GitLab.";

/** `pulumi-cosi review`. */
export const command: Command = {
  run: async (args, terminal) => {
    const { values, source } = parseStackArguments(args, flags);
    if (values.help) {
      terminal.out(help);
      return exitCodes.ok;
    }
    const failOn = parseFailOn(values["fail-on"]);
    const allow = (values.allow ?? []).flatMap((list) => list.split(/[\s,]+/)).filter((name) => name !== "");
    const descriptions = await Promise.all(
      (values.description ?? []).map(async (file) =>
        readDescription(await readFileText(file, maxDescriptionMiB)),
      ),
    );
    const { steps, leaveData } = readConfiguredPreview(
      ...(await readStackSource(source, terminal, runPreview)),
    );
    const result = review(steps);
    const hasUnchanged = steps.some(({ op, type }) => op === "same" && !type.startsWith("pulumi:"));
    const hasOrder = steps.every(({ op, order }) => op !== "replace" || order !== undefined);
    if (source.file !== undefined && !(hasUnchanged && hasOrder)) terminal.err(incompleteWarning);
    const matches = withoutConfiguredMoves(result.findings, steps, leaveData).filter(({ category }) =>
      failOn.includes(category),
    );
    const { left, problems } = withoutAllowed(matches, allow);
    const acceptance = descriptions.length === 0 ? undefined : acceptanceOf(descriptions, matches, left);
    const failing = left.filter((finding) => acceptance?.accepted.includes(finding) !== true);
    terminal.out(
      values.json ? `${JSON.stringify(result, undefined, 2)}\n` : renderMarkdown(result, failing, acceptance),
    );
    for (const problem of [...problems, ...(values.json ? plainMessages(acceptance) : [])])
      terminal.err(`pulumi-cosi review: ${printable(problem)}\n`);
    return failing.length > 0 ? exitCodes.found : exitCodes.ok;
  },
};

/** What the Markdown would say about the descriptions. */
function plainMessages(acceptance: Acceptance | undefined): string[] {
  const { problems = [], line } = acceptance ?? {};
  return [...problems, ...(line === undefined ? [] : [`This line accepts the findings:\n${line}`])];
}

function parseFailOn(lists: readonly string[] | undefined): readonly Category[] {
  if (lists === undefined) return failingByDefault;
  const names = lists.flatMap((list) => list.split(","));
  return names.every((name) => name.trim() === "none") ? [] : names.map(parseCategory);
}

function parseCategory(text: string): Category {
  const category = categories.find((each) => each === text.trim());
  if (category !== undefined) return category;
  throw new UsageError(
    `Invalid --fail-on category ${JSON.stringify(text)}. Use one of: ${categories.join(", ")}. ` +
      'To only report the findings, pass "none" alone.',
  );
}

/** Runs `pulumi preview --json` in the working directory and returns its output. @throws InputError */
export async function runPreview(args: readonly string[], terminal: PulumiTerminal): Promise<string> {
  const result = await runPulumi(
    ["preview", "--json", "--show-replacement-steps", "--show-sames", ...args],
    terminal,
    // The CLI serializes every checkpoint of a preview, and discards it. An update must never get this variable.
    { PULUMI_SKIP_CHECKPOINTS: "true" },
  );
  if (result.ok) return result.stdout;
  // With --json, errors are in the document. readPreview throws them.
  if (result.stdout.includes('"diagnostics"')) readPreview(result.stdout, "this folder");
  const lacksSecrets =
    Boolean(terminal.environment["CI"]) && result.problem.includes("PULUMI_ACCESS_TOKEN must be set");
  throw new PreviewError(lacksSecrets ? `${noSecretsAdvice}\n${result.problem}` : result.problem);
}
