/** Serializes a value with lists as sets. A list of one item equals the item. */
export function unordered(value: unknown): string {
  if (typeof value !== "object" || value === null) return JSON.stringify(value ?? null);
  if (Array.isArray(value)) return [...new Set(value.map(unordered))].sort().join("|");
  const members = Object.entries(value).map(([key, member]) => `${JSON.stringify(key)}:${unordered(member)}`);
  return `{${members.sort().join()}}`;
}
