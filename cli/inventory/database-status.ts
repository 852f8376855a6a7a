// Gives the databases and logins of a server the statuses of buckets and accounts.
import type { ListedDatabase, ListedLogin, ServerListing } from "../../drivers/postgres/core/listing";
import { formatOrigin, parseOrigin } from "../../provider/contracts/origin";
import { existingRoleParameter } from "../../provider/contracts/postgres-parameters";
import type { StateResource, States } from "./states";
import { classify, type InventoryEntry } from "./status";

export interface ServerEntries {
  readonly databases: readonly InventoryEntry[];
  readonly logins: readonly InventoryEntry[];
}

/** @param otherSeeds The seeds of the states' Drivers for other servers, which may have the same names. */
export function classifyServer(
  { databases, logins }: ServerListing,
  states: States,
  otherSeeds: ReadonlySet<string> = new Set(),
): ServerEntries {
  // Two addresses may lead to one server, so a matching owner counts whatever the Driver.
  const here = (resources: readonly StateResource[], owner = "") =>
    resources.filter(({ seed = "", owners }) => owners?.includes(owner) === true || !otherSeeds.has(seed));
  const loginsByDatabase = Map.groupBy(logins, ({ record }) => record?.deployment);
  // A login's record has no origin, but the databases of its owner name the stack.
  const origins = new Map(databases.map(({ record }) => [record?.owner, record?.origin]));

  function ofDatabase({ name, record, lacksRecord = false, remainingRoles }: ListedDatabase): InventoryEntry {
    if (record === undefined && !lacksRecord) {
      // A stack can use such a database, but never manages it.
      const usedBy = loginsByDatabase.get(name)?.[0]?.name;
      return { name, status: "foreign", ...(usedBy !== undefined && { usedBy }) };
    }
    const problem = lacksRecord ? "it is missing, as after an import or a rename" : undefined;
    const resources = here(states.databases.get(name), record?.owner);
    return { ...classify({ ...record, name, problem }, resources, states), remainingRoles };
  }

  function ofLogin({ name, record }: ListedLogin): InventoryEntry {
    const { owner, driver, account, deployment: database, parameters } = record ?? {};
    const resources = here([...states.logins.get(name), ...states.logins.get(account)], owner);
    const { project, stack } = parseOrigin((owner && origins.get(owner)) ?? "");
    const origin = formatOrigin({ project, stack }) || undefined;
    return {
      ...classify({ name, owner, driver, origin }, resources, states),
      database,
      existingRole: parameters?.get(existingRoleParameter),
    };
  }

  return { databases: databases.map(ofDatabase), logins: logins.map(ofLogin) };
}
