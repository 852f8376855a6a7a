import { tryDecodeUri } from "../values";

/** Matches names such as `password`, `AccountKey`, `sslpassword`, `sig` and `X-Amz-Signature`. */
const secretName = /pass|pwd|secret|token|key$|(?:^|[-_.])sig(?:nature)?$/i;

/** A `name=value` pair in a PostgreSQL or Azure connection string. */
const parameter = /(?:^|[\s;])([A-Za-z_ ]+?)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|"([^"]*)"|([^\s;'"]+))/g;

/** A possible URL without a scheme, such as `user:password@host:port` or `host/path?sig=...`. */
const schemeless = /^[^\s"'{}<>]+$/;

/**
 * Extracts the secrets from a URL or connection string: the password, raw and decoded, and parameters with
 * secret names.
 */
export function secretsWithin(text: string): string[] {
  const found = [text, ...(schemeless.test(text) ? [`none://${text}`] : [])].flatMap((address) =>
    URL.canParse(address) ? withinUrl(new URL(address)) : [],
  );
  for (const [, name = "", single, double, plain] of text.matchAll(parameter)) {
    if (secretName.test(name)) found.push(single?.replaceAll(/\\(.)/g, "$1") ?? double ?? plain ?? "");
  }
  return [...new Set(found)].filter((secret) => secret !== "" && secret !== text);
}

function withinUrl({ password, searchParams }: URL): string[] {
  const parameters = [...searchParams].flatMap(([name, value]) => (secretName.test(name) ? [value] : []));
  return [password, tryDecodeUri(password) ?? password, ...parameters];
}
