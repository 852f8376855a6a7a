/** Matches the whole text against glob patterns: `*` is any sequence and `?` any single character. */
export function matchesAny(text: string, patterns: readonly string[], ignoreCase = true): boolean {
  return patterns.some((pattern) => expressionOf(pattern, ignoreCase ? "is" : "s").test(text));
}

function expressionOf(pattern: string, flags: string): RegExp {
  const literal = pattern.replaceAll(/[.+^${}()|[\]\\]/g, String.raw`\$&`);
  return new RegExp(`^${literal.replaceAll("*", ".*").replaceAll("?", ".")}$`, flags);
}
