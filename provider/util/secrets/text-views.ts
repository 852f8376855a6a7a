import { tryDecodeUri } from "../values";

/** A decoded string with a mapping back to the original. */
export interface TextView {
  readonly text: string;
  /** The original range of each character. */
  readonly origins: readonly Range[];
}

/** A half-open index range. */
export type Range = readonly [start: number, end: number];

/** Finds and decodes the escape sequences in a string. */
type Decoder = (text: string) => readonly Decoded[];

interface Decoded {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** Covers JSON inside JSON and URLs inside JSON. */
const maxDepth = 2;

/**
 * Returns the string and its decodings: URL, form, JSON, Go, Python and XML escapes, and removed line breaks.
 * Encoders differ in what they escape, so searching decoded text is more reliable than encoding the secret.
 */
export function viewsOf(text: string): TextView[] {
  const whole = {
    text,
    origins: Array.from({ length: text.length }, (_, index): Range => [index, index + 1]),
  };
  const views: TextView[] = [whole];
  let last: readonly TextView[] = views;
  for (let depth = 0; depth < maxDepth; depth += 1) {
    const next = last.flatMap((view) => decoders.flatMap((decode) => decodedView(view, decode) ?? []));
    last = next.filter((view, index) => !has(views, view) && !has(next.slice(0, index), view));
    views.push(...last);
  }
  return views;
}

/** Replaces the ranges, merging those that overlap. */
export function replaceRanges(text: string, ranges: readonly Range[], replacement: string): string {
  let result = "";
  let done = 0;
  for (const [start, end] of joined(ranges)) {
    result += text.slice(done, start) + replacement;
    done = end;
  }
  return result + text.slice(done);
}

/** Maps a range of a view to the original string. */
export function originOf({ origins }: TextView, [start, end]: Range): Range {
  return [origins[start]?.[0] ?? 0, origins[end - 1]?.[1] ?? 0];
}

function has(views: readonly TextView[], { text }: TextView): boolean {
  return views.some((view) => view.text === text);
}

function joined(ranges: readonly Range[]): Range[] {
  const result: [number, number][] = [];
  for (const [start, end] of [...ranges].sort((a, b) => a[0] - b[0] || a[1] - b[1])) {
    const last = result.at(-1);
    if (last !== undefined && start < last[1]) last[1] = Math.max(last[1], end);
    else result.push([start, end]);
  }
  return result;
}

function decodedView({ text, origins }: TextView, decode: Decoder): TextView | undefined {
  const pieces = decode(text);
  if (pieces.length === 0) return undefined;
  const decoded: string[] = [];
  const from: Range[] = [];
  let done = 0;
  const copy = (end: number): void => {
    decoded.push(text.slice(done, end));
    for (const origin of origins.slice(done, end)) from.push(origin);
  };
  for (const piece of pieces) {
    copy(piece.start);
    decoded.push(piece.text);
    const origin = originOf({ text, origins }, [piece.start, piece.end]);
    from.push(...Array<Range>(piece.text.length).fill(origin));
    done = piece.end;
  }
  copy(text.length);
  return { text: decoded.join(""), origins: from };
}

function decoder(pattern: RegExp, read: (found: RegExpMatchArray) => string | undefined): Decoder {
  return (text) =>
    [...text.matchAll(pattern)].flatMap((found) => {
      const decoded = read(found);
      const start = found.index;
      return decoded === undefined ? [] : [{ start, end: start + found[0].length, text: decoded }];
    });
}

/** One character in UTF-8, of one to four bytes. */
const percents = /%[0-7][0-9a-f]|%[c-f][0-9a-f](?:%[89ab][0-9a-f]){1,3}/i;
const urlDecoder = decoder(new RegExp(percents, "gi"), ([found]) => tryDecodeUri(found));
const formDecoder = decoder(new RegExp(`${percents.source}|\\+`, "gi"), ([found]) =>
  found === "+" ? " " : tryDecodeUri(found),
);

const controls: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};
const stringDecoder = decoder(
  /\\(?:u([\da-fA-F]{4})|U000([\da-fA-F]{5})|u\{([\da-fA-F]{1,5})\}|x([\da-fA-F]{2})|([abfnrtv])|([^A-Za-z\d\r\n]))/gu,
  ([, ...groups]) => {
    const [unit, long, braced, byte, control, itself] = groups;
    const code = unit ?? long ?? braced ?? byte;
    if (code !== undefined) return String.fromCodePoint(Number.parseInt(code, 16));
    return control === undefined ? itself : controls[control];
  },
);

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };
const xmlDecoder = decoder(
  /&(?:(amp|lt|gt|quot|apos)|#([0-9]{1,6})|#x([0-9a-f]{1,5}));/gi,
  ([, name, decimal, hex]) =>
    name === undefined
      ? String.fromCodePoint(decimal === undefined ? Number.parseInt(hex ?? "", 16) : Number(decimal))
      : entities[name.toLowerCase()],
);

/** Joins wrapped, possibly indented base64. */
const lineJoiner = decoder(/[\r\n]\s*/g, () => "");

const decoders: readonly Decoder[] = [urlDecoder, formDecoder, stringDecoder, xmlDecoder, lineJoiner];
