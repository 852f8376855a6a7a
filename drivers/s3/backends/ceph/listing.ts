import type { ListedEntry, Listing } from "../../core/listing";
import { type AdminApi, list, member, stringMember } from "../admin-api";

/** Uses the admin API, because ListBuckets omits the buckets of other users. */
export function cephListing(api: AdminApi): Listing {
  const get = (resource: string, query: Record<string, string> = {}) =>
    api.call({ method: "GET", path: `/admin/${resource}`, query: { ...query, format: "json" } });
  return {
    async *buckets() {
      yield { entries: entriesOf(await get("bucket")) };
    },
    async *users() {
      for (let marker: string | undefined = ""; marker !== undefined;) {
        const page = await get("user", { list: "", "max-entries": "1000", marker });
        yield { entries: entriesOf(member(page, "keys")) };
        marker = member(page, "truncated") === true ? stringMember(page, "marker") : undefined;
      }
    },
  };
}

function entriesOf(names: unknown): ListedEntry[] {
  return list(names).map((name) => ({ name: String(name) }));
}
