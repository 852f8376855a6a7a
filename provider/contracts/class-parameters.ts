// Applies the bundled drivers' parameter rules to a class, so that its mistake is found before any request is sent.
import { basename } from "node:path";
import { nearName } from "../util/near-name";
import { quote } from "../util/quote";
import { isRecord, isUnknown, plain, readList, readString, readStringMap } from "../util/values";
import { bundledDriverName, postgresDriverName } from "./driver-name";
import { deletePrefixesConflict, parseRights, rightsParameters } from "./extension/key-rights";
import { OutOfRange, ruleProblem, type Rules } from "./fields/parameter-rules";
import { ACCOUNT_RULES, DEPLOYMENT_RULES } from "./postgres-parameters";
import { ACCESS_RULES, s3Rules } from "./s3-parameters/rules";
import { hasTrait } from "./traits";

/** The settings that identify a bundled driver. Each may be absent or unknown. */
export type ClassDriver = Partial<Record<"driverName" | "contract" | "command" | "s3" | "postgres", unknown>>;

/** The requests that get the parameters. Those of a StorageClass go to both. */
export type ClassUse = "create" | "grant" | "both";

export interface ClassParameters {
  readonly parameters?: unknown;
  readonly secretParameters?: boolean | null | undefined;
  /** Only for an access class. It may be unknown. */
  readonly authenticationType?: unknown;
}

/** Why a bundled driver rejects the parameters of a class. Other drivers and unknown values always pass. */
export function classParametersProblem(
  driver: ClassDriver,
  use: ClassUse,
  { parameters, secretParameters, authenticationType }: ClassParameters,
): string | undefined {
  const rules = rulesOf(plain(driver) as ClassDriver, use, plain(authenticationType));
  if (rules === undefined) return undefined;
  const given = readStringMap(plain(parameters));

  const problemOf = (key: string, value: string): string | undefined => {
    if (!Object.hasOwn(rules, key)) {
      const keys = Object.keys("accessMode" in rules && use === "grant" ? ACCESS_RULES : rules);
      const near = nearName(key, keys);
      return `unknown parameter (${near === undefined ? `supported keys are ${keys.join(", ")}` : `did you mean "${near}"?`})`;
    }
    if (isUnknown(value)) return undefined;
    // The driver ignores such a key, but the preview of a bucket with `s3` rejects it.
    if (use === "create" && isRecord(driver.s3) && rightsParameters.some((right) => right === key))
      return "applies to a key, not to a bucket, so it belongs in the access class";
    const problem = ruleProblem(rules, key, value);
    // The rule's message can quote the value.
    if (problem !== undefined && secretParameters === true) return "its secret value is invalid";
    if (problem !== undefined) return problem instanceof OutOfRange ? problem.reason : problem;
    return key === "deletePrefixes" && use !== "create" && !Object.values(given).some(isUnknown)
      ? deletePrefixesConflict(parseRights((right) => given[right]))
      : undefined;
  };
  const problems = Object.entries(given).flatMap(([key, value]) => {
    const problem = problemOf(key, value);
    return problem === undefined ? [] : `key ${quote(key)}: ${problem}`;
  });
  return problems.length === 0 ? undefined : `has invalid parameters: ${problems.join("; ")}`;
}

/** True unless the authentication type of an access is known to be a key. */
export function mayGrantRole(authenticationType: unknown): boolean {
  return readString(authenticationType).toLowerCase() !== "key";
}

/** The error for the user of such a class. @param subject Such as `Class gold`. */
export function invalidClassMessage(subject: string, problem: string): string {
  return `${subject} ${problem}. Have the class corrected, then run \`pulumi up --refresh\`.`;
}

/** The parameter rules of a bundled driver, or `undefined` for any other driver. */
export function bundledRules(driver: ClassDriver, use: ClassUse): Rules | undefined {
  return rulesOf(plain(driver) as ClassDriver, use, undefined);
}

function rulesOf(
  { driverName, contract, command, s3, postgres }: ClassDriver,
  use: ClassUse,
  authenticationType: unknown,
): Rules | undefined {
  if (hasTrait({ contract }, "translatesRequests")) return undefined;
  const name = typeof driverName === "string" ? driverName.toLowerCase() : "";
  const programs = readList(command).map((part) => basename(String(part)));
  if (isRecord(s3) || name === bundledDriverName || programs.includes("cosi-driver-s3"))
    return s3Rules({ grantsRole: use === "grant" && mayGrantRole(authenticationType) });
  if (isRecord(postgres) || name === postgresDriverName || programs.includes("deployment-driver-postgres"))
    return use === "grant" ? ACCOUNT_RULES : DEPLOYMENT_RULES;
  return undefined;
}
