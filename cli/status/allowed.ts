// The option `--allow`, which accepts deliberate findings.
import { oneLine, printable } from "../printable";
import { UsageError } from "../usage-error";
import { findingCodes, type AccessStatus, type Finding } from "./report";

/** The accesses with their accepted findings moved to `allowed`, and messages about ambiguous entries. */
export interface Allowance {
  readonly accesses: AccessStatus[];
  readonly problems: readonly string[];
}

/** A name can contain spaces and commas, so a list is split only before a code. @throws UsageError */
export function parseAllowed(lists: readonly string[] = []): string[] {
  const entries = lists
    .flatMap((list) => list.trim().split(/[\s,]+(?=[a-z-]+:)/))
    .filter((entry) => entry !== "");
  const invalid = entries.find(
    (entry) => !findingCodes.some((code) => code === /^([^:]*):./s.exec(entry)?.[1]),
  );
  if (invalid === undefined) return entries;
  const text = `Invalid --allow ${JSON.stringify(invalid)}. Pass <code>:<name>, with one of these codes: ${findingCodes.join(", ")}.`;
  throw new UsageError(printable(oneLine(text)));
}

/** An entry that could mean several objects allows nothing. One group is one object, whichever accesses have joined it. */
export function withAllowed(accesses: readonly AccessStatus[], entries: readonly string[]): Allowance {
  const candidates = accesses.flatMap((access) =>
    access.findings.map((finding) => ({ access, finding, objects: objectsOf(access, finding) })),
  );
  const passed = new Set<Finding>();
  const problems: string[] = [];
  for (const entry of new Set(entries)) {
    const matches = candidates.filter(({ objects }) => objects.has(entry));
    if (new Set(matches.map(({ objects }) => objects.get(entry))).size <= 1) {
      for (const { finding } of matches) passed.add(finding);
      continue;
    }
    const exact = matches.map(({ access, finding }) => entryOf(finding, `${access.type}/${access.name}`));
    problems.push(`--allow ${entry} matches several objects and is ignored. Use one of: ${exact.join(", ")}`);
  }
  return {
    accesses: accesses.map((access) => ({
      ...access,
      findings: access.findings.filter((finding) => !passed.has(finding)),
      allowed: access.findings.filter((finding) => passed.has(finding)),
    })),
    problems,
  };
}

/** The entries that match a finding, each with the object that it then names. */
function objectsOf({ name, type, urn }: AccessStatus, finding: Finding): Map<string, string> {
  const ofAccess = [name, `${type}/${name}`, urn]
    .flatMap((access) => [`${finding.code}:${access}`, entryOf(finding, access)])
    .map((entry) => [entry, urn] as const);
  const ofExtra =
    finding.name === undefined ? [] : [[`${finding.code}:${finding.name}`, finding.name] as const];
  return new Map([...ofAccess, ...ofExtra]);
}

function entryOf({ code, name }: Finding, access: string): string {
  return name === undefined ? `${code}:${access}` : `${code}:${name}@${access}`;
}
