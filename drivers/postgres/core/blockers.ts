import { type Prepared, toPrepared, rollBackPrepared } from "./prepared";
import type { Connections } from "./connections";
import type { Session } from "./session";

/**
 * Terminates the sessions and rolls back the prepared transactions that block `waiting`, except those of superusers
 * and of the driver's own role.
 *
 * @param second - an idle session.
 */
export async function terminateBlockers(
  connections: Connections,
  second: Session,
  waiting: Session,
): Promise<void> {
  if (waiting.pid === undefined) return;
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
