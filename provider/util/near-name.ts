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
    (name) => isPart(letters, lettersOf(name)) || isOneOff(letters, lettersOf(name)),
  );
  return similar.length === 1 ? similar[0] : undefined;
}

function lettersOf(name: string): string {
  return name.replace(/[^A-Za-z0-9]/g, "").toLowerCase();
}

function isPart(one: string, other: string): boolean {
  return other.startsWith(one) || (one.startsWith(other) && other.length >= minLength);
}

/** True if the edit distance is at most one. */
function isOneOff(one: string, other: string): boolean {
  if (Math.abs(one.length - other.length) > 1) return false;
  let start = 0;
  while (start < one.length && one[start] === other[start]) start += 1;
  const [rest, otherRest] = [one.slice(start), other.slice(start)];
  return rest.slice(1) === otherRest.slice(1) || rest.slice(1) === otherRest || rest === otherRest.slice(1);
}
