import { DriverError } from "../../common/driver-error";
import { kindOf } from "./server-error";
import type { Session } from "./session";

/** Keeps a caller's retries from crashing the server again. A lost connection alone can also be the network's fault. */
export class CrashGuard {
  /** When the last attempt of a change began, if it lost its connection. */
  readonly #lost = new Map<string, number>();

  /** @throws DriverError `failed-precondition`, once, if the server has crashed since the change was last attempted. */
  async run<T>(change: string, session: Session, task: () => Promise<T>): Promise<T> {
    const since = this.#lost.get(change);
    this.#lost.delete(change);
    if (since !== undefined && (await recoveredWithin(session, performance.now() - since))) {
      throw new DriverError(
        "failed-precondition",
        "the server crashed during the previous attempt, which is therefore not repeated",
        {
          advice:
            "look for the failed " +
            "statement in the server's log, and update the server or the extension that crashed before you retry",
        },
      );
    }
    const start = performance.now();
    try {
      return await task();
    } catch (error) {
      if (kindOf(error) === "unavailable") this.#lost.set(change, start);
      throw error;
    }
  }
}

/** Crash recovery resets the statistics, and a clean restart keeps them. The server's start time shows neither. */
async function recoveredWithin(session: Session, milliseconds: number): Promise<boolean> {
  const rows = await session.query(
    "SELECT FROM pg_stat_bgwriter WHERE stats_reset > now() - make_interval(secs => $1)",
    [milliseconds / 1000],
  );
  return rows.length > 0;
}
