import { matchesPattern } from "../provider/util/wildcards";

/** Matches the whole text against glob patterns: `*` is any sequence and `?` any single character. */
export function matchesAny(text: string, patterns: readonly string[], ignoreCase = true): boolean {
  return patterns.some((pattern) => matchesPattern(pattern, text, { ignoreCase }));
}
