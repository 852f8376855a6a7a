import { oneLine, printable } from "./printable";

/** Aligns the cells of a table. Each row is one line, whatever its cells contain. */
export function alignedLines(table: readonly (readonly string[])[]): string[] {
  const rows = table.map((row) => row.map((cell) => printable(oneLine(cell)).replaceAll("\t", " ")));
  const widths: number[] = [];
  for (const row of rows)
    for (const [index, { length }] of row.entries()) widths[index] = Math.max(widths[index] ?? 0, length);
  return rows.map((row) =>
    row
      .map((cell, index) => cell.padEnd(widths[index] ?? 0))
      .join("  ")
      .trimEnd(),
  );
}
