import type { ListedEntry, ListedPage, Listing } from "../../core/listing";
import { TAG } from "../../core/tags";
import { type AdminApi, list, member, stringMember } from "../admin-api";
import { decodeRecord } from "../record-text";
import { MAX_LISTED, labelOf } from "./api";

/** Lists buckets by their global aliases, and keys as users. */
export function garageListing(api: AdminApi): Listing {
  async function* page(call: string, entriesOf: (item: unknown) => ListedEntry[]): AsyncIterable<ListedPage> {
    const items = list(await api.call({ method: "GET", path: `/v2/${call}` }));
    yield {
      entries: items.flatMap(entriesOf),
      incomplete: items.length >= MAX_LISTED ? `Garage lists at most ${MAX_LISTED}` : undefined,
    };
  }
  return {
    buckets: () =>
      page("ListBuckets", (bucket) => {
        const aliases = list(member(bucket, "globalAliases")).map((alias) => ({ name: String(alias) }));
        return aliases.length > 0 ? aliases : [{ name: stringMember(bucket, "id"), record: {} }];
      }),
    users: () =>
      page("ListKeys", (key) => {
        const name = stringMember(key, "name");
        const record = decodeRecord(name);
        return [{ name: TAG.driver in record ? labelOf(key) : name || stringMember(key, "id"), record }];
      }),
  };
}
