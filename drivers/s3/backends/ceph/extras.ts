// The credentials and rights that Ceph's Admin Ops API can add to a user.
import type { Extra } from "../../../common/account-service";
import { command, quote } from "../../../common/text";
import { list, member, stringMember } from "../admin-api";

/** The user's own S3 keys. Those of its subusers are in the same list. @param info - the user as the API returns it. */
export function keyIdsIn(info: unknown, uid: string): string[] {
  return list(member(info, "keys"))
    .filter((key) => !stringMember(key, "user").startsWith(`${uid}:`))
    .map((key) => stringMember(key, "access_key"));
}

/** The user's flags that give it every right on all buckets. Ceph 16 returns them as strings. */
export function flagsIn(info: unknown): string[] {
  return ["admin", "system"].filter((flag) => String(member(info, flag)) === "true");
}

/** @param keyId - the key that the driver issued. */
export function userExtras(info: unknown, uid: string, keyId: string): Extra[] {
  const ids = keyIdsIn(info, uid);
  // If the caller's key is gone, the other one may be its successor from a later state.
  const otherIds = ids.includes(keyId) ? ids.filter((id) => id !== keyId) : [];
  const listed = (name: string, field: string) =>
    list(member(info, name) ?? []).map((entry) => stringMember(entry, field));
  const extra = (kind: Extra["kind"], name: string, description: string, step: string): Extra => ({
    kind,
    name,
    description,
    remedy: `run ${step}`,
  });
  const bucketLimits = Number(member(info, "max_buckets")) >= 0 ? ["max-buckets"] : [];
  return [
    ...otherIds.map((id) =>
      extra(
        "key",
        id,
        `the second key ${quote(id)}`,
        command`radosgw-admin key rm --uid=${uid} --key-type=s3 --access-key=${id}`,
      ),
    ),
    ...listed("subusers", "id").map((id) =>
      extra(
        "key",
        id,
        `the subuser ${quote(id)}`,
        command`radosgw-admin subuser rm --uid=${uid} --subuser=${id} --purge-keys`,
      ),
    ),
    ...listed("caps", "type").map((type) =>
      extra(
        "right",
        type,
        `the admin capability ${quote(type)}`,
        command`radosgw-admin caps rm --uid=${uid} --caps=${`${type}=*`}`,
      ),
    ),
    ...flagsIn(info).map((flag) =>
      extra(
        "right",
        flag,
        `the flag ${quote(flag)}`,
        command`radosgw-admin user modify --uid=${uid} --${flag}=false`,
      ),
    ),
    ...bucketLimits.map((name) =>
      extra(
        "right",
        name,
        "the right to create buckets",
        command`radosgw-admin user modify --uid=${uid} --max-buckets=-1`,
      ),
    ),
  ];
}
