import {
  type AccessKeyMetadata,
  CreateAccessKeyCommand,
  CreateUserCommand,
  DeleteAccessKeyCommand,
  DeleteUserCommand,
  DeleteUserPolicyCommand,
  GetUserCommand,
  GetUserPolicyCommand,
  ListUserTagsCommand,
  PutUserPolicyCommand,
  TagUserCommand,
  paginateListAccessKeys,
  paginateListUserPolicies,
} from "@aws-sdk/client-iam";
import { DriverError } from "../../../common/driver-error";
import { command } from "../../../common/text";
import { isAmazonIam } from "../../aws-partition";
import type { StoreConfig } from "../../config";
import type {
  Access,
  AccessKey,
  ExtraSearch,
  GrantedKeys,
  Permission,
  UserState,
  UserStore,
} from "../../core/backend";
import type { RecentWrites } from "../../core/recent-writes";
import { rollBack } from "../../core/roll-back";
import type { Store } from "../../core/store";
import {
  isDeleteConflict,
  isRejection,
  isUnsupported,
  kindOf,
  toDriverError,
  unlessGone,
  unlessTaken,
} from "../../core/store-error";
import { type Tags, fromTagEntries, toTagEntries } from "../../core/tags";
import { policyDocument, recordStatement } from "../access-policy";
import { comparePolicy, mayAllow, narrowedPolicy, statementsIn, unreadable } from "../policy-comparison";
import { decodeRecord } from "../record-text";
import {
  attachedPolicies,
  consolePassword,
  groups,
  inlinePolicy,
  secondKey,
  serviceAccounts,
} from "./extras";
import { putUserPolicy, userPolicy } from "./policy";
import { readBackRemoval } from "./read-back";

const POLICY_NAME = "cosi-access";

/** The limit of AWS. SeaweedFS has none, so a sidecar that keeps failing would add keys without end. */
const MAX_KEYS = 2;

/**
 * IAM users. The record is in the user's tags, or in its inline policy if the store has no user tags. Every step is
 * idempotent, and requests about new users allow for eventual consistency.
 */
export class IamUsers implements UserStore {
  /** False once the store has reported that it has no user tags. */
  #hasTags = true;

  constructor(
    private readonly store: Store,
    private readonly config: StoreConfig,
    private readonly recent: RecentWrites,
  ) {}

  async recordOf(user: string, expected = false): Promise<Tags | undefined> {
    if (expected) this.recent.expect(user);
    const tags = await this.tagsOf(user);
    if (tags === undefined || Object.keys(tags).length > 0) return tags;
    // A store that has tags may have been upgraded from a version without them.
    const policy = await this.policyOf(user, POLICY_NAME);
    return policy === undefined ? {} : decodeRecord(policy);
  }

  /** Returns undefined if the user does not exist. */
  async tagsOf(user: string): Promise<Tags | undefined> {
    const tags = await this.#unlessGone(user, () => this.#readTags(user));
    // A repeated call need not wait again.
    if (tags === undefined) this.recent.forget(user);
    return tags;
  }

