import { categories } from "./finding";

/** Size limit of a description. GitHub and GitLab accept at most a million characters. */
export const maxDescriptionMiB = 4;

/** The first line of a pull request's description. */
export interface Description {
  /** Entries as `--allow` takes them. Each starts with a category. */
  readonly entries: readonly string[];
  /** Why a line that is meant to accept findings accepts none. Quotes untrusted text. */
  readonly problem?: string;
}

/** Markdown cannot hide text with these characters alone, and neither a shell nor GitLab expands them. */
const unexpected = /[^\p{L}\p{N}\s,._:@/+=%-]/u;
const maxQuoted = 80;

/**
 * Reads the line `Allow: <category>:<name>, ...`. Only the first line counts, because Markdown can hide any later one from
 * the reviewers.
 */
export function readDescription(text: string): Description {
  const line = firstLine(text);
  const [, list] = /^allow\s*:(.*)$/is.exec(line) ?? [];
  if (list === undefined) {
    const isAttempt = hasCategory(line) || /^allow\s+deletion\s*:/i.test(line);
    return isAttempt
      ? unreadable('It must start with "Allow:", followed by entries of the form <category>:<name>')
      : { entries: [] };
  }

  const [character] = unexpected.exec(list) ?? [];
  if (character !== undefined) {
    return unreadable(
      `It contains ${quoted(character)}. Move any other text to the next line. ` +
        `If the character is part of a name, write it as ${percentEncoded(character)}`,
    );
  }
  const entries = list.split(/[\s,]+/).filter((word) => word !== "");
  if (entries.length === 0) return unreadable("It names nothing. Put the names on the same line");
  const problem = entries.map(problemOf).find((each) => each !== undefined);
  return problem === undefined ? { entries: entries.map(percentDecoded) } : unreadable(problem);
}

/** The line from which {@link readDescription} reads these entries, whatever characters their names have. */
export function allowLine(entries: readonly string[]): string {
  // An @ that follows no letter or digit would mention a user.
  const encoded = entries.map((entry) => entry.replace(/[^\w.:@/+=-]|(?<![a-z\d])@/giu, percentEncoded));
  return `Allow: ${encoded.join(", ")}`;
}

/** Drops what comes along when text is copied from the review's Markdown: a fence, emphasis and escapes. */
function firstLine(text: string): string {
  const [line = ""] = text
    .trimStart()
    .replace(/^```(text)?[ \t]*[\r\n]\s*/, "")
    .split(/[\r\n]/, 1);
  // Markdown does not show the rest of a line that opens a code block.
  if (line.includes("```")) return line;
  return line
    .replaceAll("@<!-- -->", "@")
    .replace(/[`*\\]/g, "")
    .trim();
}

function hasCategory(entry: string): boolean {
  return categories.some((category) => entry.startsWith(`${category}:`));
}

function problemOf(entry: string): string | undefined {
  if (!hasCategory(entry)) {
    return (
      `${quoted(entry)} does not start with a category. Write each entry as <category>:<name>, ` +
      `with one of these categories: ${categories.join(", ")}`
    );
  }
  if (/^[^:]*:$/.test(entry)) return `${quoted(entry)} has no name. Write the name directly after the colon`;
  return undefined;
}

function percentEncoded(character: string): string {
  return Buffer.from(character).toString("hex").toUpperCase().replace(/../g, "%$&");
}

function percentDecoded(entry: string): string {
  return entry.replace(/(?:%[\da-f]{2})+/gi, (bytes) =>
    Buffer.from(bytes.replaceAll("%", ""), "hex").toString(),
  );
}

function unreadable(reason: string): Description {
  return { entries: [], problem: `The first line cannot be read, so it accepts nothing. ${reason}.` };
}

/** Quotes a part of a description, and shortens a long one. */
export function quoted(text: string): string {
  return `"${text.length > maxQuoted ? `${text.slice(0, maxQuoted)}...` : text}"`;
}
