import type { Extra, Inspection } from "../../../common/account-service";
import { issuedKeyId } from "../../../common/calls/issued-key";
import { DriverError } from "../../../common/driver-error";
import { command, quote } from "../../../common/text";
import type { AccessKey, Permission, UserStore } from "../../core/backend";
import { tryKey } from "../../core/key-probe";
import { requireRevoked } from "../../core/read-back";
import type { Store } from "../../core/store";
import { TAG } from "../../core/tags";
import { accountUserName } from "../../core/user-names";
import { list, member, stringMember } from "../admin-api";
import { type GarageApi, type GarageKey, createdAt, toAccessKey } from "./api";
import { compareRights, createsBuckets, excessOf, heldBuckets, rightsOf } from "./rights";

/**
 * An account is a key labelled with the user name. Nothing is stored until the key is issued. A failed call can leave
 * further keys with that label, so a reset, a revoke and a grant that replaces the key delete all of them.
 */
export function garageUsers(api: GarageApi, store: Store): UserStore {
  // The name of a key holds both its label and its record, so a renamed key is found only by its ID.
  const keysOf = async (user: string, listing: "keys" | "keysOnAnyNode" = "keys") =>
    (await api[listing](user, issuedKeyId(user))).filter(
      (key) => key.label === user || !isOfOtherAccount(key, user),
    );
  const ownKeys = async (...search: Parameters<typeof keysOf>) =>
    (await keysOf(...search)).filter(({ record }) => TAG.driver in record);
  const mainKey = async (user: string) => {
    const keys = await keysOf(user);
    const issued = keys.find(({ id }) => id === issuedKeyId(user));
    return issued ?? keys.find(({ record }) => TAG.driver in record) ?? keys[0];
  };
  const revoke = async (user: string, keys: readonly GarageKey[]) => {
    await api.deleteKeys(keys);
    const isDeleted = ({ id }: GarageKey) => keys.some((key) => key.id === id);
    if (keys.length > 0) await requireRevoked(user, async () => (await keysOf(user)).some(isDeleted));
  };
  const remove = async (user: string) => revoke(user, await ownKeys(user, "keysOnAnyNode"));
  return {
    recordOf: async (user) => (await mainKey(user))?.record,
    create: () => Promise.resolve(true),
    setRecord: () => Promise.resolve(),
    async issueKey(user, { bucket, mode, record, isNew, keepsKeys }) {
      const { id: bucketId } = await api.bucket(bucket);
      const earlier = isNew ? [] : await ownKeys(user);
      const allow = (keyId: string) => api.allow(bucketId, keyId, asFlags(rightsOf({ mode })));
      const kept = keepsKeys ? await currentKey(api, earlier) : undefined;
      if (kept !== undefined) {
        // The caller may have any of the keys, and an interrupted grant leaves one without rights.
        for (const { id } of earlier) await allow(id);
        return toAccessKey(await api.keyInfo(kept.id, true));
      }
      const key = await api.createKey(user, record);
      await allow(key.id);
      await api.deleteKeys(earlier);
      return key;
    },
    async grantedKeys(user) {
      const granted: GarageKey[] = [];
      for (const key of await ownKeys(user)) if (isGranted(await api.keyInfo(key.id))) granted.push(key);
      const current = await currentKey(api, granted);
      return (
        current && {
          ids: granted.map(({ id }) => id),
          readable: toAccessKey(await api.keyInfo(current.id, true)),
        }
      );
    },
    revokeKeys: remove,
    async setPermissions(user, permissions) {
      // Two of the names may be aliases of one bucket.
      const wanted = new Map<string, string[]>();
      for (const permission of permissions) {
        const { id } = await api.bucket(permission.bucket);
        wanted.getOrInsert(id, []).push(...rightsOf(permission));
      }
      for (const { id: accessKeyId } of await ownKeys(user)) {
        // AllowBucketKey only adds permissions, and DenyBucketKey only removes them.
        for (const bucketId of await api.bucketIds(accessKeyId)) {
          const denied = ["read", "write", "owner"].filter((right) => !wanted.get(bucketId)?.includes(right));
          await api.post("DenyBucketKey", {}, { bucketId, accessKeyId, permissions: asFlags(denied) });
        }
        for (const [bucketId, rights] of wanted) await api.allow(bucketId, accessKeyId, asFlags(rights));
      }
    },
    async inspect(user, permissions, key) {
      const keys = await ownKeys(user);
      const own =
        keys.find(({ id, isReplaced }) => id === key.id && !isReplaced) ?? (await currentKey(api, keys));
      if (own === undefined) return undefined;
      const info = await api.keyInfo(own.id, true);
      // If the caller's key is gone, the other one may be its successor from a later state.
      const others = own.id === key.id ? keys.filter((other) => other !== own) : [];
      return {
        searches: [{ subject: "keys", permission: "ListKeys", find: () => others.map(secondKey) }],
        key: await stateOf(store, info, key, permissions),
        rights: await compareRights(api, info, permissions),
      };
    },
    async narrow(user, permissions) {
      for (const { id: accessKeyId } of await ownKeys(user)) {
        const info = await api.keyInfo(accessKeyId);
        for (const { bucketId, rights } of await excessOf(api, info, permissions))
          await api.post("DenyBucketKey", {}, { bucketId, accessKeyId, permissions: asFlags(rights) });
        if (createsBuckets(info))
          await api.post("UpdateKey", { id: accessKeyId }, { deny: { createBucket: true } });
      }
    },
    resetKey: async (user) => resetKey(api, await ownKeys(user)),
    remove,
    removeUnused: async (user) => api.deleteKeys(await ownKeys(user)),
    hasKey: async (user, keyId) => (await keysOf(user)).some(({ id }) => id === keyId),
    removeUnrecorded: async (user, keyId) =>
      revoke(
        user,
        (await keysOf(user)).filter(({ id }) => id === keyId),
      ),
    async removalStep(user) {
      // The caller masks the ID of its key. Garage also takes a name, and rejects one that several keys have.
      const key = await mainKey(user);
      return deletionOf(key === undefined ? user : stringMember(await api.keyInfo(key.id), "name"));
    },
  };
}