  async create(user: string, record: Tags): Promise<boolean> {
    const { iamPath: Path, permissionsBoundary: PermissionsBoundary } = this.config;
    const Tags = this.#hasTags ? toTagEntries(record) : undefined;
    const request = new CreateUserCommand({ UserName: user, Tags, Path, PermissionsBoundary });
    const isNew = await unlessTaken(this.#requireIam(this.store.once.iam.send(request)));
    this.recent.note(user);
    if (!isNew) return false;
    try {
      // SeaweedFS ignores the tags in CreateUser.
      await this.setRecord(user, record);
    } catch (error) {
      throw isRejection(error) ? await rollBack(error, user, this.#deleteUser(user)) : error;
    }
    return true;
  }

  async setRecord(user: string, record: Tags): Promise<void> {
    const input = { UserName: user, Tags: toTagEntries(record) };
    const tagged = await this.#ifTagsExist(() =>
      this.#forExistingUser(user, () => this.store.iam.send(new TagUserCommand(input))),
    );
    if (tagged === undefined)
      await this.putPolicy(user, POLICY_NAME, policyDocument(recordStatement(record)));
  }

  async issueKey(user: string, { record, isNew, keepsKeys, ...permission }: Access): Promise<AccessKey> {
    if (keepsKeys && !isNew) await this.#requireRoomForKey(user);
    await this.setPermissions(user, [permission], record, isNew);
    if (keepsKeys) return this.#createKey(user);
    if (!isNew) return this.resetKey(user);
    await this.revokeKeys(user);
    return this.#createKey(user);
  }

  async grantedKeys(user: string): Promise<GrantedKeys | undefined> {
    const keys = await this.#forExistingUser(user, () => this.#keys(user));
    if (keys.length === 0) return undefined;
    const isGranted =
      keys.some(({ Status }) => Status === "Inactive") ||
      mayAllow(await this.policyOf(user, POLICY_NAME)) ||
      (await this.#mayHaveOtherRights(user));
    return isGranted ? { ids: keys.flatMap(({ AccessKeyId: id }) => id ?? []) } : undefined;
  }

  /** A grant writes the policy before the key, so a denied listing never keeps an interrupted grant from completing. */
  async #mayHaveOtherRights(user: string): Promise<boolean> {
    const { iam } = this.store;
    const listings = [
      async () => ((await this.policyNames(user)) ?? []).filter((name) => name !== POLICY_NAME),
      async () => attachedPolicies(iam, user).find(""),
      async () => groups(iam, user).find(""),
    ];
    for (const list of listings) {
      try {
        if ((await this.#forExistingUser<readonly unknown[]>(user, list)).length > 0) return true;
      } catch (error) {
        if (kindOf(error) === "permission-denied") return true;
        if (!isUnsupported(error)) throw error;
      }
    }
    return false;
  }

  async #requireRoomForKey(user: string): Promise<void> {
    const { length } = await this.#forExistingUser(user, () => this.#keyIds(user));
    if (length < MAX_KEYS) return;
    throw new DriverError(
      "failed-precondition",
      `user "${user}" already has ${length} keys, and the driver cannot know which one is in use`,
      {
        advice:
          "as the store's " +
          `administrator, run ${command`aws iam list-access-keys --user-name ${user}`}, and delete each key that is not ` +
          "in the access's Secret. The sidecar's next attempt then succeeds",
      },
    );
  }

  async setPermissions(
    user: string,
    permissions: readonly Permission[],
    record: Tags,
    isNew = false,
  ): Promise<void> {
    // After a store upgrade, the only record may be in the policy that is about to be replaced.
    if (!isNew && this.#hasTags) await this.setRecord(user, record);
    const add = this.#hasTags ? [] : [recordStatement(record)];
    await putUserPolicy(this.config, permissions, add, (policy) => this.putPolicy(user, POLICY_NAME, policy));
  }

  async inspect(
    user: string,
    permissions: readonly Permission[],
    { id }: AccessKey,
  ): Promise<UserState | undefined> {
    const keys = await this.#unlessGone(user, () => this.#keys(user));
    if (keys === undefined) return undefined;
    const isInactive = keys.some(({ AccessKeyId, Status }) => AccessKeyId === id && Status === "Inactive");
    const key = isInactive ? "disabled" : undefined;
    const listsKey = keys.some(({ AccessKeyId }) => AccessKeyId === id);
    const searches = this.#searches(user, keys, id);
    // SeaweedFS 4.18 has no user tags.
    if (!this.#hasTags)
      return {
        key,
        listsKey,
        rights: { reason: "this store does not return a policy as it was written", isPermanent: true },
        searches,
      };
    const actual = await this.policyOf(user, POLICY_NAME);
    return {
      key,
      listsKey,
      rights:
        unreadable(actual) ?? comparePolicy(statementsIn(actual), ...userPolicy(this.config, permissions)),
      searches,
    };
  }

  #searches(user: string, keys: readonly AccessKeyMetadata[], keyId: string): ExtraSearch[] {
    const { iam } = this.store;
    const ids = keys.flatMap(({ AccessKeyId: id }) => id ?? []);
    // If the caller's key is gone, the other one may be its successor from a later state.
    const otherIds = ids.includes(keyId) ? ids.filter((id) => id !== keyId) : [];
    const findPolicies = async () => {
      const names = (await this.policyNames(user)) ?? [];
      // SeaweedFS makes this name up for a user whose only policy was stored by an earlier version.
      if (names.join() === `${user}_policy`) return [];
      return names.filter((name) => name !== POLICY_NAME).map((name) => inlinePolicy(user, name));
    };
    return [
      {
        subject: "keys",
        permission: "iam:ListAccessKeys",
        find: () => otherIds.map((id) => secondKey(user, id)),
      },
      { subject: "inline policies", permission: "iam:ListUserPolicies", find: findPolicies },
      attachedPolicies(iam, user),
      groups(iam, user),
      isAmazonIam(this.config.iamEndpoint) ? consolePassword(iam, user) : serviceAccounts(iam, user),
    ];
  }

  async hasKey(user: string, keyId: string): Promise<boolean> {
    return (await this.#unlessGone(user, () => this.#keyIds(user)))?.includes(keyId) === true;
  }

  removalStep(user: string): Promise<string> {
    const deletion = command`aws iam delete-user --user-name ${user}`;
    return Promise.resolve(`delete its keys and policies in IAM, then run ${deletion}`);
  }

  async narrow(user: string, permissions: readonly Permission[]): Promise<void> {
    const actual = statementsIn(await this.policyOf(user, POLICY_NAME));
    const [written, tolerated] = userPolicy(this.config, permissions);
    const policy = narrowedPolicy(actual, written, tolerated);
    if (statementsIn(policy).length === 0) await this.deletePolicy(user, POLICY_NAME);
    else await this.putPolicy(user, POLICY_NAME, policy);
  }

  async resetKey(user: string): Promise<AccessKey> {
    await this.revokeKeys(user);
    const key = await this.#createKey(user);
    // A key whose response was lost may not have been listed yet.
    await this.revokeKeys(user, key.id);
    return key;
  }

  /**
   * Sets an inline policy.
   *
   * @throws DriverError `unavailable` if the user does not become visible in time.
   */
  async putPolicy(user: string, name: string, document: string): Promise<void> {
    const policy = { UserName: user, PolicyName: name, PolicyDocument: document };
    await this.#forExistingUser(user, () => this.store.iam.send(new PutUserPolicyCommand(policy)));
  }

  /** Returns undefined if the inline policy or the user does not exist. */
  async policyOf(user: string, name: string): Promise<string | undefined> {
    const { PolicyDocument: document } =
      (await unlessGone(
        this.store.iam.send(new GetUserPolicyCommand({ UserName: user, PolicyName: name })),
      )) ?? {};
    // AWS URL-encodes the document (IAM API reference, GetUserPolicy). Other stores do not.
    return document?.startsWith("%") === true ? decodeURIComponent(document) : document;
  }

  /** The names of a user's inline policies, or undefined if there is no such user. */
  async policyNames(user: string): Promise<string[] | undefined> {
    return this.#unlessGone(user, async () => {
      const names: string[] = [];
      for await (const page of paginateListUserPolicies({ client: this.store.iam }, { UserName: user })) {
        names.push(...(page.PolicyNames ?? []));
      }
      return names;
    });
  }

  /** Deletes an inline policy if it exists. */
  async deletePolicy(user: string, name: string): Promise<void> {
    await unlessGone(this.store.iam.send(new DeleteUserPolicyCommand({ UserName: user, PolicyName: name })));
  }

  /**
   * Creates an access key. Retries only if the store confirms that it created none, because a lost response would
   * orphan a key.
   *
   * @throws DriverError `unavailable` if the user does not become visible in time.
   */
  async #createKey(user: string): Promise<AccessKey> {
    const { AccessKey: key } = await this.#forExistingUser(user, () =>
      this.store.once.iam.send(new CreateAccessKeyCommand({ UserName: user })),
    );
    this.recent.note(user);
    if (!key?.AccessKeyId || !key.SecretAccessKey) {
      throw new DriverError(
        "unavailable",
        `the store created an access key for user "${user}" but did not return it`,
      );
    }
    return { id: key.AccessKeyId, secret: key.SecretAccessKey };
  }

