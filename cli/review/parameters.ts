import { isWiderPolicy } from "../../policy/resources/wider-policy";
import { documentLimitProblem } from "../../provider/util/json-text";
import { split } from "../../provider/util/select";
import { isRecord, readRecord } from "../../provider/util/values";
import { InputError } from "../input";
import { claimOf, isFailedCreate, moreAnonymousAccess, sendsCreate } from "./anonymous";
import { soonerInDocument } from "./expiry";
import type { Effect, Finding } from "./finding";
import { findPreviousOwners } from "./ownership";
import type { PlannedState, PlannedStep } from "./preview";
import { quotaEffects } from "./quotas";
import { dataId, subjectOf } from "./resources";
import { hiddenOrValue, isHidden, isUnknown, knownProperties } from "./values";

/** A parameter that can delete data or widen access when it is applied to an existing bucket. */
interface RiskyParameter {
  readonly key: string;
  readonly category: Finding["category"];
  /** @param value `undefined` if hidden. */
  readonly what: (bucket: string, value: string | undefined) => string;
  /** An empty string means unset. */
  readonly isRisky: (before: string, after: string) => boolean;
  /** The old and the new value, if they are short enough to show. */
  readonly change?: (before: string, after: string) => string;
}

/** Source of the names: Rook, object bucket claims, `additionalConfig`. */
const riskyParameters: readonly RiskyParameter[] = [
  {
    key: "bucketLifecycle",
    category: "data-loss",
    what: (bucket) => `objects in ${bucket} may expire sooner`,
    isRisky: (before, after) => soonerInDocument(before, after).length > 0,
    change: (before, after) => soonerInDocument(before, after).join(", "),
  },
  {
    key: "bucketOwner",
    category: "access-widening",
    what: (bucket, user) =>
      `${user === undefined ? "a user" : `user ${JSON.stringify(user)}`} gets full control of ${bucket}`,
    isRisky: (before, after) => after !== "" && before !== after,
    change: (before, after) => `${before || "unset"} → ${after}`,
  },
  {
    key: "bucketPolicy",
    category: "access-widening",
    what: (bucket) => `the policy of ${bucket} may allow more access`,
    isRisky: isWiderPolicy,
  },
];

/** Reports parameters resent by `parametersChange` or `configChange`. Hidden values count as the worst case. */
export function parameterFindings(steps: readonly PlannedStep[]): Finding[] {
  const previousOwners = findPreviousOwners(steps);
  return steps
    .filter((step) => sendsCreate(step, steps))
    .flatMap((step) => {
      // A renamed resource sends its parameters to the bucket of the old one.
      const { before } = step.op === "create" ? (previousOwners(step)[0] ?? step) : step;
      if (step.op === "replace" || before === undefined || isFailedCreate(before)) return [];
      const isOpened = moreAnonymousAccess(step, steps) !== undefined;
      const object = dataId({ before, name: step.name });
      const [subject, resent] = [`bucket ${object}`, withConfigOfClaim({ ...step, before }, steps)];
      return [...parameterEffects(subject, resent, isOpened), ...quotaEffects(subject, resent)].map(
        (effect) => ({
          ...effect,
          ...subjectOf(step, before),
          object,
        }),
      );
    });
}

/** A class that is only in the cluster hides a bucket's new parameters. The claim still shows the keys that it changes. */
function withConfigOfClaim(step: PlannedStep, steps: readonly PlannedStep[]): PlannedStep {
  const { op, before, after } = step;
  if (
    op !== "update" ||
    // Equivalent mutant: `before === undefined` to `false`, because an update has both states.
    before === undefined ||
    // Equivalent mutant: `after === undefined` to `false`, because an update has both states.
    after === undefined ||
    !isUnknown(after.inputs["parameters"])
  )
    return step;
  const claim = claimOf(after, steps);
  // Equivalent mutant: `claim.before === undefined` to `false`, because an update has both states.
  // Equivalent mutant: `claim.after === undefined` to `false`, because an update has both states.
  if (claim?.op !== "update" || claim.before === undefined || claim.after === undefined) return step;
  const ofClass = readRecord(hiddenOrValue(knownProperties(claim.before), "storageClass.parameters"));
  const withConfig = (bucket: PlannedState, { inputs }: PlannedState): PlannedState => {
    const config = inputs["additionalConfig"] ?? {};
    // OBC-061: the class takes precedence.
    const parameters =
      isRecord(config) && !isHidden(config) ? split(config, (key) => key in ofClass)[1] : config;
    return {
      ...bucket,
      inputs: { ...bucket.inputs, parameters },
      outputs: { ...bucket.outputs, parameters },
    };
  };
  return { ...step, before: withConfig(before, claim.before), after: withConfig(after, claim.after) };
}

/**
 * Reports risky changes to the parameters of a step.
 *
 * @param subject Such as `bucket photos`.
 * @param isOpened Its policy is already reported as anonymous access.
 * @throws InputError if a new policy or lifecycle document is too large or too deep.
 */
export function parameterEffects(subject: string, step: PlannedStep, isOpened: boolean): Effect[] {
  for (const { key } of riskyParameters) {
    const problem = documentLimitProblem(textIn(step.after?.inputs["parameters"], key) ?? "");
    if (problem !== undefined)
      throw new InputError(`parameters.${key} of ${step.name} ${problem}. Correct it in the program.`);
  }
  return riskyParameters
    .filter(({ key }) => key !== "bucketPolicy" || !isOpened)
    .flatMap((parameter) => effectOf(subject, step, parameter));
}

function effectOf(
  subject: string,
  step: PlannedStep,
  { key, category, what, isRisky, change }: RiskyParameter,
): Effect[] {
  const before = step.before === undefined ? undefined : knownProperties(step.before)["parameters"];
  const after = step.after?.inputs["parameters"];
  const value = textIn(after, key);
  // A hidden policy may have had Deny statements. Invalid JSON counts as the worst case.
  const previous =
    textIn(before, key) ?? (key === "bucketPolicy" && isRecord(after) && key in after ? "?" : "");
  if (value !== undefined && !isRisky(previous, value)) return [];
  // Equivalent mutant: `value === undefined` to `true`, because unknown parameters have no value.
  if (value === undefined && isUnknown(after)) return [];
  const field = isHidden(after) ? "parameters" : `parameters.${key}`;
  const values =
    value === undefined || textIn(before, key) === undefined ? undefined : change?.(previous, value);
  const changed = values === undefined ? `${field} changed` : `${field} changed (${values})`;
  return [
    {
      category,
      what: what(subject, value),
      why: value === undefined ? `the preview does not show ${field}` : changed,
    },
  ];
}

/** Returns "" for an unset parameter and `undefined` for a hidden one. */
function textIn(parameters: unknown, key: string): string | undefined {
  if (isHidden(parameters)) return undefined;
  const value = isRecord(parameters) ? (parameters[key] ?? "") : "";
  return typeof value === "string" && !isHidden(value) ? value : undefined;
}
