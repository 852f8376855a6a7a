import { originOf, replaceRanges, viewsOf, type Range, type TextView } from "./text-views";

const shortestSecret = 4;
/** A shorter line of a longer secret may be a bracket, or a word that all such secrets share. */
const shortestLine = 8;
const masked = "[secret]";

/**
 * The secrets that this process has met, to keep them out of every text that a user or a log sees. A driver's
 * message is foreign text and may repeat a credential in any of the usual encodings, or one line of it.
 */
export class SecretMask {
  readonly #forms = new Set<string>();
  /** Secrets whose forms no text has needed yet; most runs show none. */
  readonly #met = new Set<string>();

  /**
   * Notes a secret; of one of several lines each line too, but for headings such as `-----BEGIN PRIVATE KEY-----`. Shorter
   * than 4 characters it would mask ordinary text.
   */
  remember(secret: string): void {
    if (secret.length < shortestSecret) return;
    const lines = secret.split(/\r?\n/);
    this.#met.add(secret);
    if (lines.length === 1) return;
    this.#met.add(lines.join("\n"));
    this.#met.add(lines.join("\r\n"));
    for (const line of lines.map((text) => text.trim())) {
      if (line.length >= shortestLine && !line.startsWith("-----")) this.#met.add(line);
    }
  }

  /** The text with every known secret replaced, as a whole where it holds another one, so that no rest of one remains. */
  apply(text: string): string {
    for (const secret of this.#met) for (const form of encodingsOf(secret)) this.#forms.add(form);
    this.#met.clear();
    if (this.#forms.size === 0) return text;
    const found = viewsOf(text).flatMap((view) => this.#find(view));
    return replaceRanges(text, found, masked);
  }

  #find(view: TextView): Range[] {
    const found: Range[] = [];
    for (const form of this.#forms) {
      let start = view.text.indexOf(form);
      while (start >= 0) {
        found.push(originOf(view, [start, start + form.length]));
        start = view.text.indexOf(form, start + 1);
      }
    }
    return found;
  }
}

/**
 * Masks values that are too short to be masked wherever they stand: only as whole words, so that `true` or `1` does not
 * blot out the rest of a message. What is glued to letters or digits (`xhunter2`) is no whole word.
 */
export class WordMask {
  readonly #words = new Set<string>();
  #pattern: RegExp | undefined;

  remember(value: string): void {
    if (value.trim() === "") return;
    for (const form of encodingsOf(value)) this.#words.add(form);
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

/** Matches each of the texts where neither a letter nor a digit stands next to it; longest first. */
function wholeWords(texts: ReadonlySet<string>): RegExp {
  const choices = [...texts]
    .sort((a, b) => b.length - a.length)
    .map((text) => text.replaceAll(/[\\^$.*+?()[\]{}|/]/g, "\\$&"));
  // What is masked already is taken as a whole, lest a value such as `secret` nests it.
  return new RegExp(`\\[secret\\]|(?<![\\p{L}\\p{N}])(?:${choices.join("|")})(?![\\p{L}\\p{N}])`, "giu");
}

/** A shorter part of an encoded text stands in others by chance. */
const shortestPart = 8;

/**
 * A secret as drivers write it: plain, in base64 also behind other text (`user:password`), and in hex. What JSON, URLs, forms
 * and XML make of these is no form, but read back: see `viewsOf`.
 */
export function encodingsOf(secret: string): string[] {
  const bytes = Buffer.from(secret);
  const hex = bytes.toString("hex");
  return [
    secret,
    bytes.toString("base64"),
    ...[0, 1, 2].flatMap((offset) => base64Within(bytes, offset)),
    ...(hex.length < shortestPart ? [] : [hex, hex.toUpperCase()]),
  ];
}

/**
 * What is in the base64 form of any text that has the secret so many bytes, modulo 3, behind its start. A character that
 * depends on what stands around the secret is left out.
 */
function base64Within(secret: Buffer, offset: number): string[] {
  const text = Buffer.concat([Buffer.alloc(offset), secret]);
  const [start, end] = [Math.ceil((offset * 4) / 3), Math.floor((text.length * 4) / 3)];
  const part = text.toString("base64").slice(start, end);
  return part.length < shortestPart ? [] : [part, part.replaceAll("+", "-").replaceAll("/", "_")];
}