function isOfOtherAccount({ record }: GarageKey, user: string): boolean {
  const driver = record[TAG.driver];
  return driver !== undefined && accountUserName(driver, record[TAG.account] ?? "") !== user;
}

/** An interrupted grant leaves a key without rights, but never an expired one. */
function isGranted(info: unknown): boolean {
  return member(info, "expired") === true || heldBuckets(info).some(({ rights }) => rights.length > 0);
}

function secondKey({ id }: GarageKey): Extra {
  return { kind: "key", name: id, description: `the second key ${quote(id)}`, remedy: deletionOf(id) };
}

function deletionOf(idOrName: string): string {
  return `run ${command`garage key delete --yes ${idOrName}`}`;
}

function asFlags(rights: readonly string[]): Record<string, true> {
  return Object.fromEntries(rights.map((right) => [right, true]));
}

/** @param info - the account's key according to the admin API. */
async function stateOf(
  store: Store,
  info: unknown,
  key: AccessKey,
  [permission]: readonly Permission[],
): Promise<Inspection["key"]> {
  if (member(info, "expired") === true) return "disabled";
  if (member(info, "secretAccessKey") !== key.secret) return "dead";
  if (permission === undefined) return "works";
  const result = await tryKey(store, key, permission);
  // The admin API has confirmed the key, so an S3 address that is out of reach does not fail the check.
  return typeof result === "string" ? result : { ...result, isPermanent: true };
}

/**
 * The key that has the account's rights. An interrupted reset leaves a later key that may lack some of them, or an
 * earlier one from which Garage has begun to remove them.
 */
async function currentKey(api: GarageApi, keys: readonly GarageKey[]): Promise<GarageKey | undefined> {
  const candidates = keys.filter(({ isReplaced }) => !isReplaced);
  if (candidates.length < 2) return candidates[0] ?? keys[0];
  const dated = await Promise.all(
    candidates.map(async (key) => ({ key, at: createdAt(await api.keyInfo(key.id)) })),
  );
  return dated.sort((one, other) => one.at - other.at)[0]?.key;
}

/** Garage cannot change a secret, so a new key gets the rights and the expiration of the current one. */
async function resetKey(api: GarageApi, keys: readonly GarageKey[]): Promise<AccessKey> {
  const current = await currentKey(api, keys);
  if (current === undefined) throw new DriverError("not-found", "the store has no such key");
  const info = await api.keyInfo(current.id);
  await api.deleteKeys(keys.filter((other) => other !== current));
  const key = await api.createKey(current.label, current.record);
  const expiration = member(info, "expiration");
  if (typeof expiration === "string") await api.post("UpdateKey", { id: key.id }, { expiration });
  for (const bucket of list(member(info, "buckets")))
    await api.allow(stringMember(bucket, "id"), key.id, member(bucket, "permissions"));
  await api.markReplaced(current);
  await api.deleteKeys([current]);
  return key;
}
