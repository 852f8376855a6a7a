// Compares the policy of an account with the one that the driver writes for it.
import {
  type PolicyStatement,
  readPolicy,
  textsIn,
} from "../../../provider/contracts/extension/policy-document";
import { unordered } from "../../../provider/contracts/extension/unordered";
import { readRecord } from "../../../provider/util/values";
import { matchesPattern } from "../../../provider/util/wildcards";
import type { RightsChange, Unchecked } from "../../common/account-service";
import { DriverError } from "../../common/driver-error";
import { ATTRIBUTE_ACTIONS } from "./access-policy";

/** One action of a statement on one resource. */
interface Rule {
  readonly action: string;
  readonly resource: string;
  readonly conditions: readonly string[];
}

/** Older stores reject these, or earlier releases did not write them, so their absence is no change. */
const OPTIONAL_ACTIONS = [
  ...ATTRIBUTE_ACTIONS,
  "s3:GetBucketVersioning",
  "s3:GetBucketObjectLockConfiguration",
  "s3:GetObjectRetention",
  "s3:BypassGovernanceRetention",
  "admin:ChangeMyPassword",
];

const UNREADABLE =
  "a policy of the account is not valid JSON, or has a duplicate key, an unknown key or an unknown effect; " +
  "correct it in the store";

/** Explains why an account's rights cannot be compared, if one of its policies cannot be read unambiguously. */
export function unreadable(...policies: readonly unknown[]): Unchecked | undefined {
  const hasProblem = policies.some((policy) => readPolicy(policy).problem !== undefined);
  return hasProblem ? { reason: UNREADABLE, isPermanent: false } : undefined;
}

/**
 * The statements of an account's policy.
 *
 * @throws DriverError `failed-precondition` if it cannot be read unambiguously. A policy that was derived from a wrong
 * reading could drop a restriction, or the rights that an application needs.
 */
export function statementsIn(policy: unknown): readonly PolicyStatement[] {
  const { statements, problem } = readPolicy(policy);
  if (problem !== undefined) throw new DriverError("failed-precondition", UNREADABLE);
  return statements;
}

/** @param tolerated - statements that the driver writes only in some cases. */
export function comparePolicy(
  actual: readonly PolicyStatement[],
  written: string,
  tolerated: readonly object[] = [],
): RightsChange {
  const expected = statementsIn(written);
  const [allowed, denied] = [rulesOf(actual, "Allow"), rulesOf(actual, "Deny")];
  const known = [...expected, ...tolerated.map(readRecord)];
  return {
    extra: [
      ...describe("", without(allowed, rulesOf(known, "Allow"))),
      // An account that has lost its whole policy is left as it is.
      ...describe("no denial of ", allowed.length === 0 ? [] : lacking(rulesOf(expected, "Deny"), denied)),
    ],
    lost: [
      ...describe("no ", lacking(rulesOf(expected, "Allow"), allowed)),
      ...describe("a denial of ", without(denied, rulesOf(known, "Deny"))),
    ],
  };
}

/** False only if none of the policies allows anything. One that cannot be read may. */
export function mayAllow(...policies: readonly unknown[]): boolean {
  return unreadable(...policies) !== undefined || rulesOf(policies.flatMap(statementsIn), "Allow").length > 0;
}

/** True if the statements allow anything that the written policy does not. */
export function allowsMore(statements: readonly PolicyStatement[], written: string): boolean {
  return without(rulesOf(statements, "Allow"), rulesOf(statementsIn(written), "Allow")).length > 0;
}

