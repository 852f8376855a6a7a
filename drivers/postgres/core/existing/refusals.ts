// Decides whether a login may act as an existing role, and describes the rights that speak against it.
import type { Extra } from "../../../common/account-service";
import { DriverError } from "../../../common/driver-error";
import { quote } from "../../../common/text";
import { disableStatements } from "../login";
import { identifier, sql } from "../sql";
import type { Pair } from "./allowed-pairs";
import type { ExistingDatabase, ExistingRole, ReachedRole } from "./facts";

/** Each of these can lead to a superuser's rights. */
const SERVER_ACCESS = ["pg_read_server_files", "pg_write_server_files", "pg_execute_server_program"];

/** An error is sent in a header. The next attempt names the rest. */
const MAX_NAMED = 5;

/** A right of the existing role that reaches beyond its own data. */
interface Power {
  /** Completes a sentence whose subject is the role. */
  readonly fact: string;
  /** Changes the role, and never a login's membership in it, which would be an outage. Absent if nothing can. */
  readonly statement?: string;
}

export function refused(problem: string, advice: string, cause?: unknown): DriverError {
  return new DriverError("failed-precondition", problem, { reason: "ExistingRefused", advice, cause });
}

/** Why the first login of an access must not be created, if there is a reason. */
export function refusalOf(
  pair: Pair,
  database: ExistingDatabase,
  role: ExistingRole | undefined,
): DriverError | undefined {
  const name = `role ${quote(pair.role)}`;
  if (database.isOurs)
    return refused("the database was created by pulumi-cosi", "adopt it by its ID, without an existing role");
  if (role === undefined)
    return refused(`the server has no ${name}`, "name the role that owns the application's objects");
  const powers = powersOf(pair.role, role).slice(0, MAX_NAMED);
  if (powers.length > 0) {
    return refused(
      `a login would have all rights of ${name}, which ${powers.map(({ fact }) => fact).join(", and ")}`,
      `${changeAdvice(role, powers)}give the application's objects to a role without such rights, and name that role`,
    );
  }
  if (role.canConnect) return undefined;
  return refused(
    `${name} cannot connect to the database`,
    "check both names, the role's privilege CONNECT, and the database's ALLOW_CONNECTIONS",
  );
}

/** A superuser gets no statement to paste, because it may be the server's only one. */
function changeAdvice({ reached }: ExistingRole, powers: readonly Power[]): string {
  const statements = powers.flatMap(({ statement }) => statement ?? []).join("; ");
  if (statements === "") return "";
  return reached.some(({ through, attributes }) => through === undefined && attributes.includes("SUPERUSER"))
    ? "remove those rights if the server has another superuser, or "
    : `have a superuser run \`${statements}\`, or `;
}

/** What an inspection reports about the role that a login acts as. */
export function roleFindings(name: string, role: ExistingRole): Extra[] {
  const powers = powersOf(name, role).map(({ fact, statement }): Extra => ({
    kind: "rolePower",
    name,
    description: `all rights of role ${quote(name)}, which ${fact}`,
    remedy:
      statement === undefined
        ? "Give the application's objects to another role, and name that role"
        : `To change the role, have a superuser run \`${statement}\``,
  }));
  return [...powers, ...loginFindings(name, role)];
}

/**
 * The roles that can log in or have sessions. Any login that acts as the existing role can set their passwords, which then
 * outlive that login. A group with a power is left out, because the advice for it is to end the membership.
 */
export function openRoles(name: string, { reached }: ExistingRole): ReachedRole[] {
  return reached.filter(
    (each) => (each.canLogin || each.hasSessions) && (each.through === undefined || !powerOf(name, each)),
  );
}

export function loginFindings(existing: string, role: ExistingRole): Extra[] {
  return openRoles(existing, role).map(({ name, canLogin, through }) => {
    const fact = canLogin ? "can still log in" : "still has sessions of its own";
    const run = `Once nothing logs in as that role, run \`${disableStatements(name)}\``;
    return {
      kind: "roleLogin",
      name,
      description: `the right to set the password of role ${quote(name)}, which ${fact}`,
      remedy:
        through === undefined
          ? `${run} as the administrator`
          : `${run} as a superuser. Or end the membership of ${quote(existing)} in it, and give it a new password`,
    };
  });
}

/** One for each statement. A role that nothing can change has only that one. */
function powersOf(role: string, { reached }: ExistingRole): Power[] {
  const powers = reached.flatMap((each) => powerOf(role, each) ?? []);
  const fixed = powers.find(({ statement }) => statement === undefined);
  if (fixed !== undefined) return [fixed];
  return powers.filter((power) => power === powers.find(({ statement }) => statement === power.statement));
}

function powerOf(role: string, reached: ReachedRole): Power | undefined {
  const { name, through } = reached;
  const identity = identityOf(reached);
  // CREATEDB gives no access to anything that exists, and common images grant it to the application.
  const attributes = reached.attributes.filter((attribute) => attribute !== "CREATEDB");
  if (identity === undefined && attributes.length === 0) return undefined;
  const fact = identity ?? `has ${attributes.join(", ")}`;
  if (through !== undefined) {
    const statement = sql`REVOKE ${identifier(through.role)} FROM ${identifier(role)}
      GRANTED BY ${identifier(through.grantor)}`;
    return { fact: `is a member of ${quote(name)} (that role ${fact})`, statement };
  }
  if (identity !== undefined) return { fact };
  const removed = attributes.map((attribute) => `NO${attribute}`).join(" ");
  return { fact, statement: `${sql`ALTER ROLE ${identifier(role)}`} ${removed}` };
}

function identityOf({ name, isAdministrator, isOurs }: ReachedRole): string | undefined {
  if (isAdministrator) return "is the driver's administrator";
  if (isOurs) return "was created by pulumi-cosi";
  return SERVER_ACCESS.includes(name) ? "can use the server's files or programs" : undefined;
}
