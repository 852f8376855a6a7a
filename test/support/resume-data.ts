import assert from "node:assert/strict";

/** The entries of `cosi:resumeData` after the user has run every `pulumi config set` command for it in this output. */
export function printedEntries(output: string): Record<string, string> {
  const commands = /pulumi config set --path 'cosi:resumeData\["([^"]+)"\]' (\S+) --plaintext/g;
  const entries = [...output.matchAll(commands)].map(([, urn = "", id = ""]) => [urn, id] as const);
  assert.ok(entries.length > 0, `The output has no command to resume data:\n${output}`);
  return Object.fromEntries(entries);
}

/** The entries after the user has run the `pulumi config rm` command in this output. */
export function withoutPrintedEntry(
  entries: Readonly<Record<string, string>>,
  output: string,
): Record<string, string> {
  const [, urn = ""] = /pulumi config rm --path 'cosi:resumeData\["([^"]+)"\]'/.exec(output) ?? [];
  assert.ok(urn in entries, `The output has no command to remove an entry:\n${output}`);
  return Object.fromEntries(Object.entries(entries).filter(([key]) => key !== urn));
}
