import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import type { Connections } from "./connections";
import { kindOf, reasonOf, sqlStateOf } from "./server-error";
import { type Row, type Session, textIn } from "./session";
import { identifier, literal, sql } from "./sql";

/** A prepared transaction. It keeps its locks across disconnects and server restarts. */
export interface Prepared {
  readonly gid: string;
  readonly database: string;
  /** The role that prepared it. Empty if that role was dropped. */
  readonly owner: string;
}

/** `undefined_object`: the transaction has already finished. */
const GONE = "42704";

export async function preparedBy(session: Session, role: string): Promise<Prepared[]> {
  const rows = await session.query(
    "SELECT gid, database::text, owner::text FROM pg_prepared_xacts WHERE owner::text = $1::text",
    [role],
  );
  return rows.map(toPrepared);
}

export async function preparedIn(session: Session, database: string): Promise<Prepared[]> {
  const rows = await session.query(
    "SELECT gid, database::text, owner::text FROM pg_prepared_xacts WHERE database::text = $1::text ORDER BY prepared",
    [database],
  );
  return rows.map(toPrepared);
}

export async function rollBackPrepared(
  connections: Connections,
  transactions: readonly Prepared[],
): Promise<void> {
  for (const { gid, database, owner } of transactions) {
    await connections.connected(database, async (inside) => {
      // Only its owner or a superuser may roll it back.
      if (owner !== "") await inside.query(sql`SET ROLE ${identifier(owner)}`);
      await inside.query(sql`ROLLBACK PREPARED ${literal(gid)}`).catch((error: unknown) => {
        if (sqlStateOf(error) !== GONE) throw error;
      });
    });
  }
}

export function describePrepared(transactions: readonly Prepared[]): string {
  const some = transactions.slice(0, 3).map(({ gid }) => quote(gid));
  return `${transactions.length} prepared transactions, such as ${some.join(", ")}`;
}

/** Adds the database's prepared transactions to a lock conflict's message, because session lists do not show them. */
export async function withPreparedHint<T>(
  session: Session,
  database: string,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const prepared = kindOf(error) === "aborted" ? await preparedIn(session, database) : [];
    if (prepared.length === 0) throw error;
    throw new DriverError(
      "aborted",
      `${reasonOf(error)}; the database holds ${describePrepared(prepared)}, which may be blocking the call: COMMIT PREPARED or ` +
        "ROLLBACK PREPARED them",
      { cause: error },
    );
  }
}

export function toPrepared(row: Row): Prepared {
  return { gid: textIn(row, "gid"), database: textIn(row, "database"), owner: textIn(row, "owner") };
}
