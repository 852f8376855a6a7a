import { type PolicyStatement, readPolicy } from "../../provider/contracts/extension/policy-document";
import { isPublic } from "../../provider/contracts/extension/public-statement";
import { toList } from "../../provider/util/values";

export type AnonymousRight = "read" | "write";

export interface PublicAccess {
  readonly rights: readonly AnonymousRight[];
  /** The policy is invalid or ambiguous, so `rights` is the worst case. */
  readonly isAmbiguous: boolean;
}

const all: readonly AnonymousRight[] = ["read", "write"];

/** Returns the rights that an S3 bucket policy gives to anonymous callers. */
export function readBucketPolicy(text: string): PublicAccess {
  const statements = text === "" ? undefined : certainStatements(text);
  if (statements === undefined) return { rights: all, isAmbiguous: true };
  const rights = statements.filter(isPublic).flatMap(rightsOfStatement);
  return { rights: [...new Set(rights)].sort(), isAmbiguous: false };
}

/** Returns `undefined` for an invalid or ambiguous policy. The callers count an unknown effect as `Allow`. */
export function certainStatements(text: string): readonly PolicyStatement[] | undefined {
  const { statements, problem } = readPolicy(text);
  return problem === undefined || problem === "unknown-effect" ? statements : undefined;
}

function rightsOfStatement(statement: PolicyStatement): readonly AnonymousRight[] {
  const actions = toList(statement.Action);
  if (statement.NotAction !== undefined || actions.length === 0) return all;
  return actions.flatMap(rightsOfAction);
}

const readingActions = ["s3:get", "s3:list", "s3:head"];

function rightsOfAction(action: unknown): readonly AnonymousRight[] {
  if (typeof action !== "string") return all;
  const [fixed = "", ...wild] = action.toLowerCase().split(/[*?]/);
  if (readingActions.some((reading) => fixed.startsWith(reading))) return ["read"];
  // A wildcard after such a prefix matches read and write actions.
  const mayRead = wild.length > 0 && readingActions.some((reading) => reading.startsWith(fixed));
  return mayRead ? all : ["write"];
}
