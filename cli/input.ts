import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { createGunzip, gunzipSync } from "node:zlib";
import { errorText } from "../provider/util/error-text";
import { isTooDeep, maxDepth } from "../provider/util/json-text";
import { exceedsLimit, mebibyte } from "../provider/util/size-limits";
import { decodeText } from "../provider/util/text-file";
import { isRecord, tryParseJson } from "../provider/util/values";

/** Input that cannot be read or exceeds a limit. */
export class InputError extends Error {}

/** Size limit of a Pulumi state or preview, just below the longest string that Node.js supports. */
export const maxStackMiB = 500;
/** Size limit of a kubectl listing. */
export const maxListMiB = 64;

/** The limits, for a command's help. */
export function limitsText(maxMiB: number): string {
  return `Input limits: ${maxMiB} MiB and ${maxDepth} levels of nesting. Input may be gzipped.`;
}

/** Reads a text file. A regular file above the limit is rejected without reading it. @throws InputError */
export async function readFileText(file: string, maxMiB: number): Promise<string> {
  try {
    if ((await stat(file)).size > maxMiB * mebibyte) throw tooLarge(file, maxMiB);
    return await readStreamText(createReadStream(file), file, maxMiB);
  } catch (error) {
    if (error instanceof InputError) throw error;
    throw new InputError(`${file} cannot be read: ${errorText(error)}`);
  }
}

/**
 * Reads text. The limit applies to gzipped input both before and after decompression.
 *
 * @throws InputError as soon as the stream exceeds the limit.
 */
export async function readStreamText(
  stream: AsyncIterable<Buffer>,
  source: string,
  maxMiB: number,
): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > maxMiB * mebibyte) throw tooLarge(source, maxMiB);
    chunks.push(chunk);
  }
  const bytes = await decompressed(Buffer.concat(chunks), source, maxMiB);
  try {
    return decodeText(bytes);
  } catch (error) {
    throw new InputError(`${source} cannot be read: ${errorText(error)}.`);
  }
}

async function decompressed(bytes: Buffer, source: string, maxMiB: number): Promise<Buffer> {
  if (bytes.toString("hex", 0, 2) !== "1f8b") return bytes;
  try {
    // The first pass keeps nothing, so that rejecting a file does not take as much memory as the limit.
    let size = 0;
    for await (const chunk of createGunzip({ chunkSize: 65_536 }).end(bytes) as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > maxMiB * mebibyte) throw tooLarge(`${source}, once decompressed,`, maxMiB);
    }
    return gunzipSync(bytes);
  } catch (error) {
    if (error instanceof InputError) throw error;
    throw new InputError(
      `${source} is gzipped, but cannot be decompressed: ${errorText(error)}. Copy it again.`,
    );
  }
}

/** The resources and pending operations in `pulumi stack export`, or in a checkpoint file of a state backend. */
export function snapshotOf({ deployment, checkpoint }: Readonly<Record<string, unknown>>): unknown {
  return isRecord(checkpoint) ? (checkpoint["latest"] ?? {}) : deployment;
}

/**
 * Parses a JSON object that Pulumi printed.
 *
 * @param advice Tells the user what to pass instead.
 * @throws InputError
 */
export function parsePulumiJson(text: string, source: string, advice: string): Record<string, unknown> {
  // Skip text around the document when stderr is redirected too.
  const begin = Math.max(text.search(/^\{/m), 0);
  const end = text.lastIndexOf("\n}");
  checkJsonDepth(text.slice(begin), source);
  const document = tryParseJson(text.slice(begin)) ?? tryParseJson(text.slice(begin, end + 2));
  if (isRecord(document)) return document;
  throw new InputError(`${source} is not JSON. ${advice}`);
}

/** Checks the nesting of JSON text before it is parsed. @throws InputError */
export function checkJsonDepth(json: string, source: string): void {
  if (isTooDeep(json)) throw tooDeep(source);
}

/** The error for input above {@link maxDepth}. */
export function tooDeep(source: string): InputError {
  return new InputError(
    `${source} exceeds the nesting limit of ${maxDepth} levels. Check that it is the right file.`,
  );
}

function tooLarge(source: string, maxMiB: number): InputError {
  return new InputError(`${source} ${exceedsLimit(maxMiB)}. Check that it is the right file.`);
}
