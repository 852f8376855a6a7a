import { ConfigError, optional, type Environment } from "../common/environment";

/**
 * Returns a store URL without a trailing slash, or undefined if the variable is unset. `http:` opts out of TLS.
 *
 * @throws ConfigError for anything but `http(s)://host[:port]`. Credentials in the URL would leak to clients.
 */
export function storeUrl(env: Environment, name: string): string | undefined {
  const value = optional(env, name);
  if (value === undefined) {
    return undefined;
  }
  const url = URL.parse(value);
  const plain = url !== null && ["http:", "https:"].includes(url.protocol) && url.href === `${url.origin}/`;
  if (!plain) {
    throw new ConfigError(name, "is not a URL of the form https://host[:port] or http://host[:port]");
  }
  return url.origin;
}
