// Validates `existingDatabase` of an AppDatabase, and `role` of its accesses.
import type * as pulumi from "@pulumi/pulumi";
import { fromStackConfiguration } from "../../provider/contracts/extension/database-settings";
import { databaseNameProblem, roleNameProblem } from "../../provider/contracts/postgres-parameters";
import { isUnresolved } from "../../provider/pulumi/inputs/value-kinds";
import { readRecord } from "../../provider/util/values";
import type { NamedComponent } from "../kubernetes/custom-resource";
import { ProblemError, validateInput, validateNow } from "../kubernetes/validation";
import type { AppDatabaseArgs, ExistingDatabase } from "./app-database";
import type { AppDatabaseAccessArgs } from "./app-database-access";
import type { Database } from "./login-outputs";

/** Neither output can resolve to nothing, which would select a new database. */
export function existingDatabaseOf(
  scope: NamedComponent,
  { existingDatabase: given, existingDeploymentId }: AppDatabaseArgs,
): Record<keyof ExistingDatabase, pulumi.Output<string>> | undefined {
  if (given === undefined) return undefined;
  if (existingDeploymentId !== undefined)
    reject(scope, "existingDatabase and existingDeploymentId are both set. Remove one of them.");
  const member = (key: keyof ExistingDatabase, problemOf: Check) => {
    const validate = (value: unknown) => validName(`existingDatabase.${key}`, value, problemOf);
    // A secret or unknown member of a plain object leaves the other one known.
    return isUnresolved(given)
      ? validateInput<unknown, string>(scope, given, (whole) => validate(readRecord(whole)[key]))
      : validateInput<unknown, string>(scope, readRecord(given)[key], validate);
  };
  return { name: member("name", databaseNameProblem), role: member("role", roleNameProblem) };
}

/** `undefined` for an access to a database that the driver has created. */
export function existingRoleOf(
  scope: NamedComponent,
  { isExisting }: Database,
  { role, accessMode }: AppDatabaseAccessArgs,
): pulumi.Output<string> | undefined {
  if (!isExisting) {
    if (role !== undefined)
      reject(
        scope,
        "role needs a database with existingDatabase. In the stacks without one, set accessMode instead.",
      );
    return undefined;
  }
  if (accessMode !== undefined || role === undefined) {
    reject(
      scope,
      `${accessMode === undefined ? "role is required" : "accessMode cannot be enforced"}, because the database has ` +
        "existingDatabase. In place of accessMode, set role to an existing role that has the rights for this access.",
    );
  }
  return validateInput<unknown, string>(scope, role, (value) => validName("role", value, roleNameProblem));
}

type Check = (name: string) => string | undefined;

function validName(argument: string, value: unknown, problemOf: Check): string {
  const invalid = (problem: string) => new ProblemError(`${argument} ${problem}. ${fromStackConfiguration}`);
  if (typeof value !== "string") throw invalid("is missing, or is not a string");
  const problem = problemOf(value);
  if (problem !== undefined) throw invalid(problem);
  return value;
}

function reject(scope: NamedComponent, problem: string): void {
  validateNow(scope, () => {
    throw new ProblemError(`${problem} ${fromStackConfiguration}`);
  });
}