  /**
   * Deletes all access keys of a user except `kept`.
   *
   * @throws DriverError `unavailable` if the user does not become visible in time.
   */
  async revokeKeys(user: string, kept?: string): Promise<void> {
    const ids = await this.#forExistingUser(user, () => this.#keyIds(user));
    await this.#deleteKeys(
      user,
      ids.filter((id) => id !== kept),
    );
  }

  /**
   * Deletes a user if it exists. Keys are deleted first, so access is revoked even if a later step fails.
   *
   * @throws DriverError `failed-precondition` if resources that others attached block the deletion; `unavailable` if a
   * key or policy that is not listed yet blocks it.
   */
  async remove(user: string): Promise<void> {
    const removeAll = async () => {
      const ids = await this.#unlessGone(user, () => this.#keyIds(user));
      // The remaining steps need not wait for the user again.
      if (ids === undefined) this.recent.forget(user);
      await this.#deleteKeys(user, ids ?? []);
      const names = await this.policyNames(user).catch((error: unknown) => {
        if (!isUnsupported(error)) throw error;
        // SeaweedFS 4.18 cannot list policies, and deletes them with the user.
        return [];
      });
      for (const name of names ?? []) await this.deletePolicy(user, name);
      await this.#deleteUser(user);
    };
    // A key or policy that was too new to be listed blocks the deletion.
    try {
      await this.recent.retryStale(user, removeAll, "failed-precondition");
    } catch (error) {
      throw isDeleteConflict(error) ? keptUser(user, error) : error;
    }
    await readBackRemoval(this.config, user, async () =>
      ((await unlessGone(this.#keys(user))) ?? []).some(({ Status }) => Status !== "Inactive"),
    );
  }

  async removeUnused(user: string): Promise<void> {
    try {
      await this.#deleteUser(user);
    } catch (error) {
      if (!isDeleteConflict(error)) throw error;
      await this.deletePolicy(user, POLICY_NAME);
      await this.recent.retryStale(user, () => this.#deleteUser(user), "failed-precondition");
    }
  }

  async #readTags(UserName: string): Promise<Tags> {
    const reply = await this.#ifTagsExist(() => this.store.iam.send(new ListUserTagsCommand({ UserName })));
    if (reply === undefined) await this.#requireIam(this.store.iam.send(new GetUserCommand({ UserName })));
    return fromTagEntries(reply?.Tags ?? []);
  }

  /** Returns undefined if the store has no user tags. */
  async #ifTagsExist<T>(request: () => Promise<T>): Promise<T | undefined> {
    try {
      return this.#hasTags ? await request() : undefined;
    } catch (error) {
      if (!isUnsupported(error)) throw error;
      this.#hasTags = false;
      return undefined;
    }
  }

  /** Explains the failure of a request that every IAM API supports. */
  async #requireIam<T>(request: Promise<T>): Promise<T> {
    try {
      return await request;
    } catch (error) {
      if (!isUnsupported(error)) throw error;
      throw new DriverError(
        "failed-precondition",
        `the store at ${this.config.iamEndpoint ?? "AWS"} has no IAM API for users`,
        {
          advice: "set S3_DRIVER_BACKEND to minio, garage or ceph, or correct S3_DRIVER_IAM_ENDPOINT",
          cause: error,
        },
      );
    }
  }

  async #deleteUser(user: string): Promise<void> {
    await this.#unlessGone(user, () =>
      this.#requireIam(this.store.iam.send(new DeleteUserCommand({ UserName: user }))),
    );
    this.recent.forget(user);
  }

  async #keyIds(user: string): Promise<string[]> {
    return (await this.#keys(user)).flatMap(({ AccessKeyId: id }) => id ?? []);
  }

  async #keys(user: string): Promise<AccessKeyMetadata[]> {
    const keys: AccessKeyMetadata[] = [];
    for await (const page of paginateListAccessKeys({ client: this.store.iam }, { UserName: user }))
      keys.push(...(page.AccessKeyMetadata ?? []));
    return keys;
  }

  async #deleteKeys(user: string, ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      await unlessGone(this.store.iam.send(new DeleteAccessKeyCommand({ UserName: user, AccessKeyId: id })));
    }
  }

  /** Returns the response, or undefined if the user or the requested resource does not exist. */
  async #unlessGone<T>(user: string, request: () => Promise<T>): Promise<T | undefined> {
    return unlessGone(this.recent.retryStale(user, request));
  }

  /** Sends a request about an existing user. Never reports "not found", which callers would treat as final. */
  async #forExistingUser<T>(user: string, request: () => Promise<T>): Promise<T> {
    try {
      return await this.recent.retryStale(user, request);
    } catch (error) {
      if (kindOf(error) !== "not-found") throw error;
      throw new DriverError("unavailable", `IAM user "${user}" is not visible yet`, {
        advice: "try again",
        cause: error,
      });
    }
  }
}

/** The DeleteUser conflicts (IAM API reference) that {@link IamUsers.remove} resolves itself. */
const OWN = /access keys|delete policies/i;

function keptUser(user: string, cause: unknown): DriverError {
  const { message } = toDriverError(cause, `remove IAM user "${user}"`);
  return OWN.test(message)
    ? new DriverError("unavailable", `the driver ${message}; the key or policy is not visible yet`, {
        advice: "try again",
        cause,
      })
    : new DriverError(
        "failed-precondition",
        `its keys and inline policies are revoked, but the driver ${message}`,
        { advice: "remove the user's groups, attached policies and password, then revoke again", cause },
      );
}
