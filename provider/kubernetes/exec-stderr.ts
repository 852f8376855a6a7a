import { stripVTControlCharacters } from "node:util";
import { secretsWithin } from "../util/secrets/address-password";
import { SecretMask } from "../util/secrets/secret-mask";
import type { Logger } from "../util/logger";

/** Characters to show, counted from the end, where a plugin reports its error. */
const shownLength = 1_000;

const pemBlock = /-----BEGIN [^]*?(?:-----END [A-Z ]+-----|$)/g;
const authorization = /\b((?:Bearer|Basic) )[\w.~+/=-]{8,}/g;
/** `token=x` and `"token": "x"`. After a bare colon the value needs a digit, so that "token: expired" stays. */
const assignment =
  /((?:token|secret|password|key|signature)(?:["']?\s?=\s?|["']:\s?|:\s?(?=["']|\S{0,200}\d)))(?:"[^"]*"|'[^']*'|[^\s&,]+)/gi;

/**
 * Formats an exec plugin's error output as one line. Masks its known secrets, whatever it also wrote to standard
 * output, and text that looks like a credential.
 */
export function maskedStderr(
  log: Logger,
  stderr: string,
  stdout: string,
  secrets: readonly string[],
): string {
  const text = stripVTControlCharacters(stderr);
  const mask = new SecretMask();
  const printed = stdout.match(/[^\s"',:{}]{8,}/g) ?? [];
  for (const secret of new Set([...secrets, ...printed, ...text.split(/\s+/).flatMap(secretsWithin)])) {
    mask.remember(secret);
  }
  const line = log.secrets
    .apply(mask.apply(text))
    .replace(pemBlock, "[secret]")
    .replace(authorization, "$1[secret]")
    .replace(assignment, "$1[secret]")
    .replace(/[\w.+/=-]{20,}/g, (word) => (looksRandom(word) ? "[secret]" : word))
    .replace(/[\s\p{Cc}]+/gu, " ")
    .trim();
  return line.length > shownLength ? `…${line.slice(-shownLength)}` : line;
}

/** Tokens have long runs of letters mixed with digits. Host names, paths and device codes do not. */
function looksRandom(word: string): boolean {
  return word.split(/[./_-]/).some((part) => part.length >= 12 && /\d/.test(part) && /[a-z]/i.test(part));
}
