import { X509Certificate } from "node:crypto";
import { errorText } from "../../util/error-text";
import { sizeLimits, sizeProblem } from "../../util/size-limits";

/** The end of a PEM label. `PRIVATE KEY` also matches `EC PRIVATE KEY`. */
export type PemContent = "CERTIFICATE" | "PRIVATE KEY";

/** Like OpenSSL, recognizes a block only at the start of a line. */
export function hasPem(text: string, content: PemContent): boolean {
  return countBlocks(text, content) > 0;
}

/**
 * Returns why PEM text is invalid, without quoting it. Node would silently ignore empty text and unreadable CA
 * certificates.
 */
export function pemProblem(text: string, content: PemContent): string | undefined {
  const tooLarge = sizeProblem(text, sizeLimits.pem);
  if (tooLarge !== undefined) return tooLarge;
  if (text.trim() === "") return `is empty, but must contain a PEM ${content}`;
  if (!hasPem(text, content)) return `is not PEM text with a ${content}`;
  const blocks = text.match(blockPattern(content)) ?? [];
  if (blocks.length < countBlocks(text, content)) return `has a truncated ${content}`;
  if (content === "PRIVATE KEY") return blocks.some(needsPassphrase) ? passphraseProblem : undefined;
  for (const [index, block] of blocks.entries()) {
    const fault = parseError(block);
    if (fault !== undefined) return `has an invalid ${content} at position ${index + 1}: ${fault}`;
  }
  return undefined;
}

const passphraseProblem =
  "has a PRIVATE KEY protected by a passphrase. Remove it with `openssl pkey -in KEY -out FILE`";

/** Checks the RFC 7468 label and the RFC 1421 header. */
function needsPassphrase(key: string): boolean {
  return /^-----BEGIN ENCRYPTED |^Proc-Type: *4, *ENCRYPTED/m.test(key);
}

function countBlocks(text: string, content: PemContent): number {
  return text.match(new RegExp(`^-----BEGIN ([A-Z0-9 ]+ )?${content}-----`, "gm"))?.length ?? 0;
}

function blockPattern(content: PemContent): RegExp {
  // A truncated block must not extend into the next one.
  const inside = "(?:(?!^-----BEGIN )[\\s\\S])*?";
  return new RegExp(`^-----BEGIN ((?:[A-Z0-9 ]+ )?${content})-----${inside}^-----END \\1-----`, "gm");
}

function parseError(certificate: string): string | undefined {
  // X509Certificate cannot parse OpenSSL's trusted certificate format.
  if (certificate.startsWith("-----BEGIN TRUSTED ")) return undefined;
  try {
    new X509Certificate(certificate);
    return undefined;
  } catch (error) {
    return errorText(error);
  }
}
