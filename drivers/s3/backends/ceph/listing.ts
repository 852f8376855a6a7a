import type { ListedEntry, Listing } from "../../core/listing";
import { list, member, stringMember } from "../admin-api";
import type { BackendContext } from "../context";
import { listRoles } from "../iam/listing";
import type { CephApi } from "./api";

/** Uses the admin API, because ListBuckets omits the buckets of other users. */
export function cephListing(api: CephApi, { store, config }: BackendContext): Listing {
  return {
    async *buckets() {
      yield { entries: entriesOf(await api.call("GET", "bucket"), await api.bucketPrefix()) };
    },
    async *users() {
      for (let marker: string | undefined = ""; marker !== undefined;) {
        const page = await api.call("GET", "user", { list: "", "max-entries": "1000", marker });
        yield { entries: entriesOf(member(page, "keys"), await api.userPrefix()) };
        marker = member(page, "truncated") === true ? stringMember(page, "marker") : undefined;
      }
      yield* listRoles(store.iam, config.oidc !== undefined);
    },
  };
}

/** The API lists all tenants. An administrator in a tenant sees only its own, under the names that it uses. */
function entriesOf(names: unknown, prefix: string): ListedEntry[] {
  return list(names)
    .map(String)
    .filter((name) => name.startsWith(prefix))
    .map((name) => ({ name: name.slice(prefix.length) }));
}
