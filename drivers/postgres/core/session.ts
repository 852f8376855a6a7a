import type { ClientBase } from "pg";
import type { Log } from "../../common/log";

export type Row = Readonly<Record<string, unknown>>;

/** A connection to one database. */
export class Session {
  /** @param pid - the process ID of the connection's backend. */
  private constructor(
    private readonly client: ClientBase,
    private readonly database: string,
    private readonly log: Log,
    readonly pid: number,
  ) {}

  /** Asks the server for the process ID, because a proxy such as Neon's replaces the one in the handshake. */
  static async of(client: ClientBase, database: string, log: Log): Promise<Session> {
    const { rows } = await client.query<Row>("SELECT pg_backend_pid() AS pid");
    return new Session(client, database, log, Number(rows[0]?.["pid"]));
  }

  async query(text: string, values: readonly unknown[] = []): Promise<readonly Row[]> {
    const start = performance.now();
    try {
      const { rows } = await this.client.query<Row>(text, [...values]);
      return rows;
    } finally {
      // The rest of the statement may contain secrets.
      this.log.debug("statement", {
        database: this.database,
        statement: text.split(" ", 2).join(" "),
        ms: Math.round(performance.now() - start),
      });
    }
  }

  async transaction<T>(task: () => Promise<T>): Promise<T> {
    await this.query("BEGIN");
    try {
      const result = await task();
      await this.query("COMMIT");
      return result;
    } catch (error) {
      // If the connection is lost, the server rolls back by itself.
      await this.query("ROLLBACK").catch(() => undefined);
      throw error;
    }
  }
}

/** Reads a column as a string. Empty for null. */
export function textIn(row: Row, column: string): string {
  const value = row[column];
  return typeof value === "string" || typeof value === "number" ? String(value) : "";
}
