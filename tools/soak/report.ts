/** The results of one part of the soak test. */
export interface SoakReport {
  /** The heading in the report. */
  readonly title: string;
  /** How many cases were tried. */
  readonly tried: number;
  /** Results that do not fail the soak test. */
  readonly notes?: readonly string[];
  /** One message per failure, with the seed and case that reproduce it. */
  readonly failures: readonly string[];
}

/** The reports of all parts as one text. */
export function reportText(seed: number, reports: readonly SoakReport[]): string {
  const parts = reports.map(({ title, tried, notes = [], failures }) =>
    [`${title}: ${tried} tried, ${failures.length} failed`, ...[...notes, ...failures].map(indented)].join(
      "\n\n",
    ),
  );
  return `soak with seed ${seed}\n\n${parts.join("\n\n")}\n`;
}

function indented(text: string): string {
  return text
    .trimEnd()
    .split("\n")
    .map((line) => `  ${line}`.trimEnd())
    .join("\n");
}
