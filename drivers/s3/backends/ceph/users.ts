import { GetUserPolicyCommand, ListUserPoliciesCommand, PutUserPolicyCommand } from "@aws-sdk/client-iam";
import { warnCaller } from "../../../common/calls/call-warnings";
import { command } from "../../../common/text";
import type { Access, AccessKey, GrantedKeys, Permission, UserState, UserStore } from "../../core/backend";
import { requireRevoked } from "../../core/read-back";
import type { Store } from "../../core/store";
import { isUnroutedRequest, rejectionReason, unlessGone, unlessTaken } from "../../core/store-error";
import { type Tags, TAG } from "../../core/tags";
import { plainUserName } from "../../core/user-names";
import { type Statement, bucketArn } from "../access-policy";
import { list, member, stringMember } from "../admin-api";
import { inlinePolicy } from "../iam/extras";
import { comparePolicy, mayAllow, narrowedPolicy, statementsIn, unreadable } from "../policy-comparison";
import { decodeRecord, encodeRecord } from "../record-text";
import type { CephApi } from "./api";
import { flagsIn, keyIdsIn, userExtras } from "./extras";
import { cephPolicy } from "./policy";
import { putTenantPolicy, tenantPolicies } from "./tenant-policy";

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
    const info = access.isNew ? undefined : await this.api.call("GET", "user", { uid });
    if (
      info !== undefined &&
      decodeRecord(stringMember(info, "display_name"))[TAG.lineage] !== access.record[TAG.lineage]
    )
      await this.setRecord(user, access.record);
    const kept = access.keepsKeys && info !== undefined ? existingKey(info, uid) : undefined;
    const key = kept ?? (await this.#replaceKeys(uid, info));
    // Changing a user's keys erases its policies, so the policy comes last.
    await this.#putPolicy(uid, cephPolicy([access], []));
    return key;
  }

  async grantedKeys(user: string): Promise<GrantedKeys | undefined> {
    const uid = await this.#uid(user);
    const info = await this.api.call("GET", "user", { uid });
    const readable = existingKey(info, uid);
    if (readable === undefined) return undefined;
    // Ceph 16 erases the policy of a user that is suspended.
    const isGranted =
      Boolean(member(info, "suspended")) ||
      hasInactiveKey(info) ||
      flagsIn(info).length > 0 ||
      [...(await this.policiesOf(uid))].some(([name, policy]) => name !== POLICY_NAME || mayAllow(policy));
    const ids = keyIdsIn(info, uid);
    // Ceph lists keys by ID, so nothing shows which of several is the granted one.
    return isGranted ? { ids, readable: ids.length === 1 ? readable : undefined } : undefined;
  }

  async revokeKeys(user: string): Promise<void> {
    const uid = await this.#uid(user);
    await this.#deleteKeys(uid, await this.api.call("GET", "user", { uid }));
  }

  async setPermissions(user: string, permissions: readonly Permission[]): Promise<void> {
    await this.#putPolicy(await this.#uid(user), cephPolicy(permissions, [otherBucketsDenied(permissions)]));
  }

  async inspect(
    user: string,
    permissions: readonly Permission[],
    { id }: AccessKey,
  ): Promise<UserState | undefined> {
    const { uid } = (await this.#find(user)) ?? {};
    if (uid === undefined) return undefined;
    const info = await this.api.call("GET", "user", { uid });
    const policies = await this.policiesOf(uid);
    const actual = policies.get(POLICY_NAME);
    const written = cephPolicy(permissions, []);
    const rights =
      unreadable(actual) ?? comparePolicy(statementsIn(actual), written, [otherBucketsDenied(permissions)]);
    const others = [...policies.keys()].filter((name) => name !== POLICY_NAME);
    const find = () => [...userExtras(info, uid, id), ...others.map((name) => inlinePolicy(uid, name))];
    const searches = [{ subject: "keys and capabilities", permission: "users=read", find }];
    // Newer releases can also deactivate one key.
    const listsKey = keyIdsIn(info, uid).includes(id);
    return { key: member(info, "suspended") ? "disabled" : undefined, listsKey, rights, searches };
  }

  async hasKey(user: string, keyId: string): Promise<boolean> {
    const uid = await this.#uid(user);
    const info = await unlessGone(this.api.call("GET", "user", { uid }));
    return info !== undefined && keyIdsIn(info, uid).includes(keyId);
  }

  async removalStep(user: string): Promise<string> {
    return `run ${command`radosgw-admin user rm --uid=${await this.#uid(user)}`}`;
  }

  async narrow(user: string, permissions: readonly Permission[]): Promise<void> {
    const { uid = await this.#uid(user) } = (await this.#find(user)) ?? {};
    const actual = statementsIn((await this.policiesOf(uid)).get(POLICY_NAME));
    await this.#putPolicy(uid, narrowedPolicy(actual, cephPolicy(permissions, [])));
  }

  /** Ceph 16 erases a user's policies with the change that ends its key, so their restrictions cannot be kept. */
  async resetKey(user: string, permissions: readonly Permission[]): Promise<AccessKey> {
    const { uid = await this.#uid(user) } = (await this.#find(user)) ?? {};
    const policies = await this.policiesOf(uid);
    if (policies.size === 0) {
      policies.set(POLICY_NAME, cephPolicy(permissions, [otherBucketsDenied(permissions)]));
      warnCaller(
        "The account had no policy, so its new key has all granted rights. Ceph 16 erases the policy when a key " +
          "changes. If you had made restrictions in the store, make them again.",
      );
    }
    const key = await this.#replaceKeys(uid, await this.api.call("GET", "user", { uid }));
    for (const [name, document] of policies) await this.#putPolicy(uid, document, name);
    return key;
  }

  /** @param info - absent for a user that has no keys yet. */
  async #replaceKeys(uid: string, info: unknown): Promise<AccessKey> {
    if (info !== undefined) await this.#deleteKeys(uid, info);
    const [key] = list(await this.api.call("PUT", "user", { key: "", uid, "generate-key": "true" }));
    return toAccessKey(key);
  }

  async #deleteKeys(uid: string, info: unknown): Promise<void> {
    for (const key of list(member(info, "keys")))
      await this.api.call("DELETE", "user", { key: "", uid, "access-key": stringMember(key, "access_key") });
  }

  /** The documents of a user's policies, by name. */
  async policiesOf(UserName: string): Promise<Map<string, string>> {
    const { iam } = this.store;
    try {
      const { PolicyNames = [] } =
        (await unlessGone(iam.send(new ListUserPoliciesCommand({ UserName })))) ?? {};
      const policies = PolicyNames.map(async (PolicyName) => {
        const { PolicyDocument = "" } = await iam.send(new GetUserPolicyCommand({ UserName, PolicyName }));
        return [PolicyName, PolicyDocument] as const;
      });
      return new Map(await Promise.all(policies));
    } catch (error) {
      // For a user without policies, Ceph 16 sends a 404 whose code the SDK does not find. A proxy's has no request ID.
      if (isUnroutedRequest(error) && member(member(error, "$metadata"), "requestId") !== undefined)
        return new Map();
      if (!rejectsTenant(UserName, error)) throw error;
      return tenantPolicies(this.api, UserName);
    }
  }

  async #putPolicy(uid: string, PolicyDocument: string, PolicyName = POLICY_NAME): Promise<void> {
    try {
      await this.store.iam.send(new PutUserPolicyCommand({ UserName: uid, PolicyName, PolicyDocument }));
    } catch (error) {
      if (!rejectsTenant(uid, error)) throw error;
      await putTenantPolicy(this.api, uid, PolicyName, PolicyDocument);
    }
  }

  async remove(user: string): Promise<void> {
    const uid = (await this.api.userPrefix()) === "" ? plainUserName(user) : (await this.#find(user))?.uid;
    if (uid === undefined) return;
    await unlessGone(this.api.call("DELETE", "user", { uid }));
    await requireRevoked(user, async () => {
      const info = await unlessGone(this.api.call("GET", "user", { uid }));
      return info !== undefined && !member(info, "suspended") && list(member(info, "keys")).length > 0;
    });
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

function toAccessKey(key: unknown): AccessKey {
  return { id: stringMember(key, "access_key"), secret: stringMember(key, "secret_key") };
}

/** A key of the user itself, and not of a subuser. */
function existingKey(info: unknown, uid: string): AccessKey | undefined {
  const [own] = keyIdsIn(info, uid);
  return list(member(info, "keys"))
    .map(toAccessKey)
    .find(({ id }) => id === own);
}

function hasInactiveKey(info: unknown): boolean {
  return list(member(info, "keys")).some((key) => member(key, "active") === false);
}

/** The user still owns the objects that it wrote to a bucket that is no longer listed. */
function otherBucketsDenied(permissions: readonly Permission[]): Statement {
  return {
    Effect: "Deny",
    Action: ["s3:GetObject*", "s3:PutObject*", "s3:DeleteObject*"],
    NotResource: permissions.flatMap(({ bucket }) => [
      bucketArn(bucket, "aws"),
      `${bucketArn(bucket, "aws")}/*`,
    ]),
  };
}

function rejectsTenant(uid: string, error: unknown): boolean {
  return uid.includes("$") && rejectionReason(error)?.includes("UserName") === true;
}
