import { bucketRights, onWholeBucket } from "../../../../provider/contracts/extension/policy-rights";
import type { Listing } from "../../core/listing";
import type { Holder, ReachSources, SearchScope } from "../../core/reach";
import { unshared } from "../../core/shared-read";
import type { Store } from "../../core/store";
import { unlessGone } from "../../core/store-error";
import { plainUserName } from "../../core/user-names";
import { member, stringMember } from "../admin-api";
import { type Candidate, userWith } from "../holder-index";
import { UNLISTED_ROLES, aclGrants, indexOfListed } from "../holder-searches";
import { decodeRecord } from "../record-text";
import type { CephApi } from "./api";
import { flagsIn } from "./extras";
import type { CephUsers } from "./users";

/** A Ceph user has the rights of its policies. The bucket's owner, and a user with the flag admin or system, have all. */
export function cephReach({ s3 }: Store, api: CephApi, users: CephUsers, listing: Listing): ReachSources {
  const permissions = onWholeBucket(bucketRights);
  async function readUser(user: string, uid: string): Promise<Candidate | undefined> {
    const info = await unlessGone(api.call("GET", "user", { uid }));
    if (info === undefined || Boolean(member(info, "suspended"))) return undefined;
    const [flag] = flagsIn(info);
    if (flag !== undefined)
      return { buckets: undefined, on: () => ({ id: user, source: `the flag ${flag}`, permissions }) };
    return userWith(user, decodeRecord(stringMember(info, "display_name")), await users.policiesOf(uid));
  }
  async function* find(bucket: string, scope: SearchScope): AsyncIterable<Holder> {
    const { shared } = scope;
    const prefix = await api.userPrefix();
    const { owner } = await shared(`bucket ${bucket}`, () => api.bucket(bucket));
    yield { id: owner, source: "owning the bucket", permissions };
    const index = await indexOfListed(listing, scope, (user) =>
      shared(`user ${user}`, () => readUser(user, prefix + user)),
    );
    for (const holder of index.holdersOf(bucket)) if (prefix + (holder.id ?? "") !== owner) yield holder;
  }
  return {
    searches: [
      aclGrants(s3),
      { subject: "all users", permission: "the capabilities users=read and user-policy=read", find },
    ],
    unlisted: [
      "subusers",
      "the groups and attached policies of an account's users",
      UNLISTED_ROLES,
      "the ACLs of objects",
    ],
    policyRestrictsKeys: true,
    administrator: () => api.administrator(),
    principalOf: async (user) =>
      `arn:aws:iam::${(await api.userPrefix()).slice(0, -1)}:user/${plainUserName(user)}`,
    async usageOf(bucket, shared = unshared) {
      const { quota, usage } = await shared(`bucket ${bucket}`, () => api.bucket(bucket));
      const limit = (name: string) => member(quota, "enabled") === true && member(quota, name);
      // By default, Ceph rounds the size of each object up to 4 KiB.
      const size = member(quota, "check_on_raw") === true ? "size" : "size_actual";
      // Ceph reports no usage for a bucket that has never had an object.
      return {
        maxSize: { used: member(usage, size) ?? 0, limit: limit("max_size") },
        maxObjects: { used: member(usage, "num_objects") ?? 0, limit: limit("max_objects") },
      };
    },
  };
}
