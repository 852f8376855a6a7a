// Compares the policy of an account with the one that the driver writes for it.
import { unordered } from "../../../provider/contracts/extension/unordered";
import { isRecord, readRecord, tryParseRecord } from "../../../provider/util/values";
import type { RightsChange } from "../../common/account-service";
import { ATTRIBUTE_ACTIONS } from "./access-policy";

/** A statement as a store returns it. */
export type StoredStatement = Readonly<Record<string, unknown>>;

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

export function statementsIn(policy: string | undefined): StoredStatement[] {
  return [tryParseRecord(policy)?.["Statement"]].flat().filter(isRecord);
}

/** @param tolerated - statements that the driver writes only in some cases. */
export function comparePolicy(
  actual: readonly StoredStatement[],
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

/** True if the statements allow anything that the written policy does not. */
export function allowsMore(statements: readonly StoredStatement[], written: string): boolean {
  return without(rulesOf(statements, "Allow"), rulesOf(statementsIn(written), "Allow")).length > 0;
}

/** The policy that allows only what both the actual and the written one allow, and denies what either denies. */
export function narrowedPolicy(
  actual: readonly StoredStatement[],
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

function intersection(statement: StoredStatement, limit: StoredStatement): StoredStatement[] {
  const common = (element: string, ignoresCase: boolean) => {
    const [one, other] = [stringsIn(statement[element]), stringsIn(limit[element])];
    const within = (some: string[], patterns: string[]) =>
      some.filter((value) => patterns.some((pattern) => matches(pattern, value, ignoresCase)));
    return [...new Set([...within(one, other), ...within(other, one)])];
  };
  const [Action, Resource] = [common("Action", true), common("Resource", false)];
  if (Action.length === 0 || Resource.length === 0) return [];
  const Condition = { ...readRecord(statement["Condition"]) };
  for (const [operator, values] of Object.entries(readRecord(limit["Condition"])))
    Condition[operator] = { ...readRecord(Condition[operator]), ...readRecord(values) };
  return [{ Effect: "Allow", Action, Resource, ...(Object.keys(Condition).length > 0 && { Condition }) }];
}

function rulesOf(statements: readonly StoredStatement[], effect: "Allow" | "Deny"): Rule[] {
  return statements
    .filter(({ Effect }) => Effect === effect)
    .flatMap((statement) => {
      const valuesOf = (element: string) => {
        const [values, excluded] = [stringsIn(statement[element]), stringsIn(statement[`Not${element}`])];
        if (excluded.length > 0) return [`all but ${excluded.sort().join(", ")}`];
        return values.length > 0 ? values : ["*"];
      };
      const conditions = Object.entries(readRecord(statement["Condition"])).flatMap(([operator, values]) =>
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
    matches(wide.action, rule.action, true) &&
    matches(wide.resource, rule.resource, false) &&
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

/** The driver's patterns end with their wildcard, so no other form has to be understood. */
function matches(pattern: string, value: string, ignoresCase: boolean): boolean {
  const [wide, narrow] = ignoresCase ? [pattern.toLowerCase(), value.toLowerCase()] : [pattern, value];
  return wide === narrow || (wide.endsWith("*") && narrow.startsWith(wide.replace(/\*+$/, "")));
}

function stringsIn(value: unknown): string[] {
  return [value].flat().filter((item) => typeof item === "string");
}
