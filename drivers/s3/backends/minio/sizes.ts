import { member, members } from "../admin-api";
import type { MinioApi } from "./api";

/** The response covers all buckets, and `status` asks about each. MinIO updates it about once a minute at most. */
const REUSE_MS = 10_000;

/** The sizes that MinIO's scanner last measured. MinIO enforces a quota by the same figures. */
export function minioSizes(api: MinioApi): () => Promise<ReadonlyMap<string, number>> {
  let last: { readonly at: number; readonly sizes: Promise<Map<string, number>> } | undefined;
  async function read(): Promise<Map<string, number>> {
    // Before the first scan, the member is null.
    const buckets = members(member(await api.call("GET", "datausageinfo"), "bucketsUsageInfo") ?? {});
    return new Map(
      buckets.flatMap(([name, usage]) => {
        const size = member(usage, "size");
        return typeof size === "number" ? [[name, size] as const] : [];
      }),
    );
  }
  return () => {
    if (last === undefined || performance.now() - last.at > REUSE_MS) {
      last = { at: performance.now(), sizes: read() };
      last.sizes.catch(() => (last = undefined));
    }
    return last.sizes;
  };
}
