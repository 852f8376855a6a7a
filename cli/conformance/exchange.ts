import { status } from "@grpc/grpc-js";
import { codeName } from "../../provider/driver/call/codes";
import { redact } from "../../provider/driver/secrets/redaction";
import { wordsOf } from "../../provider/util/secrets/secret-names";
import { isRecord } from "../../provider/util/values";
import type { ReportMask } from "./report-mask";
import type { Rpc } from "./rpc";
import type { WireReply } from "./wire";

/** A request and its response. Secrets and parameter values are masked in all strings. */
export interface Exchange<Reply = unknown> {
  readonly rpc: string;
  readonly sent: string;
  readonly answered: string;
  /** The status code that the driver sent; `undefined` if it sent none. */
  readonly code: number | undefined;
  readonly message: string;
  readonly details: boolean;
  /** Why there is no status. */
  readonly lost: string | undefined;
  /** True if the call timed out. */
  readonly late: boolean;
  /** True if the call was retried after a transient error. */
  readonly repeated: boolean;
  /** True if the driver cannot have read the request. */
  readonly neverSent: boolean;
  /** True if the check itself prevented a response. */
  readonly deliberate: boolean;
  /** True if the message contains the name or id of an object that the request names. */
  readonly namesObject: boolean;
  /** True if the unmasked message contains one of the words, ignoring case and separators. */
  mentions(words: readonly string[]): boolean;
  /** The first key that the unmasked message contains as whole words. */
  mentionedKey(keys: Iterable<string>): string | undefined;
  /** `undefined` unless the status is OK and the message can be decoded. */
  readonly reply: Reply | undefined;
  readonly invalidUtf8: boolean;
}

export interface Request {
  readonly bytes: Uint8Array;
  /** Names and IDs of the objects in the request. */
  readonly objects: readonly string[];
  readonly deliberate: boolean;
}

const longestShown = 80;

export function exchangeOf<Req, Reply>(
  rpc: Rpc<Req, Reply>,
  request: Request,
  wire: WireReply,
  reply: Reply | undefined,
  mask: ReportMask,
): Exchange<Reply> {
  const message = mask.applyToDriverText(wire.message);
  const plainMessage = plain(wire.message);
  return {
    rpc: rpc.name,
    sent: `${rpc.name} ${shown(rpc, rpc.requestType, request.bytes, mask)}`,
    answered: describeResponse(rpc, { ...wire, message }, reply !== undefined, mask),
    code: wire.code,
    message,
    details: wire.details,
    lost: wire.lost,
    late: wire.late,
    repeated: false,
    neverSent: wire.neverSent,
    deliberate: request.deliberate,
    namesObject: request.objects.some((name) => name !== "" && wire.message.includes(name)),
    mentions: (words) => words.some((word) => plainMessage.includes(plain(word))),
    mentionedKey: (keys) => [...keys].find((key) => wholeWords(key).test(wire.message)),
    reply,
    invalidUtf8: reply !== undefined && hasInvalidUtf8(wire.body, reply),
  };
}

const transientCodes = new Set<number | undefined>([
  status.RESOURCE_EXHAUSTED,
  status.ABORTED,
  status.UNAVAILABLE,
]);

/** True if a retry may succeed. */
export function isTransient({ code }: Pick<Exchange, "code">): boolean {
  return transientCodes.has(code);
}

/** True for a transient error other than a conflict with another call. */
export function isBusy(exchange: Pick<Exchange, "code">): boolean {
  return isTransient(exchange) && exchange.code !== status.ABORTED;
}

function plain(text: string): string {
  return text.toLowerCase().replace(/[\s_-]/g, "");
}

/** Matches a key in any case and with any separators, but not inside a longer name. */
function wholeWords(key: string): RegExp {
  const words = wordsOf(key).join("[\\s_.-]*");
  return words === "" ? /(?!)/ : new RegExp(`(?<![A-Za-z0-9_-])${words}(?![A-Za-z0-9_-])`, "i");
}

function describeResponse<Req, Reply>(
  rpc: Rpc<Req, Reply>,
  { code, message, body, lost = "unknown" }: WireReply,
  readable: boolean,
  mask: ReportMask,
): string {
  if (code === undefined) return `no status: ${mask.apply(lost)}`;
  if (code !== 0) return `${codeText(code)}: ${message === "" ? "(no message)" : message}`;
  if (body === undefined) return "OK (0) without a complete reply message";
  return `OK (0) ${readable ? shown(rpc, rpc.replyType, body, mask) : `with ${body.length} bytes that are not a valid ${rpc.replyType}`}`;
}

/** `NOT_FOUND (5)`. */
export function codeText(code: number): string {
  const name = codeName(code);
  return name.startsWith("code ") ? name : `${name} (${code})`;
}

function shown(
  { contract }: Pick<Rpc<unknown, unknown>, "contract">,
  type: string,
  bytes: Uint8Array,
  mask: ReportMask,
): string {
  try {
    const { json } = redact(contract, type, bytes);
    const text = JSON.stringify(json, (key, value: unknown) => {
      // Parameters and contexts may hold secrets, hence only their keys are shown.
      if (mapFields.has(key) && isRecord(value)) return Object.keys(value).map(shortened);
      if (typeof value !== "string") return value;
      return shortened(objectFields.has(key) ? mask.apply(value) : mask.applyToDriverText(value));
    });
    return mask.apply(text);
  } catch {
    return `(${bytes.length} bytes that are not a valid ${type})`;
  }
}

const mapFields = new Set(["parameters", "deleteContext", "revokeAccessContext"]);

/** These stay readable, so that users can find the object. */
const objectFields = new Set(["name", "bucketId", "deploymentId", "accountId"]);

function shortened(text: string): string {
  if (text.length <= longestShown) return text;
  return `${text.slice(0, longestShown)}… (${Buffer.byteLength(text)} bytes)`;
}

const replacement = "\ufffd";

/**
 * Detects invalid UTF-8, for which strict proto3 decoders reject the whole message. Our decoder inserts replacement
 * characters, so there are more of them after decoding.
 */
function hasInvalidUtf8(bytes: Uint8Array | undefined, message: unknown): boolean {
  const sent = count(
    Buffer.from(bytes ?? []).toString("latin1"),
    Buffer.from(replacement).toString("latin1"),
  );
  return stringsOf(message).reduce((sum, text) => sum + count(text, replacement), 0) > sent;
}

function stringsOf(value: unknown): string[] {
  if (typeof value === "string") return [value];
  if (value instanceof Map || Array.isArray(value)) return [...value].flatMap(stringsOf);
  return isRecord(value) ? Object.values(value).flatMap(stringsOf) : [];
}

function count(text: string, part: string): number {
  return text.split(part).length - 1;
}
