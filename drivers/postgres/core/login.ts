import { setTimeout as sleep } from "node:timers/promises";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { joinRoles } from "./administrator";
import type { FoundRole } from "./catalog";
import { preparedBy, rollBackPrepared } from "./prepared";
import { formatRecord, type AccountRecord } from "./record";
import { retryWhileAborted } from "./retries";
import type { Server } from "./server";
import { kindOf } from "./server-error";
import { textIn, type Session } from "./session";
import { identifier, literal, sql } from "./sql";

/**
 * Disables a role's login, writes the record and terminates its sessions. Sessions are also terminated first, because
 * an open transaction that alters the role would block the change.
 */
export async function disableLogin(
  server: Server,
  session: Session,
  role: FoundRole,
  record: AccountRecord,
): Promise<void> {
  await retryWhileAborted(async () => {
    await signalSessions(session, role.oid);
    await rollBackPrepared(server, await preparedBy(session, role.name));
    await server.unblock(session, session.query(loginStatement(role.name, "NOLOGIN", record)));
  });
  await terminateSessions(session, role.oid);
  await rollBackPrepared(server, await preparedBy(session, role.name));
}

export async function enableLogin(session: Session, role: FoundRole, record: AccountRecord): Promise<void> {
  await session.query(loginStatement(role.name, "LOGIN", record));
}

/** Creates or updates a login with its record, and makes the administrator a member of it. */
export async function writeLogin(
  session: Session,
  record: AccountRecord,
  verb: "CREATE" | "ALTER",
  verifier: string,
  connectionLimit: number | undefined,
): Promise<void> {
  const limit = connectionLimit === undefined ? "" : sql`CONNECTION LIMIT ${connectionLimit}`;
  await session.query(
    `${verb} ${sql`ROLE ${identifier(record.account)} LOGIN PASSWORD ${literal(verifier)}`} ${limit}`,
  );
  await writeRecord(session, record);
  await joinRoles(session, [record.account]);
}

export async function writeRecord(session: Session, record: AccountRecord): Promise<void> {
  await session.query(sql`COMMENT ON ROLE ${identifier(record.account)} IS ${literal(formatRecord(record))}`);
}

/** For a rotation that stops. The old password may have leaked, so this is a way to end it without one. */
export function disableAdvice(login: string): string {
  return `The old login is unchanged. To disable it now, run \`${disableStatements(login)}\` as the administrator`;
}

/** For users to run. They disable a role's login and terminate its sessions. */
export function disableStatements(role: string): string {
  return sql`ALTER ROLE ${identifier(role)} NOLOGIN;
    SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = ${literal(role)}`;
}

/** Sent as one message, which makes it one transaction. */
function loginStatement(role: string, login: "LOGIN" | "NOLOGIN", record: AccountRecord): string {
  const alter = sql`ALTER ROLE ${identifier(role)}`;
  const comment = sql`COMMENT ON ROLE ${identifier(role)} IS ${literal(formatRecord(record))}`;
  return `${alter} ${login}; ${comment}`;
}

const TIMEOUT_MS = 20_000;
const POLL_MS = 50;

/** Signals a role's sessions to terminate, without waiting. @returns their number. */
export async function signalSessions(session: Session, roleOid: string): Promise<number> {
  const open = await session.query(
    "SELECT pid, pg_terminate_backend(pid) FROM pg_stat_activity WHERE usesysid = $1::oid",
    [roleOid],
  );
  return open.length;
}

/** Terminates a role's sessions and waits for them. @throws DriverError `aborted` on timeout. */
export async function terminateSessions(session: Session, roleOid: string): Promise<void> {
  const deadline = Date.now() + TIMEOUT_MS;
  for (;;) {
    const open = await signalSessions(session, roleOid);
    if (open === 0) return;
    if (Date.now() > deadline) {
      throw new DriverError("aborted", `${open} sessions of the account have not terminated; retry later`);
    }
    await sleep(POLL_MS);
  }
}

/** Signals the sessions in a database. @throws DriverError `failed-precondition` naming the roles that it may not signal. */
export async function terminateSessionsIn(session: Session, database: string): Promise<void> {
  const sessions = "FROM pg_stat_activity a JOIN pg_roles r ON r.oid = a.usesysid WHERE datname = $1";
  try {
    await session.query(`SELECT pg_terminate_backend(pid) ${sessions}`, [database]);
  } catch (error) {
    if (kindOf(error) !== "permission-denied") throw error;
    const blockers = await session.query(
      `SELECT DISTINCT rolname::text AS name, rolsuper ${sessions}
        AND (rolsuper OR NOT (pg_has_role(r.oid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE'))) ORDER BY 1`,
      [database],
    );
    // They have disconnected meanwhile.
    if (blockers.length === 0)
      throw new DriverError("aborted", "it was in use; retry the call", { cause: error });
    const roles = blockers.map((row) => `role ${quote(textIn(row, "name"))}`).join(" and ");
    const right = blockers.some((row) => row["rolsuper"] === true)
      ? ""
      : ", or grant pg_signal_backend to the administrator";
    throw new DriverError(
      "failed-precondition",
      `the administrator may not terminate the sessions of ${roles} in it`,
      { advice: `close them${right}. ` + "If they are PgBouncer's, set its auth_dbname", cause: error },
    );
  }
}
