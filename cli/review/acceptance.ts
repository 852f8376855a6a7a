import { entryOf, findingsNamed, withoutAllowed } from "./allowed";
import { allowLine, quoted, type Description } from "./description";
import type { Finding } from "./finding";

/** What the descriptions do to a review. */
export interface Acceptance {
  readonly accepted: readonly Finding[];
  /** Why a line or an entry accepts nothing. Quotes untrusted text. */
  readonly problems: readonly string[];
  /** The line that lets a failed review pass. It replaces the present line, so it repeats the accepted findings. */
  readonly line?: string;
}

const maxQuotedEntries = 5;

/**
 * @param matches The findings in the categories of `--fail-on`.
 * @param unallowed Those of them that `--allow` does not exempt.
 */
export function acceptanceOf(
  descriptions: readonly Description[],
  matches: readonly Finding[],
  unallowed: readonly Finding[],
): Acceptance {
  const entries = [...new Set(descriptions.flatMap((description) => description.entries))];
  const problems = descriptions.flatMap(({ problem }) => problem ?? []);
  const left = new Set(withoutAllowed(matches, entries).left);
  const accepted = matches.filter((finding) => !left.has(finding));
  // An entry without a finding is normal in a review that passes: a deployment fails on fewer categories.
  if (!unallowed.some((finding) => left.has(finding))) return { accepted, problems };
  return {
    accepted,
    problems: [...problems, ...unusedEntries(entries, matches)],
    line: allowLine([...new Set(unallowed.map((finding) => entryOf(finding, matches)))]),
  };
}

function unusedEntries(entries: readonly string[], matches: readonly Finding[]): string[] {
  const unused = entries.filter((entry) => findingsNamed(entry, matches).length === 0).map(quoted);
  if (unused.length === 0) return [];
  const more = unused.length > maxQuotedEntries ? ` and ${unused.length - maxQuotedEntries} more` : "";
  return [
    `Nothing is accepted for ${unused.slice(0, maxQuotedEntries).join(", ")}${more}. ` +
      "An entry must match the category and the name of exactly one object whose finding fails the review.",
  ];
}
