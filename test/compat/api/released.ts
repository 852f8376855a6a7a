// The API reports of all releases share one file. Each line starts with the releases that have its entry.
import * as fs from "node:fs";
import * as path from "node:path";

const releasedApiFile = path.join(__dirname, "..", "fixtures", "api.tsv");

/** The report of one release, in the format of `formatReport`. */
export function readReleasedApi(version: string, file = releasedApiFile): string {
  const entries = [...releasesByEntry(file)].filter(([, releases]) => releases.includes(version));
  if (entries.length === 0)
    throw new Error(`${file} has no entry of release ${version}. Record its fixtures.`);
  return entries.map(([entry]) => `${entry}\n`).join("");
}

/** Adds or replaces the report of one release. */
export function writeReleasedApi(version: string, report: string, file = releasedApiFile): void {
  const [recorded, entries] = [releasesByEntry(file), new Set(linesOf(report))];
  const lines = [...new Set([...recorded.keys(), ...entries])].flatMap((entry) => {
    const others = (recorded.get(entry) ?? []).filter((release) => release !== version);
    const releases = entries.has(entry) ? [...others, version] : others;
    return releases.length === 0 ? [] : `${releases.join()}\t${entry}\n`;
  });
  fs.writeFileSync(file, lines.join(""));
}

function releasesByEntry(file: string): Map<string, string[]> {
  const rows = linesOf(fs.readFileSync(file, "utf8")).map((line) => line.split("\t"));
  return new Map(rows.map(([releases = "", ...entry]) => [entry.join("\t"), releases.split(",")]));
}

function linesOf(text: string): string[] {
  return text.split("\n").filter((line) => line !== "");
}
