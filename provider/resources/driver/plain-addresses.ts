// Providers receive plain values, so only the program knows whether a Driver's addresses are secret.
import * as pulumi from "@pulumi/pulumi";
import { isAddressKey } from "../../contracts/credentials/masking";
import { postgresVariables } from "../../driver/postgres-settings";
import { isSecretInput } from "../../pulumi/secret-input";
import type { Logger } from "../../util/logger";
import { isRecord, readRecord } from "../../util/values";

/** A user, path or query could hold a credential. */
const bareAddress = /^(https?:\/\/)?[\w.-]+(:\d+)?\/?$/;

function addressesIn(environment: unknown): unknown[] {
  return Object.entries(readRecord(environment)).flatMap(([key, value]) =>
    isAddressKey(key) ? [value] : [],
  );
}

/** In the program. The provider's `check` removes the result, so it causes no diff. */
export async function hasPlainAddresses(environment: unknown): Promise<true | undefined> {
  const resolved: unknown = await Promise.resolve(environment);
  const addresses = pulumi.Output.isInstance(resolved) ? [resolved] : addressesIn(resolved);
  return addresses.length === 0 || (await isSecretInput(addresses)) ? undefined : true;
}

/** Like {@link hasPlainAddresses}, for the name of PostgreSQL's administrator, which printed SQL contains. */
export async function hasPlainUser(environment: unknown): Promise<true | undefined> {
  const user = part(await Promise.resolve(environment), postgresVariables.user);
  return user === undefined || (await isSecretInput([user])) ? undefined : true;
}

/** In the program: true if the address in a Driver's `s3` or `postgres` is not secret. */
export async function hasPlainEndpoint({ s3, postgres }: pulumi.Inputs): Promise<true | undefined> {
  const store: unknown = s3 ?? postgres;
  if (store === undefined) return undefined;
  const service = ["namespace", "name", "clusterDomain"].map((key) => part(part(store, "service"), key));
  const address = ["endpoint", "host", "port"].map((key) => part(store, key));
  return (await isSecretInput([...address, ...service])) ? undefined : true;
}

/** In the program: true if the host or the port that a PostgreSQL server's clients get can come from a secret input. */
export function hasSecretServerAddress(
  { postgres, environment, command }: Partial<Record<"postgres" | "environment" | "command", unknown>>,
  setting: "host" | "port",
): Promise<true | undefined> {
  const names = [setting, setting === "host" ? "clientHost" : "clientPort"] as const;
  const serviceKeys = setting === "host" ? ["namespace", "name", "clusterDomain"] : ["port"];
  return isSecretInput([
    ...names.flatMap((name) => [part(postgres, name), part(environment, postgresVariables[name])]),
    ...serviceKeys.map((key) => part(part(postgres, "service"), key)),
    command,
  ]);
}

/** A field of a plain object. An output or a promise is returned whole, because it is secret as a whole or not at all. */
function part(input: unknown, key: string): unknown {
  return isRecord(input) && Object.getPrototypeOf(input) === Object.prototype ? input[key] : input;
}

/** In the provider: keeps the addresses readable in the messages of this run. */
export function showAddresses(log: Logger, environment: unknown): void {
  for (const value of addressesIn(environment))
    if (typeof value === "string" && bareAddress.test(value)) log.plainAddresses.add(value);
}

/** Like {@link showAddresses}, for the administrator's name. */
export function showUser(log: Logger, environment: unknown): void {
  const user = readRecord(environment)[postgresVariables.user];
  if (typeof user === "string") log.plainAddresses.add(user);
}
