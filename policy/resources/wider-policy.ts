import { canonical, isRecord } from "../../provider/util/values";
import { matchesAny } from "../globs";
import { toList, parseStatements, type Statement } from "./policy-document";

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
function statementsIn(text: string): readonly Statement[] | undefined {
  return text === "" ? [] : parseStatements(text.replaceAll("${bucket}", "<bucket>"));
}

function denies(statement: Statement): boolean {
  return statement.get("effect") === "Deny";
}

function allows(statement: Statement): boolean {
  return !denies(statement);
}

function areCovered(narrow: readonly Statement[], wide: readonly Statement[]): boolean {
  return narrow.every((statement) => wide.some((other) => covers(other, statement)));
}

/** Elements that are compared as sets. */
const lists = ["principal", "action", "resource"];
const exceptions = ["notprincipal", "notaction", "notresource"];

function covers(wide: Statement, narrow: Statement): boolean {
  const isSame = (name: string): boolean => canonical(wide.get(name)) === canonical(narrow.get(name));
  return (
    exceptions.every(isSame) &&
    (!wide.has("condition") || isSame("condition")) &&
    lists.every((name) => {
      const [texts, patterns] = [textsOf(narrow.get(name)), textsOf(wide.get(name))];
      if (texts.length === 0) return isSame(name);
      return texts.every((text) => isWithin(text, patterns, name === "action"));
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
