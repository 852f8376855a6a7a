import type { StackConfig } from "../../provider/kubernetes/cluster-pool";
import type { Terminal } from "../command";
import { InputError } from "../input";
import { oneLine, printable } from "../printable";
import { readable } from "../review/values";
import { InterruptedError } from "../run-pulumi";
import { classifyServer, type ServerEntries } from "./database-status";
import type { Listing } from "./list";
import type { EntryFilter } from "./origin-filter";
import { readDriversServer, readGivenServer } from "./server";
import type { ServerSource } from "./server-drivers";
import type { StoredDriver } from "./stack-driver";
import type { States } from "./states";
import { renderTable } from "./table";

interface ListOptions {
  readonly filter: EntryFilter;
  readonly readConfig: () => Promise<StackConfig>;
}

/** Lists the databases and logins of each server. A Driver whose server fails makes the list incomplete. */
export async function listServers(
  sources: readonly ServerSource[],
  states: States,
  { filter, readConfig }: ListOptions,
  terminal: Terminal,
): Promise<Listing> {
  const servers: (ServerEntries & { readonly address: string })[] = [];
  const incomplete: string[] = [];
  for (const { drivers } of sources) {
    const [driver] = drivers;
    try {
      const read = await (driver
        ? readDriversServer(driver, readConfig, terminal)
        : readGivenServer(terminal));
      const others = driver ? states.serverDrivers.filter((other) => !drivers.includes(other)) : [];
      const { databases, logins } = classifyServer(read, states, seedsOf(others));
      servers.push({
        address: read.address,
        databases: databases.filter(filter),
        logins: logins.filter(filter),
      });
    } catch (error) {
      if (driver === undefined || !(error instanceof InputError)) throw error;
      incomplete.push(`The databases of Driver ${driver.path} are not listed. ${error.message}`.trimEnd());
    }
    if (terminal.interrupt.aborted) throw new InterruptedError();
  }
  const all = (kind: keyof ServerEntries) =>
    servers.flatMap((server) => server[kind].map((entry) => ({ ...entry, server: server.address })));
  return {
    json: servers.length === 0 ? {} : { databases: all("databases"), logins: all("logins") },
    sections: servers.flatMap(({ address, databases, logins }) => [
      `PostgreSQL server ${printable(oneLine(address))}\n${renderTable("database", databases, terminal.screen)}`,
      renderTable("login", logins, terminal.screen),
    ]),
    incomplete,
  };
}

function seedsOf(drivers: readonly StoredDriver[]): Set<string> {
  return new Set(drivers.flatMap(({ properties }) => readable(properties["seed"]) ?? []));
}
