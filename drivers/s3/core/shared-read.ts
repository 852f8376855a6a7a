/** Runs a read. A caller that asks about many buckets may reuse the result by its key, and may repeat a failed read. */
export type SharedRead = <T>(key: string, read: () => Promise<T>) => Promise<T>;

export const unshared: SharedRead = (_key, read) => read();
