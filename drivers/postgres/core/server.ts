import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { KeyedLock, Semaphore } from "../../../provider/util/locks";
import { terminateBlockers } from "./blockers";
import { Connections, waitBriefly } from "./connections";
import type { Session } from "./session";

/** Each call uses two connections, and up to two more while it terminates blockers. */
const MAX_CONCURRENT_CALLS = 8;

const BLOCKER_POLL_MS = 500;

/** A PostgreSQL server, with locks that serialize calls across driver processes. */
export class Server extends Connections {
  readonly #lock = new KeyedLock();
  readonly #semaphore = new Semaphore(MAX_CONCURRENT_CALLS);

  /**
   * Runs a task in the maintenance database while holding in-process and advisory locks.
   *
   * @param keys - deployment before account, to avoid deadlocks.
   */
  async locked<T>(keys: readonly string[], task: (session: Session) => Promise<T>): Promise<T> {
    const whileLocked = async (session: Session) => {
      for (const key of keys.map(advisoryKey)) {
        // If this process is killed, the lock lasts until its running statement finishes. Any user could take the same
        // lock to delay a revoke, so blockers are terminated.
        await this.unblock(session, session.query("SELECT pg_advisory_lock($1)", [key]));
      }
      return task(session);
    };
    const thenUnlock = (session: Session) =>
      whileLocked(session).finally(() =>
        // The server may not notice the disconnect.
        waitBriefly(session.query("SELECT pg_advisory_unlock_all()")),
      );
    const withLocalLocks = keys.reduceRight(
      (next, key) => () => this.#lock.run(key, next),
      () => this.#semaphore.run(() => this.connected(this.maintenanceDatabase, thenUnlock)),
    );
    return withLocalLocks();
  }

  /**
   * Waits for `work` while a second connection repeatedly terminates its blockers. The work keeps its place in the
   * lock queue.
   *
   * @param waiting - the session that does the work.
   * @param second - an idle session. @default a new one
   */
  async unblock<T>(waiting: Session, work: Promise<T>, second?: Session): Promise<T> {
    const settled = work.then(
      () => true,
      () => true,
    );
    const isDone = () => Promise.race([settled, sleep(BLOCKER_POLL_MS, false, { ref: false })]);
    const clear = async (by: Session) => {
      do await terminateBlockers(this, by, waiting).catch(() => undefined);
      while (!(await isDone()));
    };
    if (!(await isDone())) {
      const clearing = second === undefined ? this.connected(this.maintenanceDatabase, clear) : clear(second);
      await clearing.catch(() => undefined); // On failure, just wait.
    }
    return work;
  }
}

/** A 64-bit key in decimal. */
function advisoryKey(key: string): string {
  return createHash("sha256").update(`pulumi-cosi\n${key}`).digest().readBigInt64BE().toString();
}
