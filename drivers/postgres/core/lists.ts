/** Splits a list into parts that have at most so many characters with their separators, or else one item. */
export function inParts(items: readonly string[], characters: number): string[][] {
  const parts: string[][] = [];
  for (const item of items) {
    const last = parts.at(-1);
    if (last !== undefined && [...last, item].join(", ").length <= characters) last.push(item);
    else parts.push([item]);
  }
  return parts;
}
