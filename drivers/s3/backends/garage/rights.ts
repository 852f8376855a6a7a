import type { RightsChange } from "../../../common/account-service";
import type { Permission } from "../../core/backend";
import { list, member, stringMember } from "../admin-api";

const RIGHTS = ["read", "write", "owner"] as const;

/** The rights that a key has on one bucket beyond its permissions. */
interface Excess {
  readonly bucketId: string;
  readonly name: string;
  readonly rights: readonly string[];
}

/** @param key - the response of GetKeyInfo. */
export function compareRights(key: unknown, permissions: readonly Permission[]): RightsChange {
  const lost = permissions.flatMap((permission) => {
    const held = bucketsOf(key).find(({ aliases }) => aliases.includes(permission.bucket))?.rights ?? [];
    const rights = rightsOf(permission).filter((right) => !held.includes(right));
    return rights.length === 0 ? [] : `no ${rights.join(", ")} on ${permission.bucket}`;
  });
  const extra = excessOf(key, permissions).map(({ name, rights }) => `${rights.join(", ")} on ${name}`);
  return { extra: createsBuckets(key) ? [...extra, "createBucket"] : extra, lost };
}

export function excessOf(key: unknown, permissions: readonly Permission[]): Excess[] {
  return bucketsOf(key).flatMap(({ bucketId, aliases, rights: held }) => {
    const granted = permissions.filter(({ bucket }) => aliases.includes(bucket)).flatMap(rightsOf);
    const rights = held.filter((right) => !granted.includes(right));
    return rights.length === 0 ? [] : { bucketId, name: aliases[0] ?? bucketId, rights };
  });
}

export function createsBuckets(key: unknown): boolean {
  return member(member(key, "permissions"), "createBucket") === true;
}

function rightsOf({ mode }: Permission): string[] {
  return { rw: ["read", "write"], ro: ["read"], wo: ["write"] }[mode];
}

function bucketsOf(key: unknown): { bucketId: string; aliases: string[]; rights: string[] }[] {
  return list(member(key, "buckets")).map((bucket) => ({
    bucketId: stringMember(bucket, "id"),
    aliases: list(member(bucket, "globalAliases")).map(String),
    rights: RIGHTS.filter((right) => member(member(bucket, "permissions"), right) === true),
  }));
}
