/**
 * Matches a whole text against a pattern, in which `*` is any sequence of characters and `?` is any single character.
 *
 * The text may be a pattern itself. A match then means that the pattern includes it, so `?` does not match `*`.
 * A regular expression is not used, because it can take exponential time on a pattern that someone else wrote.
 */
export function matchesPattern(pattern: string, text: string, { ignoreCase = false } = {}): boolean {
  const split = (value: string) => Array.from(ignoreCase ? value.toLowerCase() : value);
  const [symbols, characters] = [split(pattern), split(text)];
  let [inPattern, inText] = [0, 0];
  // After a mismatch, the last `*` takes one more character, and the rest of the pattern is tried again.
  let retry: { readonly inPattern: number; inText: number } | undefined;
  while (inText < characters.length) {
    const [symbol, character] = [symbols[inPattern], characters[inText]];
    if (symbol === "*") retry = { inPattern: ++inPattern, inText };
    else if (symbol === character || (symbol === "?" && character !== "*"))
      [inPattern, inText] = [inPattern + 1, inText + 1];
    else if (retry === undefined) return false;
    else [inPattern, inText] = [retry.inPattern, ++retry.inText];
  }
  return symbols.slice(inPattern).every((symbol) => symbol === "*");
}
