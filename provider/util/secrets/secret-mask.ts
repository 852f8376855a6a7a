import { originOf, replaceRanges, viewsOf, type Range, type TextView } from "./text-views";

const shortestSecret = 4;
/** Shorter lines of a multi-line secret are often brackets or common words. */
const shortestLine = 8;
const masked = "[secret]";

/**
 * Removes known secrets from messages. A driver's message may quote a credential, or one line of it, in any
 * common encoding.
 */
export class SecretMask {
  /** By secret. */
  readonly #encodings = new Map<string, readonly string[]>();
  /** Secrets whose encodings are not computed yet. Most runs print nothing. */
  readonly #pending = new Set<string>();

  /**
   * Adds a secret and each of its lines, except PEM headers. Values under 4 characters are ignored, because they
   * would mask ordinary text.
   */
  remember(secret: string): void {
    if (secret.length < shortestSecret) return;
    const lines = secret.split(/\r?\n/);
    this.#pending.add(secret);
    if (lines.length === 1) return;
    this.#pending.add(lines.join("\n"));
    this.#pending.add(lines.join("\r\n"));
    for (const line of lines.map((text) => text.trim())) {
      if (line.length >= shortestLine && !line.startsWith("-----")) this.#pending.add(line);
    }
  }

  /** Stops masking a value that has turned out to be public. A secret that contains it is still masked. */
  forget(value: string): void {
    this.#pending.delete(value);
    this.#encodings.delete(value);
  }

  /** Replaces every known secret. Overlapping matches are merged so that no part remains. */
  apply(text: string): string {
    for (const secret of this.#pending) this.#encodings.set(secret, [...new Set(encodingsOf(secret))]);
    this.#pending.clear();
    if (this.#encodings.size === 0) return text;
    const found = viewsOf(text).flatMap((view) => this.#find(view));
    return replaceRanges(text, found, masked);
  }

  #find(view: TextView): Range[] {
    const found: Range[] = [];
    for (const encoding of [...this.#encodings.values()].flat()) {
      let start = view.text.indexOf(encoding);
      while (start >= 0) {
        found.push(originOf(view, [start, start + encoding.length]));
        start = view.text.indexOf(encoding, start + 1);
      }
    }
    return found;
  }
}

/** Masks short values as whole words only, so that they do not obscure the rest of a message. */
export class WordMask {
  readonly #words = new Set<string>();
  #pattern: RegExp | undefined;

  remember(value: string): void {
    if (value.trim() === "") return;
    for (const encoding of encodingsOf(value)) this.#words.add(encoding);
    this.#pattern = undefined;
  }

  apply(text: string): string {
    if (this.#words.size === 0) return text;
    const pattern = (this.#pattern ??= wholeWords(this.#words));
    const found = viewsOf(text).flatMap((view) =>
      [...view.text.matchAll(pattern)].flatMap(({ index, 0: word }) =>
        word === masked ? [] : [originOf(view, [index, index + word.length])],
      ),
    );
    return replaceRanges(text, found, masked);
  }
}

/** Matches the strings, longest first, where no letter or digit is adjacent. */
function wholeWords(texts: ReadonlySet<string>): RegExp {
  const choices = [...texts].sort((a, b) => b.length - a.length).map((text) => RegExp.escape(text));
  // Match existing placeholders first, so that the value `secret` does not nest them.
  return new RegExp(`\\[secret\\]|(?<![\\p{L}\\p{N}])(?:${choices.join("|")})(?![\\p{L}\\p{N}])`, "giu");
}

/** Shorter encoded fragments would match by chance. */
const shortestPart = 8;

/** A secret in plain text, hex and base64, also inside a longer base64 string. `viewsOf` handles escaping. */
function encodingsOf(secret: string): string[] {
  const bytes = Buffer.from(secret);
  const hex = bytes.toString("hex");
  return [
    secret,
    bytes.toString("base64"),
    ...[0, 1, 2].flatMap((offset) => base64Within(bytes, offset)),
    ...(hex.length < shortestPart ? [] : [hex, hex.toUpperCase()]),
  ];
}

/** The base64 characters that depend only on the secret when it starts at this byte offset, modulo 3. */
function base64Within(secret: Buffer, offset: number): string[] {
  const text = Buffer.concat([Buffer.alloc(offset), secret]);
  const [start, end] = [Math.ceil((offset * 4) / 3), Math.floor((text.length * 4) / 3)];
  const part = text.toString("base64").slice(start, end);
  return part.length < shortestPart ? [] : [part, part.replaceAll("+", "-").replaceAll("/", "_")];
}
