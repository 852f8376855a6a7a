// A Driver's `environment` is always secret in the state, so only the program knows whether its addresses are.
import * as pulumi from "@pulumi/pulumi";
import { isAddressKey } from "../../contracts/credentials/masking";
import { isSecretInput } from "../../pulumi/secret-input";
import type { Logger } from "../../util/logger";
import { readRecord } from "../../util/values";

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

/** In the provider: keeps the addresses readable in the messages of this run. */
export function showAddresses(log: Logger, environment: unknown): void {
  for (const value of addressesIn(environment))
    if (typeof value === "string" && bareAddress.test(value)) log.plainAddresses.add(value);
}
