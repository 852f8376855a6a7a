import { DatabaseError } from "pg";
import { errorText } from "../../../provider/util/error-text";
import { describeConnectionError } from "../../common/connection-error";
import { DriverError, type ErrorKind } from "../../common/driver-error";
import { shorten } from "../../common/text";

/** Kinds by SQLSTATE, or by its class, which is its first two characters (PostgreSQL documentation, appendix A). */
const KIND_BY_STATE: ReadonlyMap<string, ErrorKind> = new Map<string, ErrorKind>([
  ["08", "unavailable"], // connection exceptions
  ["0A", "failed-precondition"], // not supported
  ["22", "invalid-argument"], // data exceptions
  ["23505", "aborted"], // concurrent creation of the same name
  ["25", "failed-precondition"], // read-only: a standby
  ["28", "unauthenticated"],
  ["2B", "failed-precondition"], // something depends on it
  ["3D", "failed-precondition"], // no such database
  ["40", "aborted"], // deadlock, serialization
  ["42501", "permission-denied"],
  ["42602", "invalid-argument"], // invalid name
  ["42622", "invalid-argument"], // name too long
  ["42704", "failed-precondition"], // no such role
  ["42710", "already-exists"], // role
  ["42939", "invalid-argument"], // reserved name
  ["42P04", "already-exists"], // database
  ["53", "resource-exhausted"], // connections, disk, memory
  ["55000", "failed-precondition"], // connections are disabled
  ["55006", "aborted"], // in use
  ["55P03", "aborted"], // lock timeout
  ["57", "unavailable"], // shut down, starting, cancelled
  ["58", "unavailable"], // system error of the server
]);

const MAX_REASON = 300;

/** Classifies a DriverError, a server error or a connection failure. */
export function kindOf(error: unknown): ErrorKind {
  if (error instanceof DriverError) return error.kind;
  if (error instanceof DatabaseError) {
    const state = error.code ?? "";
    // PostgreSQL reports concurrent catalog updates as internal errors.
    if (state === "XX000" && /concurrently (updated|deleted)/.test(error.message)) return "aborted";
    if (wantsPlainPassword(error)) return "failed-precondition";
    return KIND_BY_STATE.get(state) ?? KIND_BY_STATE.get(state.slice(0, 2)) ?? "internal";
  }
  return isConnectionFailure(error) ? "unavailable" : "internal";
}

export function sqlStateOf(error: unknown): string | undefined {
  return error instanceof DatabaseError ? error.code : undefined;
}

/** @param attempt - for example `create deployment "orders"`. */
export function toDriverError(error: unknown, attempt: string): DriverError {
  const report =
    error instanceof DriverError ? error.report : { cause: reasonOf(error), advice: adviceFor(error) };
  return new DriverError(kindOf(error), report.cause, { ...report, attempt, cause: error });
}

function adviceFor(error: unknown): string | undefined {
  if (wantsPlainPassword(error))
    return "to send new passwords over TLS instead of their hashes, set POSTGRES_DRIVER_SEND_PLAIN_PASSWORDS=true";
  return sqlStateOf(error) === "42501" ? "the driver's role lacks administrator rights for this" : undefined;
}

/** Neon reports this as an internal error: "Neon only supports being given plaintext passwords". */
function wantsPlainPassword(error: unknown): boolean {
  return error instanceof DatabaseError && /plain ?text password/i.test(error.message);
}

/** Network and TLS errors have a code. The client's own errors, such as timeouts, have none. */
function isConnectionFailure(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if (!("code" in error) || typeof error.code !== "string") return error.constructor === Error;
  return !error.code.startsWith("ERR_") || /^ERR_(TLS|SSL)_/.test(error.code);
}

export function reasonOf(error: unknown): string {
  if (error instanceof DriverError) return error.message;
  const message = errorText(error).replace(/\s+/g, " ").trim();
  if (error instanceof DatabaseError) {
    const detail = error.detail === undefined ? "" : ` (${error.detail.replace(/\s+/g, " ")})`;
    return shorten(`the server returned ${error.code ?? "an error"}: ${message}${detail}`, MAX_REASON);
  }
  const unreachable = describeConnectionError(error);
  if (unreachable !== undefined) return `${unreachable}, so the server cannot be reached`;
  const code = error instanceof Error && "code" in error ? `${String(error.code)}: ` : "";
  return shorten(`the server cannot be reached: ${message === "" ? code.slice(0, -2) : message}`, MAX_REASON);
}
