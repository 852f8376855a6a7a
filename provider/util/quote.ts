import { shellWord } from "../../gen/libraries";

/** Longer than any valid name. */
const MAX_QUOTED = 130;

/** Quotes a name for a message, truncating oversized ones. */
export function quote(name: string): string {
  return `"${shorten(name, MAX_QUOTED)}"`;
}

/** Truncates a string without splitting a surrogate pair. */
export function shorten(text: string, characters: number): string {
  const start = Array.from(text.slice(0, 2 * (characters + 1)));
  return start.length > characters ? `${start.slice(0, characters).join("")}…` : text;
}

/** A command line for a message, which users can paste into a POSIX shell whatever its arguments contain. */
export function command(texts: TemplateStringsArray, ...values: readonly string[]): string {
  return `\`${String.raw({ raw: texts }, ...values.map(shellWord))}\``;
}
