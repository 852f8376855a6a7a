import type * as pulumi from "@pulumi/pulumi";
import { choiceProblem } from "../../provider/pulumi/check-failures";
import { withoutNulls } from "../../provider/util/values";
import { guardedArguments } from "../kubernetes/component-resource";
import { ProblemError, validateInput } from "../kubernetes/validation";
import type { AppDatabase, AppLoginArgs } from "./app-database";
import { AppLogin } from "./app-workload";
import { databaseLogin, type LoginParameters } from "./database-login";
import { existingRoleOf } from "./existing-database";
import { describeLoginSecret } from "./hidden-secrets";
import { createScope, requireArguments, type AppScope } from "./scope";

/** The rights of an {@link AppDatabaseAccess}. */
export type DatabaseAccessMode = "connect" | "ro" | "rw" | "admin";

const driverModes = { connect: "connect", ro: "readonly", rw: "readwrite", admin: "admin" } as const;

/** Arguments of {@link AppDatabaseAccess}. */
export interface AppDatabaseAccessArgs extends AppLoginArgs {
  /** The database. The access uses its driver, and by default its cluster and `caBundle`. */
  database: AppDatabase;
  /**
   * Namespace of the workload. It must exist. A change keeps the password.
   *
   * @default that of the database
   */
  namespace?: pulumi.Input<string>;
  /**
   * `ro` reads all present and future tables, `rw` also writes them, and `admin` also runs migrations. `connect` has
   * only the rights that you grant to `roleName`. A change replaces the login.
   *
   * @default "rw"
   */
  accessMode?: pulumi.Input<DatabaseAccessMode>;
  /**
   * The existing role that the login acts as. A database with `existingDatabase` requires it in place of `accessMode`,
   * and any other database rejects it. A change replaces the login.
   *
   * @default none
   */
  role?: pulumi.Input<string>;
}

/**
 * Another login for an `AppDatabase`, in a Secret of its own with the same variables.
 *
 * @example
 * ```ts
 * const reports = new cosi.AppDatabaseAccess("reports", { namespace: "bi", database: orders, accessMode: "ro" });
 * ```
 */
export class AppDatabaseAccess extends AppLogin {
  /** @internal */
  static readonly __pulumiType = "cosi:index:AppDatabaseAccess";

  /**
   * The role to name in grants and row policies. Unlike `PGUSER`, it survives rotations. It belongs to this access
   * alone, except that all `admin` logins of a database share one. With `role`, it is that role.
   */
  declare readonly roleName: pulumi.Output<string>;

  constructor(name: string, args: AppDatabaseAccessArgs, opts?: pulumi.ComponentResourceOptions) {
    super(AppDatabaseAccess.__pulumiType, name, opts);
    args = guardedArguments(this, args, { role: {} });
    const named = { component: this, logicalName: name };
    requireArguments(named, "AppDatabaseAccess", args);
    const given = withoutNulls(args);
    const { scope: ofDatabase, database, defaults } = given.database.source();
    const inherited = { cluster: ofDatabase.cluster, isRequired: false };
    const place = { namespace: given.namespace ?? ofDatabase.namespace, cluster: given, inherited };
    const scope = createScope(named, place, opts);
    const existingRole = existingRoleOf(scope, database, given);
    const parameters = existingRole ? { existingRole } : modeParameters(scope, given);
    const declareLogin = databaseLogin(scope, { ...defaults, ...given });
    const { outputs, roleName } = declareLogin(database, parameters);
    Object.assign(this, outputs, { roleName });
    describeLoginSecret(this, name, given, database.deployment);
    this.registerOutputs({ roleName: this.roleName, secretName: this.secretName });
  }
}

function modeParameters(scope: AppScope, { accessMode }: AppDatabaseAccessArgs): LoginParameters {
  const mode = validateInput(scope, accessMode, (known: DatabaseAccessMode | undefined) => {
    const problem = choiceProblem(known ?? "rw", Object.keys(driverModes));
    if (problem !== undefined) throw new ProblemError(`accessMode ${problem}.`);
    return driverModes[known ?? "rw"];
  });
  return { mode, stableRole: "true" };
}
