import { DatabaseError } from "pg";
import type { StoreProbe } from "../../common/calls/store-guard";
import type { ServerConfig } from "../config";
import { findDeployment, findRole } from "./catalog";
import { explainLostMemberships } from "./memberships";
import { lacksRecords, missingRecordsProblem } from "./missing-records";
import type { Server } from "./server";
import { type Session, textIn } from "./session";

/** insufficient_privilege, undefined_function, feature_not_supported */
const NOT_AVAILABLE: readonly unknown[] = ["42501", "42883", "0A000"];

/** Identifies the driver's PostgreSQL server. */
export function storeProbe(
  server: Server,
  { host, port, user, forwarding }: ServerConfig,
  driver: string,
): StoreProbe {
  const deploymentOf = (name: string) =>
    server.locked([], (session) => findDeployment(session, driver, name));
  const roleOf = (account: string) => server.locked([], (session) => findRole(session, driver, account));
  return {
    address: `${host}:${port}${forwarding?.cluster === undefined ? "" : ` in cluster ${forwarding.cluster}`}`,
    principal: user,
    id: () => server.locked([], systemIdentifier),
    bucket: async (deployment) => (await deploymentOf(deployment)).role?.record,
    account: async (_deployment, account) => (await roleOf(account))?.record,
    explainMissingRecords: async (deployment, account) =>
      (await server.locked([], (session) => lacksRecords(session, driver, deployment, account)))
        ? `${missingRecordsProblem}. Without that server or a backup of it, you can still remove the database and its accesses`
        : undefined,
    explainLostRights: (account, isReplaced) =>
      server.locked([], (session) => explainLostMemberships(session, driver, account, isReplaced)),
    existingBucket: async (deployment) => {
      const { role, database } = await deploymentOf(deployment);
      return database && { owner: role?.record?.owner };
    },
    hasAccount: async (_deployment, account) => (await roleOf(account)) !== undefined,
  };
}

async function systemIdentifier(session: Session): Promise<string | undefined> {
  try {
    const [row] = await session.query("SELECT system_identifier::text AS id FROM pg_control_system()");
    return row === undefined ? undefined : textIn(row, "id");
  } catch (error) {
    if (error instanceof DatabaseError && NOT_AVAILABLE.includes(error.code)) return undefined;
    throw error;
  }
}
