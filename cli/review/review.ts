import { withCauses } from "./causes";
import { classFindings } from "./classes";
import { normalizeSteps, operatorFindings } from "./controller";
import { credentialFindings } from "./credentials";
import { dataFindings } from "./data";
import { databaseFindings } from "./databases";
import { categories, type Finding, type ReportedFinding } from "./finding";
import { lateAliasFindings } from "./late-aliases";
import { missingAliasFindings } from "./missing-aliases";
import { otherProviderFindings } from "./other-providers";
import { transferFindings } from "./ownership-transfer";
import { parameterFindings } from "./parameters";
import { PreviewError, type PlannedStep } from "./preview";
import { protectionFindings } from "./protection";
import { releasedSettingsFindings } from "./released-settings";
import { findRenames } from "./renames";
import { declaredUrn, describeStep, describeUrn, isAccess, isData, isUnknownType } from "./resources";
import { settingsFindings } from "./settings";
import { findStores } from "./store";
import { switchFindings } from "./switches";
import { wideningFindings } from "./widening";
import { workloadFindings } from "./workloads";

/** The result of a review, and the format of `--json`. */
export interface Review {
  /** Most severe first. */
  readonly findings: readonly ReportedFinding[];
  /** Number of steps by operation, without unchanged resources. */
  readonly counts: Readonly<Record<string, number>>;
}

/** Derives the data, credential and access changes from a preview. @throws PreviewError */
export function review(planned: readonly PlannedStep[]): Review {
  validateSteps(planned);
  const steps = withCauses(normalizeSteps(planned));
  const found = [
    ...dataFindings(steps),
    ...lateAliasFindings(steps),
    ...missingAliasFindings(steps),
    ...switchFindings(steps),
    ...workloadFindings(steps),
    ...otherProviderFindings(steps),
    ...protectionFindings(steps),
    ...databaseFindings(steps),
    ...operatorFindings(steps),
    ...transferFindings(steps),
    ...wideningFindings(steps),
    ...parameterFindings(steps),
    ...settingsFindings(steps),
    ...releasedSettingsFindings(steps),
    ...classFindings(steps),
    ...credentialFindings(steps),
  ];
  const counts = Map.groupBy(
    planned.filter(({ op }) => op !== "same"),
    ({ op }) => op,
  );
  const ordered = categories.flatMap((category) => found.filter((finding) => finding.category === category));
  return {
    findings: withContext(ordered, steps),
    counts: Object.fromEntries([...counts].map(([op, all]) => [op, all.length])),
  };
}

function withContext(findings: readonly Finding[], steps: readonly PlannedStep[]): ReportedFinding[] {
  const declaredUrns = new Map(steps.map((step) => [step.urn, declaredUrn(step)]));
  const storeOf = findStores(steps);
  const unreportedRenames = new Map(findRenames(steps));
  return findings.map((finding) => {
    const declared = declaredUrns.get(finding.urn) ?? finding.urn;
    const [store, rename] = [storeOf(finding), unreportedRenames.get(declared)];
    unreportedRenames.delete(declared);
    return {
      ...finding,
      declaredAs: describeUrn(declared),
      ...(store === undefined ? {} : { store }),
      ...(rename === undefined ? {} : { rename }),
    };
  });
}

/** The states that each operation must include. */
const neededParts: Readonly<Partial<Record<string, readonly ("before" | "after")[]>>> = {
  create: ["after"],
  update: ["before", "after"],
  replace: ["before", "after"],
  delete: ["before"],
  same: [],
  refresh: [],
  "remove-pending-replace": [],
};

/** Rejects steps that cannot be evaluated, which would otherwise look harmless. @throws PreviewError */
function validateSteps(steps: readonly PlannedStep[]): void {
  for (const step of steps) {
    const problem = problemOf(step);
    if (problem === undefined) continue;
    throw new PreviewError(`Cannot review ${describeStep(step)}: ${problem}`);
  }
}

function problemOf(step: PlannedStep): string | undefined {
  const { type, op, before, after } = step;
  const isCustom = [before, after].some((state) => state !== undefined && !state.links.isComponent);
  if (isUnknownType(type, isCustom)) {
    return `unknown type ${type}. Use the same version of pulumi-cosi as the program.`;
  }
  if (!isData(step) && !isAccess(step)) return undefined;
  const needed = neededParts[op];
  if (needed === undefined) return `unknown operation ${JSON.stringify(op)}.`;
  const missing = needed.filter((part) => step[part] === undefined);
  if (missing.length === 0) return undefined;
  const states = missing.map((part) => (part === "before" ? "oldState" : "newState")).join(" and ");
  return `${states} is missing. Pass the complete output of pulumi preview --json.`;
}
