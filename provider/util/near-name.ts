import { editDistance } from "../../gen/libraries";

/** Shorter names match too many candidates. */
const minLength = 3;

/**
 * Suggests the intended name: another casing (`existing_bucket_id`), a prefix (`env`) or a one-letter typo.
 * Returns `undefined` unless the match is unique.
 */
export function nearName(wrong: string, names: readonly string[]): string | undefined {
  const letters = lettersOf(wrong);
  const equal = names.find((name) => lettersOf(name) === letters);
  if (equal !== undefined || letters.length < minLength) return equal;
  const similar = names.filter(
    (name) => isPart(letters, lettersOf(name)) || editDistance(letters, lettersOf(name)) <= 1,
  );
  return similar.length === 1 ? similar[0] : undefined;
}

function lettersOf(name: string): string {
  return name.replace(/[^A-Za-z0-9]/g, "").toLowerCase();
}

function isPart(one: string, other: string): boolean {
  return other.startsWith(one) || (one.startsWith(other) && other.length >= minLength);
}
