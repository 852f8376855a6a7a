import { PutUserPolicyCommand } from "@aws-sdk/client-iam";
import type { Access, AccessKey, Permission, UserStore } from "../../core/backend";
import type { Store } from "../../core/store";
import { rejectionReason, unlessGone, unlessTaken } from "../../core/store-error";
import { type Tags, TAG } from "../../core/tags";
import { plainUserName } from "../../core/user-names";
import { type Statement, bucketArn } from "../access-policy";
import { list, member, stringMember } from "../admin-api";
import { decodeRecord, encodeRecord } from "../record-text";
import type { CephApi } from "./api";
import { cephPolicy } from "./policy";
import { putTenantPolicy } from "./tenant-policy";

const POLICY_NAME = "cosi-access";

/**
 * An account is a user whose display name holds the record. Its permissions are a user policy: statements in a bucket policy
 * would be lost in concurrent updates and would outlive the user.
 */
export class CephUsers implements UserStore {
  constructor(
    private readonly api: CephApi,
    private readonly store: Store,
  ) {}

  async recordOf(user: string, expected = false): Promise<Tags | undefined> {
    return expected ? (await this.#find(user))?.record : this.#read(await this.#uid(user));
  }

  async create(user: string, record: Tags): Promise<boolean> {
    const uid = await this.#uid(user);
    // A negative limit forbids creating buckets.
    const request = this.api.call("PUT", "user", {
      uid,
      "display-name": encodeRecord(record),
      "generate-key": "false",
      "max-buckets": "-1",
    });
    return unlessTaken(request);
  }

  async setRecord(user: string, record: Tags): Promise<void> {
    const uid = await this.#uid(user);
    await this.api.call("POST", "user", { uid, "display-name": encodeRecord(record) });
  }

  async issueKey(user: string, access: Access): Promise<AccessKey> {
    const uid = await this.#uid(user);
    const earlier = access.isNew ? [] : list(member(await this.api.call("GET", "user", { uid }), "keys"));
    for (const key of earlier) {
      await this.api.call("DELETE", "user", { key: "", uid, "access-key": stringMember(key, "access_key") });
    }
    const [key] = list(await this.api.call("PUT", "user", { key: "", uid, "generate-key": "true" }));
    // Changing a user's keys erases its policies, so the policy comes last.
    await this.#putPolicy(uid, [access]);
    return { id: stringMember(key, "access_key"), secret: stringMember(key, "secret_key") };
  }

  async setPermissions(user: string, permissions: readonly Permission[]): Promise<void> {
    // The user still owns the objects that it wrote to a bucket that is no longer listed.
    await this.#putPolicy(await this.#uid(user), permissions, {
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
    try {
      await this.store.iam.send(
        new PutUserPolicyCommand({ UserName: uid, PolicyName: POLICY_NAME, PolicyDocument }),
      );
    } catch (error) {
      if (!uid.includes("$") || rejectionReason(error)?.includes("UserName") !== true) throw error;
      await putTenantPolicy(this.api, uid, POLICY_NAME, PolicyDocument);
    }
  }

  async remove(user: string): Promise<void> {
    const uid = (await this.api.userPrefix()) === "" ? plainUserName(user) : (await this.#find(user))?.uid;
    if (uid !== undefined) await unlessGone(this.api.call("DELETE", "user", { uid }));
  }

  async removeUnused(user: string): Promise<void> {
    await unlessGone(this.api.call("DELETE", "user", { uid: await this.#uid(user) }));
  }

  /** The ID of a user in the administrator's tenant. */
  async #uid(user: string): Promise<string> {
    return (await this.api.userPrefix()) + plainUserName(user);
  }

  /** Also finds an account that an earlier release created outside the administrator's tenant. Its key is valid there. */
  async #find(user: string): Promise<{ uid: string; record: Tags } | undefined> {
    const [uid, outside] = [await this.#uid(user), plainUserName(user)];
    const record = await this.#read(uid);
    if (record !== undefined) return { uid, record };
    const earlier = uid === outside ? undefined : await this.#read(outside);
    return earlier !== undefined && TAG.account in earlier ? { uid: outside, record: earlier } : undefined;
  }

  async #read(uid: string): Promise<Tags | undefined> {
    const info = await unlessGone(this.api.call("GET", "user", { uid }));
    return info === undefined ? undefined : decodeRecord(stringMember(info, "display_name"));
  }
}
