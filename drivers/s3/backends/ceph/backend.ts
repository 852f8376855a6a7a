import { PutUserPolicyCommand } from "@aws-sdk/client-iam";
import type { Access, AccessKey, Backend, Limits, Permission, UserStore } from "../../core/backend";
import type { Store } from "../../core/store";
import { kindOf, unlessGone } from "../../core/store-error";
import type { Tags } from "../../core/tags";
import { plainUserName } from "../../core/user-names";
import { type Statement, bucketArn } from "../access-policy";
import { type AdminApi, type AdminRequest, list, member, stringMember } from "../admin-api";
import type { BackendContext } from "../context";
import { decodeRecord, encodeRecord } from "../record-text";
import { TaggedBuckets } from "../tagged-buckets";
import { userIntents } from "../user-intents";
import { cephListing } from "./listing";
import { cephPolicy } from "./policy";

type Call = (
  method: AdminRequest["method"],
  resource: "user" | "bucket",
  query: Record<string, string>,
) => Promise<unknown>;

/** Ceph RGW, through its Admin Ops API and user policies. */
export function cephBackend({ driver, store }: BackendContext, api: AdminApi): Backend {
  const call: Call = (method, resource, query) =>
    api.call({ method, path: `/admin/${resource}`, query: { ...query, format: "json" } });
  const users = new CephUsers(call, store);
  return {
    buckets: new TaggedBuckets(store),
    intents: userIntents(users, driver),
    users,
    listing: cephListing(api),
    unsupported: {
      owner: "bucket owners are not supported on Ceph",
      website: "websites are not supported on Ceph",
      encryption: "bucket encryption is not supported on Ceph",
    },
    async getQuota(bucket) {
      const quota = member(await call("GET", "bucket", { bucket }), "bucket_quota");
      if (member(quota, "enabled") !== true) return {};
      return { maxSize: member(quota, "max_size"), maxObjects: member(quota, "max_objects") };
    },
    setQuota: (bucket, limits) => setQuota(call, bucket, limits),
  };
}

/** Ceph counts in KiB, and a negative value means no limit. */
async function setQuota(call: Call, bucket: string, { quota, maxObjects }: Limits): Promise<void> {
  const info = await call("GET", "bucket", { bucket });
  const current = member(info, "bucket_quota");
  const kept = (name: string) =>
    member(current, "enabled") === true ? BigInt(Number(member(current, name))) : 0n;
  const bytes = quota?.bytes ?? kept("max_size");
  const objects = maxObjects ?? kept("max_objects");
  await call("PUT", "bucket", {
    quota: "",
    uid: stringMember(info, "owner"),
    bucket,
    enabled: String(bytes > 0n || objects > 0n),
    "max-size-kb": String(bytes > 0n ? (bytes + 1023n) / 1024n : -1),
    "max-objects": String(objects > 0n ? objects : -1),
  });
}

/**
 * An account is a user whose display name holds the record. Its permissions are a user policy: statements in a bucket policy
 * would be lost in concurrent updates and would outlive the user.
 */
class CephUsers implements UserStore {
  constructor(
    private readonly call: Call,
    private readonly store: Store,
  ) {}

  async recordOf(user: string): Promise<Tags | undefined> {
    const uid = plainUserName(user);
    const info = await unlessGone(this.call("GET", "user", { uid }));
    return info === undefined ? undefined : decodeRecord(stringMember(info, "display_name"));
  }

  async create(user: string, record: Tags): Promise<boolean> {
    const uid = plainUserName(user);
    try {
      // A negative limit forbids creating buckets.
      await this.call("PUT", "user", {
        uid,
        "display-name": encodeRecord(record),
        "generate-key": "false",
        "max-buckets": "-1",
      });
      return true;
    } catch (error) {
      if (kindOf(error) !== "already-exists") throw error;
      return false;
    }
  }

  async setRecord(user: string, record: Tags): Promise<void> {
    const uid = plainUserName(user);
    await this.call("POST", "user", { uid, "display-name": encodeRecord(record) });
  }

  async issueKey(user: string, access: Access): Promise<AccessKey> {
    const uid = plainUserName(user);
    const earlier = access.isNew ? [] : list(member(await this.call("GET", "user", { uid }), "keys"));
    for (const key of earlier) {
      await this.call("DELETE", "user", { key: "", uid, "access-key": stringMember(key, "access_key") });
    }
    const [key] = list(await this.call("PUT", "user", { key: "", uid, "generate-key": "true" }));
    // Changing a user's keys erases its policies, so the policy comes last.
    await this.#putPolicy(uid, [access]);
    return { id: stringMember(key, "access_key"), secret: stringMember(key, "secret_key") };
  }

  setPermissions(user: string, permissions: readonly Permission[]): Promise<void> {
    // The user still owns the objects that it wrote to a bucket that is no longer listed.
    return this.#putPolicy(plainUserName(user), permissions, {
      Effect: "Deny",
      Action: ["s3:GetObject*", "s3:PutObject*", "s3:DeleteObject*"],
      NotResource: permissions.flatMap(({ bucket }) => [
        bucketArn(bucket, "aws"),
        `${bucketArn(bucket, "aws")}/*`,
      ]),
    });
  }

  async #putPolicy(uid: string, permissions: readonly Permission[], ...more: Statement[]): Promise<void> {
    const PolicyDocument = cephPolicy(permissions, more);
    await this.store.iam.send(
      new PutUserPolicyCommand({ UserName: uid, PolicyName: "cosi-access", PolicyDocument }),
    );
  }

  async remove(user: string): Promise<void> {
    const uid = plainUserName(user);
    await unlessGone(this.call("DELETE", "user", { uid }));
  }

  removeUnused(user: string): Promise<void> {
    return this.remove(user);
  }
}
