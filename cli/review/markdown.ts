import { printable } from "../printable";
import { headings, type Finding, type Rename, type ReportedFinding } from "./finding";
import type { Review } from "./review";

/**
 * Renders a pull-request comment: a verdict, a table of categories, then one line per finding.
 *
 * @param failing The findings that match `--fail-on` and not `--allow`.
 */
export function renderMarkdown({ findings, counts }: Review, failing: readonly Finding[] = []): string {
  const groups = [...Map.groupBy(findings, ({ category }) => category)];
  const rows = groups.map(
    ([category, own]) => `| ${headings[category]} | ${own.length} | ${resourceList(own)} |`,
  );
  const table = ["| Change | Findings | Resources |", "|---|--:|---|", ...rows].join("\n");
  const steps = Object.entries(counts).map(([op, count]) => `${count} to ${escaped(op)}`);
  const blocks = [
    verdict(findings, failing),
    ...(rows.length === 0 ? [] : [table]),
    ...groups.map(([category, own]) => `## ${headings[category]}\n\n${own.map(line).join("\n")}`),
    `Pulumi resources: ${steps.join(", ") || "no changes"}.`,
  ];
  return `${blocks.join("\n\n")}\n`;
}

function verdict(findings: readonly Finding[], failing: readonly Finding[]): string {
  const list = (some: readonly Finding[]): string =>
    [...new Set(some.map(({ category }) => headings[category].toLowerCase()))].join(", ");
  if (failing.length > 0) return `**Storage review failed:** ${list(failing)}.`;
  const risks = findings.filter(
    ({ category }) => category !== "credential-minted" && category !== "credential-rotated",
  );
  if (risks.length > 0) return `**Storage review needs attention:** ${list(risks)}.`;
  return `**Storage review passed:** ${findings.length === 0 ? "no findings" : `only ${list(findings)}`}.`;
}

const maxListed = 3;

function resourceList(findings: readonly ReportedFinding[]): string {
  const names = [...new Set(findings.map(({ declaredAs }) => escaped(declaredAs)))];
  return (
    names.slice(0, maxListed).join(", ") +
    (names.length > maxListed ? ` and ${names.length - maxListed} more` : "")
  );
}

function line(finding: ReportedFinding): string {
  const { declaredAs, what, why, policy, rename } = finding;
  const advice = rename === undefined ? "" : ` ${aliasAdvice(rename)}`;
  const byPolicy = policy === undefined ? "" : ` (policy ${policy})`;
  return `- **${escaped(declaredAs)}**${location(finding)}: ${escaped(what)}${byPolicy}. Reason: ${escaped(why)}.${advice}`;
}

function location({ store, driver }: ReportedFinding): string {
  if (store !== undefined) return ` at ${escaped(store)}`;
  // Placeholders, such as "(unknown driver)", are in parentheses.
  return driver.startsWith("(") ? "" : ` (driver ${escaped(driver)})`;
}

function aliasAdvice({ to, option, pythonOption }: Rename): string {
  const code = (text: string) => (text.includes("`") ? escaped(text) : `\`${printable(text)}\``);
  const python = pythonOption === undefined ? "" : ` (in Python, ${code(pythonOption)})`;
  return `If it is now ${to.map(escaped).join(" or ")}, add the resource option ${code(option)}${python} there to keep it.`;
}

/** Prevents names from becoming markup, links or mentions. A backslash does not stop a GitHub mention. */
function escaped(text: string): string {
  return printable(text.replace(/\s+/g, " "))
    .replace(/[\\`*_~[\]<>|#&$]/g, (character) => `\\${character}`)
    .replace(/:(?=\/\/)|(?<=www)\./gi, (character) => `\\${character}`)
    .replaceAll("@", "@<!-- -->");
}
