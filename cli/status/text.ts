// Times and lists in the output. Times are in UTC.

export function dayOf(time: string | null | undefined): string {
  return time?.slice(0, 10) ?? "-";
}

export function timeOf(time: string | null | undefined): string {
  return time ? `${dayOf(time)} ${time.slice(11, 16)} UTC` : "-";
}

/** The time that has passed, in the largest unit, as kubectl prints an age. */
export function ageOf(time: string, now: number): string {
  const minutes = Math.max(Math.floor((now - Date.parse(time)) / 60_000), 0);
  if (minutes < 60) return `${minutes}m`;
  return minutes < 1440 ? `${Math.floor(minutes / 60)}h` : `${Math.floor(minutes / 1440)}d`;
}

export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

/** Names at most `limit` items, and counts the others. */
export function listed(items: readonly string[], limit = 5): string {
  const more = items.length - limit;
  return more > 0 ? `${items.slice(0, limit).join(", ")} and ${more} more` : items.join(", ");
}
