import { setTimeout as sleep } from "node:timers/promises";
import { DriverError } from "../../common/driver-error";
import type { FoundRole } from "./catalog";
import { preparedBy, rollBackPrepared } from "./prepared";
import { formatRecord, type AccountRecord } from "./record";
import { retryWhileAborted } from "./retries";
import type { Server } from "./server";
import type { Session } from "./session";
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