/** The policy that allows only what both the actual and the written one allow, and denies what either denies. */
export function narrowedPolicy(
  actual: readonly PolicyStatement[],
  written: string,
  tolerated: readonly object[] = [],
): string {
  const expected = statementsIn(written);
  const granted = [...expected, ...tolerated.map(readRecord)].filter(({ Effect }) => Effect === "Allow");
  const narrowed = actual.flatMap((statement) =>
    without(rulesOf([statement], "Allow"), rulesOf(granted, "Allow")).length === 0
      ? [statement]
      : granted.flatMap((limit) => intersection(statement, limit)),
  );
  const denials = expected.filter(
    (statement) => lacking(rulesOf([statement], "Deny"), rulesOf(actual, "Deny")).length > 0,
  );
  // Statements from several policies can repeat each other, and their labels must be unique.
  const all = [...narrowed, ...denials].map((statement) => ({ ...statement, Sid: undefined }));
  const Statement = [...new Map(all.map((statement) => [unordered(statement), statement])).values()];
  return JSON.stringify({ Version: "2012-10-17", Statement });
}

function intersection(statement: PolicyStatement, limit: PolicyStatement): PolicyStatement[] {
  const common = (element: "Action" | "Resource", ignoreCase: boolean) => {
    const [one, other] = [textsIn(statement[element]), textsIn(limit[element])];
    const within = (some: string[], patterns: string[]) =>
      some.filter((value) => patterns.some((pattern) => matchesPattern(pattern, value, { ignoreCase })));
    return [...new Set([...within(one, other), ...within(other, one)])];
  };
  const [Action, Resource] = [common("Action", true), common("Resource", false)];
  if (Action.length === 0 || Resource.length === 0) return [];
  const Condition = { ...readRecord(statement.Condition) };
  for (const [operator, values] of Object.entries(readRecord(limit.Condition)))
    Condition[operator] = { ...readRecord(Condition[operator]), ...readRecord(values) };
  return [{ Effect: "Allow", Action, Resource, ...(Object.keys(Condition).length > 0 && { Condition }) }];
}

function rulesOf(statements: readonly PolicyStatement[], effect: "Allow" | "Deny"): Rule[] {
  return statements
    .filter(({ Effect }) => Effect === effect)
    .flatMap((statement) => {
      const valuesOf = (element: "Action" | "Resource") => {
        const [values, excluded] = [textsIn(statement[element]), textsIn(statement[`Not${element}`])];
        if (excluded.length > 0) return [`all but ${excluded.sort().join(", ")}`];
        return values.length > 0 ? values : ["*"];
      };
      const conditions = Object.entries(readRecord(statement.Condition)).flatMap(([operator, values]) =>
        Object.entries(readRecord(values)).map(([key, value]) => `${operator} ${key} ${unordered(value)}`),
      );
      // The statement of the ownership record grants nothing.
      return valuesOf("Resource")
        .filter((resource) => !resource.startsWith("arn:aws:s3:::cosi_record/"))
        .flatMap((resource) => valuesOf("Action").map((action) => ({ action, resource, conditions })));
    });
}

/** The rules that none of the others includes. */
function without(rules: readonly Rule[], others: readonly Rule[]): Rule[] {
  const includes = (wide: Rule, rule: Rule) =>
    matchesPattern(wide.action, rule.action, { ignoreCase: true }) &&
    matchesPattern(wide.resource, rule.resource) &&
    wide.conditions.every((condition) => rule.conditions.includes(condition));
  return rules.filter((rule) => !others.some((other) => includes(other, rule)));
}

/** Earlier releases listed the actions that `s3:GetObject*` now stands for. */
function lacking(expected: readonly Rule[], actual: readonly Rule[]): Rule[] {
  const required = expected
    .filter(({ action }) => !OPTIONAL_ACTIONS.includes(action))
    .map((rule) => ({ ...rule, action: rule.action.replace(/\*$/, "") }));
  return without(required, actual);
}

function describe(prefix: string, rules: readonly Rule[]): string[] {
  return [...new Set(rules.map(({ resource }) => resource))].map((resource) => {
    const actions = new Set(rules.filter((rule) => rule.resource === resource).map(({ action }) => action));
    return `${prefix}${[...actions].sort().join(", ")} on ${resource}`;
  });
}
