import { type Origin, originOf } from "../../provider/contracts/origin";
import { alignedLines } from "../columns";
import type { Screen } from "../command";
import { revokeNowAdvice } from "../review/old-keys";
import { wrapped } from "../status/layout";
import { type InventoryEntry, statuses } from "./status";

/** One table with a summary line. Entries that need attention come first. */
export function renderTable(
  noun: "bucket" | "account",
  entries: readonly InventoryEntry[],
  screen?: Screen,
): string {
  const groups = statuses.map(
    (status) => [status, entries.filter((entry) => entry.status === status)] as const,
  );
  const counts = groups.flatMap(([status, { length }]) => (length === 0 ? [] : `${length} ${status}`));
  if (entries.length === 0) return `No ${noun}s.\n`;
  const columns: Record<string, (entry: InventoryEntry) => string | undefined> = {
    [noun.toUpperCase()]: ({ name }) => name,
    STATUS: ({ status }) => status,
    ...(noun === "account"
      ? { BUCKET: ({ bucket }) => bucket }
      : { OWNER: ({ owner, driver }) => owner ?? driver }),
    DETAILS: (entry) => [detailsOf(entry), ...namesOf(entry)].filter(Boolean).join("; ") || undefined,
  };
  const rows = groups
    .flatMap(([, group]) => group)
    .map((entry) => Object.values(columns).map((column) => column(entry) ?? "-"));
  const lines = fitted(Object.keys(columns), rows, screen);
  const total = `${entries.length} ${noun}${entries.length === 1 ? "" : "s"}`;
  const advice = entries.some(({ replacedAt }) => replacedAt !== undefined)
    ? [
        `An update revokes a waiting key once its overlap has ended and its Pods have restarted; ${revokeNowAdvice}.`,
      ]
    : [];
  const summary = [`${total}: ${counts.join(", ")}`, ...advice].flatMap((text) => wrapped(text, screen));
  return `${[...lines, ...summary].join("\n")}\n`;
}

/** Users copy the names, so no cell is cut. If the table is too wide, the last two cells of a row move below its name. */
function fitted(header: readonly string[], rows: readonly string[][], screen: Screen | undefined): string[] {
  const whole = alignedLines([header, ...rows]);
  if (screen === undefined || whole.every(({ length }) => length <= screen.columns)) return whole;
  const [title = "", ...names] = alignedLines([header, ...rows].map((row) => row.slice(0, 2)));
  const indented = { ...screen, columns: screen.columns - 2 };
  const below = rows.map(([, , related = "-", details = "-"]) => {
    const parts = [related === "-" ? "-" : `${header[2]?.toLowerCase() ?? ""} ${related}`, details];
    return wrapped(parts.filter((part) => part !== "-").join("; "), indented).map(
      (line) => `  ${line.trim()}`,
    );
  });
  return [title, ...names.flatMap((name, index) => [name, ...(below[index] ?? [])])];
}

function detailsOf({ resource, replacedAt, origin, stack, problem }: InventoryEntry): string | undefined {
  if (problem !== undefined) return `record not readable: ${problem}`;
  if (resource !== undefined) {
    const owner = describe(originOf(resource));
    return replacedAt === undefined ? owner : `waiting key of ${owner}, replaced at ${replacedAt}`;
  }
  return origin === undefined ? stack && `created by ${stack}` : `created as ${describe(origin)}`;
}

function namesOf({ name, aliases, id }: InventoryEntry): string[] {
  const missing = id === name ? "no alias" : `not a global alias, ID ${id ?? ""}`;
  return [...(id === undefined ? [] : [missing]), ...(aliases ? [`also named ${aliases.join(", ")}`] : [])];
}

function describe({ project = "?", stack = "?", namespace, name = "?" }: Origin): string {
  return `${name} in ${project}/${stack}${namespace === undefined ? "" : `, namespace ${namespace}`}`;
}
