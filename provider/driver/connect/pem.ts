import { X509Certificate } from "node:crypto";
import { errorText } from "../../util/error-text";

/** The end of a PEM label. `PRIVATE KEY` also matches `EC PRIVATE KEY`. */
export type PemContent = "CERTIFICATE" | "PRIVATE KEY";

/** Like OpenSSL, recognizes a block only at the start of a line. */
export function hasPem(text: string, content: PemContent): boolean {
  return beginnings(text, content) > 0;
}

/**
 * Returns why PEM text is invalid, without quoting it. Node would silently ignore empty text and unreadable CA
 * certificates.
 */
export function pemProblem(text: string, content: PemContent): string | undefined {
  if (text.trim() === "") return `is empty: a ${content} in PEM is needed`;
  if (!hasPem(text, content)) return `is not PEM text with a ${content}`;
  const wholes = text.match(wholesOf(content)) ?? [];
  if (wholes.length < beginnings(text, content)) return `has a ${content} that is cut off`;
  if (content === "PRIVATE KEY") return wholes.some(needsPassphrase) ? passphraseProblem : undefined;
  for (const [index, whole] of wholes.entries()) {
    const fault = faultOf(whole);
    if (fault !== undefined) return `has a ${content}, number ${index + 1}, that cannot be read: ${fault}`;
  }
  return undefined;
}

const passphraseProblem =
  "has a PRIVATE KEY protected by a passphrase, which nobody can type here: give one without, as `openssl pkey -in KEY -out FILE` writes it";

/** Checks the RFC 7468 label and the RFC 1421 header. */
function needsPassphrase(key: string): boolean {
  return /^-----BEGIN ENCRYPTED |^Proc-Type: *4, *ENCRYPTED/m.test(key);
}

function beginnings(text: string, content: PemContent): number {
  return text.match(new RegExp(`^-----BEGIN ([A-Z0-9 ]+ )?${content}-----`, "gm"))?.length ?? 0;
}

function wholesOf(content: PemContent): RegExp {
  // A truncated block must not extend into the next one.
  const inside = "(?:(?!^-----BEGIN )[\\s\\S])*?";
  return new RegExp(`^-----BEGIN ((?:[A-Z0-9 ]+ )?${content})-----${inside}^-----END \\1-----`, "gm");
}

function faultOf(certificate: string): string | undefined {
  // X509Certificate cannot parse OpenSSL's trusted certificate format.
  if (certificate.startsWith("-----BEGIN TRUSTED ")) return undefined;
  try {
    new X509Certificate(certificate);
    return undefined;
  } catch (error) {
    return errorText(error);
  }
}
