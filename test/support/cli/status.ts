import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import type { Terminal } from "../../../cli/command";
import { runCommandLine } from "../../../cli/commands";
import type { AccessStatus } from "../../../cli/status/report";
import { driverEnvironment, DriverProcesses } from "../../../provider/driver/process/supervised-driver";
import { stringAt } from "../../../provider/kubernetes/fields";
import { canonical } from "../../../provider/util/values";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf, type AccessKey } from "../../../tools/local/stores/administrator";
import { adminClient } from "../../../tools/local/stores/clients";
import { Page } from "../docs/page";
import type { TokenIssuer } from "../stores/token-issuer";

/** Runs `pulumi-cosi status` in this process, on the resources of a state. */
export function runStatus(resources: readonly object[], ...args: string[]) {
  return runStatusOn(undefined, resources, ...args);
}

/** Like {@link runStatus}, with the output on a terminal if there is a screen. */
export async function runStatusOn(
  screen: Terminal["screen"],
  resources: readonly object[],
  ...args: string[]
) {
  const printed = { out: "", err: "" };
  const terminal: Terminal = {
    out: (text) => (printed.out += text),
    err: (text) => (printed.err += text),
    input: () => Promise.resolve(JSON.stringify({ deployment: { resources } })),
    interactive: false,
    screen,
    environment: {},
    interrupt: new AbortController().signal,
  };
  return { code: await runCommandLine(["status", "--state", "-", ...args], terminal), ...printed };
}

/**
 * Keeps each driver that {@link runStatus} starts until the end of the suite, because starting it costs more than the
 * checks. A later command gets that driver only if it would start one with the same arguments and variables.
 */
export function useLongLivedStatusDrivers(): void {
  const { prototype } = DriverProcesses;
  const start = Reflect.get(prototype, "start");
  const byShell = new Map<string, DriverProcesses>();
  before(() => {
    prototype.start = (...args) => {
      const shell = canonical(driverEnvironment({}));
      const processes = byShell.get(shell) ?? new DriverProcesses();
      byShell.set(shell, processes);
      return start.apply(processes, args);
    };
  });
  after(async () => {
    prototype.start = start;
    await Promise.all([...byShell.values()].map((processes) => processes.stopAll()));
  });
}

export function accessesIn({ out }: { readonly out: string }): AccessStatus[] {
  return (JSON.parse(out) as { accesses: AccessStatus[] }).accesses;
}

/** The cells of the table's row for an access, by column. */
export function rowOf({ out }: { readonly out: string }, name: string): Record<string, string | undefined> {
  const [header = [], ...rows] = out.split("\n").map((line) => line.split(/ {2,}/));
  const row = rows.find(([first]) => first === name) ?? [];
  return Object.fromEntries(header.map((column, index) => [column, row[index]]));
}

/** Creates the read-only administrator of docs/status-reference.md on MinIO. @param without An action to leave out. */
export async function readOnlyAdministrator(store: LocalStore, without?: string): Promise<AccessKey> {
  const name = "status-reader";
  const key = await administratorOf(store).createUser(name, name);
  const [documented = ""] = new Page("docs/status-reference.md").blocks("json");
  const policy = JSON.stringify(JSON.parse(documented), (_, value: unknown) =>
    Array.isArray(value) ? value.filter((item) => item !== without) : value,
  );
  await adminClient(store, "minio")("PUT", "add-canned-policy", { name }, policy);
  return key;
}

/** The kubeconfig of a new ServiceAccount without a role. */
export async function kubeconfigOfAccount(
  issuer: TokenIssuer,
  namespace: string,
  name: string,
): Promise<string> {
  const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
  await issuer.send("POST", accounts, { metadata: { name } });
  const token = stringAt(
    await issuer.send("POST", `${accounts}/${name}/token`, { spec: {} }),
    "status",
    "token",
  );
  const config = load(readFileSync(issuer.plane.kubeconfig, "utf8")) as { users: { name: string }[] };
  return JSON.stringify({
    ...config,
    users: config.users.map((user) => ({ name: user.name, user: { token } })),
  });
}
