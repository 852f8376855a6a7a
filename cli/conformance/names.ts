import { randomBytes } from "node:crypto";

export const defaultPrefix = "cosi-conformance";

/** Leaves room for the suffix within {@link maximumNameLength}. */
export const maximumPrefixLength = 40;

export const maximumNameLength = 63;

/** Generates unique names from a prefix, a random run ID and a counter. */
export class Names {
  readonly #start: string;
  readonly #issued: string[] = [];
  #count = 0;

  constructor(prefix: string) {
    this.#start = `${prefix}-${randomBytes(4).toString("hex")}`;
  }

  next(): string {
    const name = `${this.#start}-${++this.#count}`;
    this.#issued.push(name);
    return name;
  }

  /** True if the text starts with this run's prefix and random part. */
  hasPrefix(text: string): boolean {
    return text.startsWith(`${this.#start}-`);
  }

  /** True for a well-formed name of this run. */
  isOwn(text: string): boolean {
    return this.hasPrefix(text) && text.length <= maximumNameLength && /^[a-z0-9-]+$/.test(text);
  }

  /** True if an issued name contains the text. */
  holds(text: string): boolean {
    return this.#issued.some((name) => name.includes(text));
  }

  /** Two names of maximum length that differ only in the last character. */
  longPair(): readonly [string, string] {
    const same = this.next().padEnd(maximumNameLength - 1, "x");
    return [`${same}a`, `${same}b`];
  }
}
