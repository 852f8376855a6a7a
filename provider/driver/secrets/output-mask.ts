import { isAddressKey } from "../../contracts/credentials/masking";
import { WordMask } from "../../util/secrets/secret-mask";
import { postgresVariables } from "../postgres-settings";
import type { ConnectionSettings } from "../settings";
import type { Credentials } from "../process/credential-source";
import { postgresSecrets } from "../process/postgres-environment";
import { s3Secrets } from "../process/s3-environment";
import { isOrdinary } from "../../util/secrets/secret-names";
import type { Logger } from "../../util/logger";

/** Shorter values can occur inside ordinary words. */
const shortestAnywhere = 8;

/**
 * Masks a child driver's variables and secret arguments in its output and errors. Values of 4 to 7 characters are
 * masked only as whole words, except common ones such as `true`.
 */
export function outputMask(
  log: Logger,
  settings: Pick<ConnectionSettings, "command" | "environment" | "secretCommand" | "s3" | "postgres">,
  administrator?: Credentials,
): (text: string) => string {
  // Errors have SQL that installs an allowed extension, or grants a role to the administrator.
  const isShown = ([key, value]: [string, string]) =>
    key === postgresVariables.allowedExtensions ||
    ((isAddressKey(key) || key === postgresVariables.user) && log.plainAddresses.has(value));
  const environment = Object.fromEntries(
    Object.entries(settings.environment ?? {}).filter((entry) => !isShown(entry)),
  );
  const words = new WordMask();
  for (const value of givenSecrets({ ...settings, environment }, administrator)) {
    if (value.length >= shortestAnywhere) log.secrets.remember(value);
    else if (!isOrdinary(value)) words.remember(value);
  }
  return (text) => words.apply(log.secrets.apply(text));
}

function givenSecrets(
  {
    command = [],
    environment = {},
    secretCommand,
    s3,
    postgres,
  }: Pick<ConnectionSettings, "command" | "environment" | "secretCommand" | "s3" | "postgres">,
  administrator?: Credentials,
): string[] {
  const variables = [
    ...Object.values(environment),
    ...(s3 === undefined ? [] : s3Secrets(s3, administrator)),
    ...(postgres === undefined ? [] : postgresSecrets(postgres, administrator)),
  ];
  if (secretCommand !== true) return variables;
  // The program itself is named in messages.
  return [...variables, ...command.slice(1).flatMap((argument) => [argument, ...valueOfFlag(argument)])];
}

function valueOfFlag(argument: string): string[] {
  const [, value] = /^-[^=]*=(.+)$/s.exec(argument) ?? [];
  return value === undefined ? [] : [value];
}
