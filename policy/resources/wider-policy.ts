import type { PolicyStatement } from "../../provider/contracts/extension/policy-document";
import { canonical, isRecord, toList } from "../../provider/util/values";
import { matchesAny } from "../globs";
import { certainStatements } from "./bucket-policy";

/** True if the new policy may allow more or deny less than the old one. An empty string means no policy. */
export function isWiderPolicy(before: string, after: string): boolean {
  if (before === after) return false;
  const previous = statementsIn(before);
  const next = statementsIn(after);
  if (previous === undefined || next === undefined) return true;
  return (
    !areCovered(next.filter(allows), previous.filter(allows)) ||
    !areCovered(previous.filter(denies), next.filter(denies))
  );
}

/** `${bucket}` has the same value in both policies, unlike a policy variable. */
function statementsIn(text: string): readonly PolicyStatement[] | undefined {
  return certainStatements(text.replaceAll("${bucket}", "<bucket>"));
}

function denies(statement: PolicyStatement): boolean {
  return statement.Effect === "Deny";
}

function allows(statement: PolicyStatement): boolean {
  return !denies(statement);
}

function areCovered(narrow: readonly PolicyStatement[], wide: readonly PolicyStatement[]): boolean {
  return narrow.every((statement) => wide.some((other) => covers(other, statement)));
}

/** Elements that are compared as sets. */
const lists = ["Principal", "Action", "Resource"] as const;
const exceptions = ["NotPrincipal", "NotAction", "NotResource"] as const;

function covers(wide: PolicyStatement, narrow: PolicyStatement): boolean {
  const isSame = (name: keyof PolicyStatement): boolean => canonical(wide[name]) === canonical(narrow[name]);
  return (
    exceptions.every(isSame) &&
    (wide.Condition === undefined || isSame("Condition")) &&
    lists.every((name) => {
      const [texts, patterns] = [textsOf(narrow[name]), textsOf(wide[name])];
      if (texts.length === 0) return isSame(name);
      return texts.every((text) => isWithin(text, patterns, name === "Action"));
    })
  );
}

/** Flattens an element to strings. Principals are prefixed with their kind. */
function textsOf(value: unknown): string[] {
  if (isRecord(value)) {
    return Object.entries(value).flatMap(([kind, names]) => textsOf(names).map((name) => `${kind}:${name}`));
  }
  return toList(value).map((entry) => (typeof entry === "string" ? entry : canonical(entry)));
}

/** A pattern covers another if it matches it as a literal. Policy variables must be equal. */
function isWithin(text: string, patterns: readonly string[], ignoreCase: boolean): boolean {
  const plain = patterns.filter((pattern) => !pattern.includes("$"));
  return patterns.includes(text) || matchesAny(text, plain, ignoreCase);
}
