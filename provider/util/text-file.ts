// Reads users' files. Each error's message is a clause that starts with "it", or else comes from the file system.
import { closeSync, openSync, readSync } from "node:fs";
import { getBOMEncoding } from "../../gen/libraries";
import { exceedsLimit, mebibyte, sizeLimits } from "./size-limits";

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes for `>`.
 *
 * @param fatal Rejects an invalid byte. Replacing it could change a name or a secret.
 */
export function decodeText(bytes: Uint8Array, { fatal = true } = {}): string {
  const encoding = getBOMEncoding(bytes) ?? "utf-8";
  const invalid = () => new Error(`it is not valid ${encoding.toUpperCase()} text. Save it as UTF-8`);
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal }).decode(bytes);
  } catch {
    throw invalid();
  }
  // UTF-32, and UTF-16 without the mark, can decode without an error, but never without a NUL.
  if (fatal && text.includes("\0")) throw invalid();
  return text;
}

export function readTextFile(file: string, maxMiB: number): string {
  return decodeText(readBytes(file, maxMiB));
}

/** Like OpenSSL, accepts comments in any encoding. The blocks themselves are ASCII. */
export function readPemFile(file: string): string {
  return decodeText(readBytes(file, sizeLimits.pem), { fatal: false });
}

/** Counts what it reads, because a pipe has no size. */
function readBytes(file: string, maxMiB: number): Buffer {
  const descriptor = openSync(file, "r");
  try {
    const chunks: Buffer[] = [];
    const chunk = Buffer.allocUnsafe(65_536);
    for (let size = 0; size <= maxMiB * mebibyte;) {
      const length = readSync(descriptor, chunk);
      if (length === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(chunk.subarray(0, length)));
      size += length;
    }
    throw new Error(`it ${exceedsLimit(maxMiB)}. Check that it is the right file`);
  } finally {
    closeSync(descriptor);
  }
}
