import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { pipeline } from "node:stream/promises";

import type { Release } from "./release";

type Algorithm = Release["checksums"]["algorithm"];

const DIGITS: Readonly<Record<Algorithm, number>> = { sha256: 64, md5: 32 };

/**
 * Reads a file's checksum from sha256sum-style lines (`<sum> <name>`, with an optional `*` or `./` prefix) or from a
 * bare checksum.
 *
 * @returns `undefined` if there is none for this algorithm.
 */
export function checksumOf(text: string, file: string, algorithm: Algorithm): string | undefined {
  const sum = `([0-9a-f]{${DIGITS[algorithm]}})`;
  const alone = new RegExp(`^${sum}$`, "i").exec(text.trim())?.[1];
  if (alone !== undefined) return alone.toLowerCase();
  const line = new RegExp(`^${sum}\\s+\\*?(?:\\./)?(.+?)\\s*$`, "i");
  for (const each of text.split("\n")) {
    const [, found, name] = line.exec(each) ?? [];
    if (found !== undefined && name === file) return found.toLowerCase();
  }
  return undefined;
}

/** Computes the checksum of a file. */
export async function checksumOfFile(path: string, algorithm: Algorithm): Promise<string> {
  const hash = createHash(algorithm);
  await pipeline(createReadStream(path), hash);
  return hash.digest("hex");
}
