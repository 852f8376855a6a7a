// Fits text to a terminal. Without a screen, as in a pipe, nothing is cut, wrapped or coloured.
import { styleText } from "node:util";
import { alignedLines } from "../columns";
import type { Screen } from "../command";
import { oneLine, printable } from "../printable";

type Row = Readonly<Record<string, string>>;

export type Colour = "red" | "green" | "yellow";

/** A narrower cell would not identify its bucket or workload. */
const readableWidth = 16;
const gap = 2;

export function escaped(text: string): string {
  return printable(oneLine(text)).replaceAll("\t", " ");
}

export function coloured(text: string, colour: Colour | undefined, screen: Screen | undefined): string {
  return colour !== undefined && screen?.hasColour === true
    ? styleText(colour, text, { validateStream: false })
    : text;
}

/**
 * Returns a header and one line for each row. Long cells are shortened first, and then whole columns are left out.
 *
 * @param columns The first two identify a row and its state, so they are shortened last.
 * @param optional The columns that may be left out, in that order.
 * @param colourOf The colour of a row's second cell.
 */
export function fittedTable(
  rows: readonly Row[],
  { columns, optional }: { readonly columns: readonly string[]; readonly optional: readonly string[] },
  screen: Screen,
  colourOf: (row: number) => Colour | undefined,
): string[] {
  const cells = (column: string) => [column, ...rows.map((row) => escaped(row[column] ?? ""))];
  const widths = new Map(
    columns.map((column) => [column, cells(column).reduce((most, { length }) => Math.max(most, length), 0)]),
  );
  const excess = (sizes: ReadonlyMap<string, number>) =>
    [...sizes.values()].reduce((sum, width) => sum + width + gap, -gap) - screen.columns;
  const narrowed = (shortenable: readonly string[], floor: number) => {
    const sizes = new Map(widths);
    while (excess(sizes) > 0) {
      const [[widest, width] = ["", 0]] = [...sizes]
        .filter(([column]) => shortenable.includes(column))
        .sort(([, one], [, other]) => other - one);
      if (width <= floor) break;
      sizes.set(widest, width - 1);
    }
    return sizes;
  };
  let sizes = narrowed(columns.slice(2), readableWidth);
  for (const column of optional) {
    if (excess(sizes) <= 0) break;
    widths.delete(column);
    sizes = narrowed(columns.slice(2), readableWidth);
  }
  if (excess(sizes) > 0) sizes = narrowed(columns, 1);
  const fitted = [...sizes].map(([column, width]) =>
    cells(column).map((cell) => shortened(cell, width).padEnd(width)),
  );
  return Array.from({ length: rows.length + 1 }, (_, line) =>
    fitted
      .map(({ [line]: cell = "" }, index) =>
        index === 1 && line > 0 ? coloured(cell, colourOf(line - 1), screen) : cell,
      )
      .join(" ".repeat(gap))
      .trimEnd(),
  );
}

/** Names often differ only at their end, so the middle is left out. */
function shortened(text: string, width: number): string {
  if (text.length <= width) return text;
  const end = Math.floor((width - 1) / 2);
  return `${text.slice(0, width - 1 - end)}…${text.slice(text.length - end)}`;
}

/** A table whose cells users copy, such as account IDs. If it is too wide, each row becomes a list of fields. */
export function wholeTable(rows: readonly Row[], screen: Screen | undefined): string[] {
  const lines = alignedLines([Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row))]);
  if (screen === undefined || lines.every(({ length }) => length <= screen.columns)) return lines;
  const fields = rows.map((row) => Object.entries(row).map(([column, cell]) => [`${column}:`, cell]));
  return fields.flatMap((row, index) => [...(index === 0 ? [] : [""]), ...alignedLines(row)]);
}

/** Breaks a sentence between words, but not inside a command in backticks. */
export function wrapped(text: string, screen: Screen | undefined): string[] {
  if (screen === undefined) return [printable(oneLine(text))];
  const lines: string[] = [];
  for (const word of escaped(text).match(/(?:`[^`]*`|\S)+/g) ?? []) {
    const last = lines.pop();
    if (last === undefined) lines.push(word);
    else if (last.length + word.length < screen.columns) lines.push(`${last} ${word}`);
    else lines.push(last, `  ${word}`);
  }
  return lines;
}
