import { isAddressKey } from "./address-keys";
import { secretsWithin } from "../../util/secrets/address-password";
import type { Logger } from "../../util/logger";

/** Users can store the endpoint under any key. */
const origin = /^https?:\/\/[\w.-]+(:\d+)?$/;

/**
 * Masks credentials in all later messages. In addresses, only embedded passwords are masked.
 *
 * @param names Public names of the resource, which a driver may repeat among the credentials.
 */
export function rememberCredentials(
  log: Logger,
  values: Readonly<Record<string, string>>,
  names: readonly (string | null)[] = [],
): void {
  for (const [key, value] of Object.entries(values)) {
    const secrets = [...(isAddressKey(key) || origin.test(value) ? [] : [value]), ...secretsWithin(value)];
    for (const secret of secrets) if (!names.includes(secret)) log.secrets.remember(secret);
  }
}
