import { WordMask } from "../../util/secrets/secret-mask";
import type { ConnectionSettings } from "../settings";
import { s3Secrets } from "../process/s3-environment";
import { isOrdinary } from "../../util/secrets/secret-names";
import type { Logger } from "../../util/logger";

/** From this length on a value is masked in every text; a shorter one may be a part of ordinary words. */
const shortestAnywhere = 8;
/**
 * Masks in what a started driver says the secrets that it was given: its variables, which are all secret in the state,
 * and the arguments of a `command` that the program marked as secret, with the value of `--flag=value` alone too. A value
 * of 4 to 7 characters is masked in the driver's output and answers only, and as a whole word; ordinary words such as
 * `true` and numbers of up to 5 digits stay.
 */
export function outputMask(
  log: Logger,
  settings: Pick<ConnectionSettings, "command" | "environment" | "secretCommand" | "s3">,
): (text: string) => string {
  const words = new WordMask();
  for (const value of givenSecrets(settings)) {
    if (value.length >= shortestAnywhere) log.secrets.remember(value);
    else if (!isOrdinary(value)) words.remember(value);
  }
  return (text) => words.apply(log.secrets.apply(text));
}

function givenSecrets({
  command = [],
  environment = {},
  secretCommand,
  s3,
}: Pick<ConnectionSettings, "command" | "environment" | "secretCommand" | "s3">): string[] {
  const variables = [...Object.values(environment), ...(s3 === undefined ? [] : s3Secrets(s3))];
  if (secretCommand !== true) return variables;
  // The program itself is named in messages.
  return [...variables, ...command.slice(1).flatMap((argument) => [argument, ...valueOfFlag(argument)])];
}

function valueOfFlag(argument: string): string[] {
  const [, value] = /^-[^=]*=(.+)$/s.exec(argument) ?? [];
  return value === undefined ? [] : [value];
}
