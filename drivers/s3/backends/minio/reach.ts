import type { Holder, ReachSources, SearchScope } from "../../core/reach";
import type { Store } from "../../core/store";
import { isDriversUserName, isRoleName } from "../../core/user-names";
import { list, member, members } from "../admin-api";
import { HolderIndex, userWith } from "../holder-index";
import { FOREIGN, decodeRecord } from "../record-text";
import type { MinioApi } from "./api";
import { decryptBody } from "./encryption";
import type { MinioServer } from "./policy";
import { minioSizes } from "./sizes";

/** MinIO has no ACLs. Two lists have all users and policies, and only a group needs a request of its own. */
export function minioReach({ s3 }: Store, api: MinioApi, server: MinioServer): ReachSources {
  async function readIndex({ shared, isWanted }: SearchScope): Promise<HolderIndex> {
    const { secretAccessKey } = await s3.config.credentials();
    const policies = new Map(members(await api.call("GET", "list-canned-policies")));
    const users = members(
      await api.call("GET", "list-users", {}, undefined, (body) => decryptBody(secretAccessKey, body)),
    ).filter(([user, info]) => isWanted(user) && member(info, "status") !== "disabled");
    const index = new HolderIndex();
    const policiesOfGroup = async (group: string) => {
      const info = await shared(`group ${group}`, () => api.call("GET", "group", { group }));
      return member(info, "status") === "disabled" ? [] : namesIn(member(info, "policy"));
    };
    const groupsOf = (info: unknown) => list(member(info, "memberOf") ?? []).map(String);
    const groups = new Map<string, Promise<string[]>>();
    for (const group of new Set(users.flatMap(([, info]) => groupsOf(info)))) {
      const names = policiesOfGroup(group).catch((error: unknown) => {
        index.fail(error);
        return [];
      });
      groups.set(group, names);
    }
    const read = async (user: string, direct: readonly string[], memberOf: readonly string[] = []) => {
      const inherited = await Promise.all(memberOf.flatMap((group) => groups.get(group) ?? []));
      const names = [...direct, ...inherited.flat()];
      // Anyone can attach an account's policy to another user, who does not become that account.
      const own = names.filter((name) => isDriversUserName(user) && name.startsWith(user));
      const record = own
        .map((name) => decodeRecord(JSON.stringify(policies.get(name) ?? {})))
        .find((one) => one !== FOREIGN);
      return userWith(user, record, new Map(names.map((name) => [name, policies.get(name)])));
    };
    index.add(
      await Promise.allSettled([
        // The policy of a role is attached to nobody. The driver copies it into MinIO's role policies.
        ...[...policies.keys()].filter(isRoleName).map((role) => read(role, [role])),
        ...users.map(([user, info]) => read(user, namesIn(member(info, "policyName")), groupsOf(info))),
      ]),
    );
    return index;
  }
  async function* find(bucket: string, scope: SearchScope): AsyncIterable<Holder> {
    yield* (await scope.shared("holders", () => readIndex(scope))).holdersOf(bucket);
  }
  const permission = "admin:ListUsers, admin:ListUserPolicies and admin:GetGroup";
  return {
    searches: [{ subject: "all users and groups", permission, find }],
    unlisted: [
      "the root user",
      "service accounts and sessions of the users above",
      "OpenID and LDAP identities",
    ],
    policyRestrictsKeys: server === "RustFS" ? undefined : false,
    ...(server !== "RustFS" && { sizes: minioSizes(api) }),
  };
}

function namesIn(names: unknown): string[] {
  return typeof names === "string" ? names.split(",").filter(Boolean) : [];
}
