/** Picks the given keys, omitting undefined values. */
export function select<T extends object, K extends keyof T>(
  object: T,
  keys: readonly K[],
): Partial<Pick<T, K>> {
  const selected: Partial<Pick<T, K>> = {};
  for (const key of keys) {
    if (object[key] !== undefined) selected[key] = object[key];
  }
  return selected;
}

/** Like {@link select}, but keeps undefined values, and required properties stay required. */
export function pick<T extends object, K extends keyof T>(object: T, keys: readonly K[]): Pick<T, K> {
  return Object.fromEntries(keys.map((key) => [key, object[key]])) as Pick<T, K>;
}

/** Partitions an object's entries by a predicate. */
export function split(
  object: object,
  isFirst: (key: string, value: unknown) => boolean,
): [first: Record<string, unknown>, second: Record<string, unknown>] {
  const parts: ReturnType<typeof split> = [{}, {}];
  for (const [key, value] of Object.entries(object)) parts[isFirst(key, value) ? 0 : 1][key] = value;
  return parts;
}
