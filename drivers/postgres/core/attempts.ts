// Grants that the server may refuse. A refusal is no error, because nothing may prevent the end of a leaked password.
import { administratorOf } from "./administrator";
import { grantMembership } from "./privileges";
import { sqlStateOf } from "./server-error";
import type { Session } from "./session";

/** The role was made a superuser or is not the administrator's to change, or grants by hand would form a cycle. */
const REFUSED = ["42501", "0LP01"];

/** Runs all of the statements or none. Run in a transaction. */
export async function tryStatements(inside: Session, statements: readonly string[]): Promise<void> {
  try {
    await inside.query(`SAVEPOINT attempt; ${statements.join("; ")}; RELEASE attempt`);
  } catch (error) {
    if (!REFUSED.includes(sqlStateOf(error) ?? "")) throw error;
    await inside.query("ROLLBACK TO attempt");
  }
}

/** Run in a transaction. */
export async function tryMembership(inside: Session, of: string, member: string): Promise<void> {
  await tryStatements(inside, [grantMembership(await administratorOf(inside), { of, member })]);
}
