// A logical import can copy a database and its roles without the role comments, which hold the ownership records. The
// logins work on such a copy, so the usual advice for a foreign database or role would do harm.
import { DriverError } from "../../common/driver-error";
import { findDeployment, findRole } from "./catalog";
import type { Session } from "./session";

export const upgradeSteps = "docs/database-reference.md#upgrade-to-a-new-server";

export const copyRecordsAdvice = `first copy the role comments from the old server (${upgradeSteps})`;

export const missingRecordsProblem =
  "the ownership records of this database are missing on the server, which has its roles without their comments, as " +
  `after an import; ${copyRecordsAdvice}`;

/**
 * True if the server has the database, and its owner role has no record. That role's name has a hash of the driver's
 * name, so the driver has created it, here or on another server.
 *
 * @param account - also true if this login has no record. Pass it only for a server that has not issued the login.
 */
export async function lacksRecords(
  session: Session,
  driver: string,
  deployment: string,
  account?: string,
): Promise<boolean> {
  const { role, database } = await findDeployment(session, driver, deployment);
  if (database === undefined || role === undefined) return false;
  if (role.record === undefined) return true;
  return account !== undefined && (await findRole(session, driver, account))?.hasRecord === false;
}

/** @throws DriverError `failed-precondition` if the database is a copy without its records. */
export async function rejectMissingRecords(
  session: Session,
  driver: string,
  deployment: string,
): Promise<void> {
  if (await lacksRecords(session, driver, deployment))
    throw new DriverError("failed-precondition", missingRecordsProblem);
}
