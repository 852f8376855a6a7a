import type { Leftover } from "./cleanup";
import type { LineStatus, Report, ReportLine } from "./report";
import { recommendationSection } from "./requirements/requirement";
import { testedContract, type TestedContract } from "./tested-contract";

type Group = LineStatus | "partial";

const groups: readonly { readonly status: Group; readonly heading: string }[] = [
  { status: "pass", heading: "PASS" },
  { status: "partial", heading: "PARTIAL" },
  { status: "skipped", heading: "SKIPPED" },
  { status: "warning", heading: "WARNING" },
  { status: "fail", heading: "FAIL" },
];

/** A passed requirement has a reason if a part of it was not verified. */
const groupOf = ({ status, reason }: ReportLine): Group =>
  status === "pass" && reason !== null ? "partial" : status;

const indent = "            ";

/** Formats the report for a terminal, with failures last. */
export function reportText(report: Report): string {
  const contract = testedContract(report.contract);
  const blocks = groups.flatMap(({ status, heading }) => {
    const lines = report.lines.filter((line) => groupOf(line) === status);
    return lines.length === 0
      ? []
      : [[`${heading} (${lines.length})`, ...lines.map((line) => lineText(line, contract))].join("\n")];
  });
  const head = `Driver ${report.driver ?? "(no name)"} at ${report.target}, contract ${contract.name}`;
  return `${[head, summaryText(report, contract), ...blocks, leftoverText(report.leftovers, contract), verdictText(report)].filter((text) => text !== "").join("\n\n")}\n`;
}

function summaryText({ summary, incomplete }: Report, { list, probeFlag }: TestedContract): string {
  const { lifecycle, credentialsTested, suggestedOptions } = summary;
  const steps = Object.entries(lifecycle);
  const results = steps.every(([, result]) => result === "works")
    ? "works (create, grant, revoke, delete)"
    : steps.map(([step, result]) => `${step} ${result}`).join(", ");
  const none = incomplete === null ? "none found to be necessary" : "unknown, because the run is incomplete";
  const lines = [
    `Lifecycle:    ${results}`,
    `Credentials:  ${credentialsTested ? "tested against the backend" : `not tested (see ${probeFlag})`}`,
    `Options:      ${suggestedOptions.join("\n              ") || none}`,
  ];
  if (list === "cosi" && lifecycle.delete === "fails") {
    lines.push(
      "Note:         Some drivers read the Kubernetes Bucket object on revoke and delete, and this command creates none.",
      "              Use such a driver with objectstorage.BucketClaim or objectstorage.BucketMirror.",
    );
  }
  return lines.join("\n");
}

function lineText(line: ReportLine, { specification }: TestedContract): string {
  const { id, level, title, section, reason, problems } = line;
  const more = [
    ...(reason === null ? [] : [`${indent}${reason}`]),
    ...problems.flatMap(({ sent, answered, wanted, recommendation }) => [
      `${indent}sent      ${sent}`,
      `${indent}received  ${answered}`,
      `${indent}expected  ${wanted}`,
      `${indent}source    ${recommendation === true ? recommendationSection : `${specification}, ${section}`}`,
    ]),
  ];
  return [
    `  ${id}  ${section === recommendationSection ? "ADVICE" : level.padEnd(6)}  ${title}`,
    ...more,
  ].join("\n");
}

/** Lists the resources to delete manually. */
export function leftoverText(leftovers: readonly Leftover[], { object, backend }: TestedContract): string {
  if (leftovers.length === 0) return "";
  const lines = leftovers.map(({ kind, id, name, bucketId, deploymentId = bucketId, reason }) => {
    const of = deploymentId === undefined ? "" : ` of ${object} ${deploymentId}`;
    return `  ${kind} ${id ?? "(id unknown)"}${of}, created with the name ${name}\n${indent}${reason}`;
  });
  return [`NOT REMOVED (${leftovers.length}): delete these manually in the ${backend}`, ...lines].join("\n");
}

function verdictText({ lines, compliant, incomplete }: Report): string {
  const count = (status: Group): number => lines.filter((line) => groupOf(line) === status).length;
  const counts = groups.map(({ status, heading }) => `${count(status)} ${heading.toLowerCase()}`).join(", ");
  const failed = lines.filter(({ status }) => status === "fail").map(({ id }) => id);
  if (failed.length > 0) return `${counts}\nNot compliant: ${failed.join(", ")}`;
  if (compliant) return `${counts}\nCompliant: no MUST failed.`;
  return `${counts}\nNo verdict: ${incomplete ?? ""}`;
}
