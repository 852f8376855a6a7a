import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { pLimit } from "../../../gen/libraries";
import { KeyedLock } from "../../../provider/util/locks";
import { Connections, waitBriefly } from "./connections";
import { CrashGuard } from "./crashes";
import { type Prepared, toPrepared, rollBackPrepared } from "./prepared";
import type { Session } from "./session";

/** Each call uses two connections, and up to two more while it terminates blockers. */
const MAX_CONCURRENT_CALLS = 8;

const BLOCKER_POLL_MS = 500;

/** A PostgreSQL server, with locks that serialize calls across driver processes. */
export class Server extends Connections {
  readonly crashes = new CrashGuard();
  /** True once a change has found that the administrator needs no further admin options. */
  hasAdminOptions = false;
  readonly #lock = new KeyedLock();
  readonly #limit = pLimit(MAX_CONCURRENT_CALLS);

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
      () => this.#limit(() => this.connected(this.maintenanceDatabase, thenUnlock)),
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

/**
 * Terminates the sessions and rolls back the prepared transactions that block `waiting`, except those of superusers
 * and of the driver's own role.
 *
 * @param second - an idle session.
 */
async function terminateBlockers(connections: Connections, second: Session, waiting: Session): Promise<void> {
  await second.query(
    `SELECT a.pid, pg_terminate_backend(a.pid) FROM unnest(pg_blocking_pids($1)) AS b (pid)
      JOIN pg_stat_activity a ON a.pid = b.pid JOIN pg_roles r ON r.oid = a.usesysid
      WHERE r.rolname <> current_user AND NOT r.rolsuper
      AND (pg_has_role(r.oid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE'))`,
    [waiting.pid],
  );
  await rollBackPrepared(connections, await blockingPrepared(second, waiting.pid));
}

/**
 * Prepared transactions have no process for `pg_blocking_pids` to report, so they are found through conflicting locks.
 * Only the lock modes that the driver uses are considered.
 */
async function blockingPrepared(session: Session, pid: number): Promise<Prepared[]> {
  const rows = await session.query(
    `SELECT DISTINCT p.gid, p.database::text, p.owner::text FROM pg_locks w
      JOIN pg_locks h ON h.granted AND h.pid IS NULL AND h.locktype = w.locktype
        AND (h.database, h.relation, h.page, h.tuple, h.transactionid, h.classid, h.objid, h.objsubid)
          IS NOT DISTINCT FROM (w.database, w.relation, w.page, w.tuple, w.transactionid, w.classid, w.objid, w.objsubid)
        AND ('AccessExclusiveLock' IN (h.mode, w.mode)
          OR 'ExclusiveLock' IN (h.mode, w.mode) AND 'AccessShareLock' NOT IN (h.mode, w.mode))
      JOIN pg_locks x ON x.granted AND x.pid IS NULL AND x.locktype = 'transactionid'
        AND x.virtualtransaction = h.virtualtransaction
      JOIN pg_prepared_xacts p ON p.transaction = x.transactionid
      JOIN pg_roles r ON r.rolname = p.owner
      WHERE w.pid = $1 AND NOT w.granted
      AND r.rolname <> current_user AND NOT r.rolsuper AND pg_has_role(r.oid, 'MEMBER')`,
    [pid],
  );
  return rows.map(toPrepared);
}
