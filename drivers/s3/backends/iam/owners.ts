import { isDeepStrictEqual } from "node:util";
import type { KeyedLock } from "../../../../provider/util/locks";
import { bucketArn } from "../access-policy";
import { statementsIn } from "../policy-comparison";
import type { IamUsers } from "./users";
import type { BucketOwners } from "../../core/backend";
import { TAG } from "../../core/tags";
import { setting, invalidSetting } from "../../core/settings/setting-refusal";

const KEY = "bucketOwner";

/**
 * Grants existing users full access to a bucket through one inline policy per bucket. The user, its keys and its other
 * policies are never changed.
 *
 * The bucket policy is not used for this, because callers may manage it separately.
 */
export class IamOwners implements BucketOwners {
  constructor(
    private readonly users: IamUsers,
    private readonly lock: KeyedLock,
    private readonly partition: string,
    /** A read of the user's policies may be stale, so it justifies no skipped write. */
    private readonly isEventuallyConsistent: boolean,
  ) {}

  /**
   * Validates the owner before anything is created.
   *
   * @throws DriverError `invalid-argument` if the user does not exist or cannot be an owner.
   */
  async require(user: string, bucket: string): Promise<void> {
    await this.#hasAccess(user, bucket);
  }

  /**
   * Grants full access. Idempotent.
   *
   * @throws DriverError `invalid-argument`, see {@link require}.
   */
  async grant(user: string, bucket: string): Promise<void> {
    await this.#locked(user, async () => {
      if ((await this.#hasAccess(user, bucket)) && !this.isEventuallyConsistent) return;
      await setting(KEY, this.users.putPolicy(user, policyName(bucket), this.#policy(bucket)));
    });
  }

  /** Revokes the access. Succeeds if the user does not exist. */
  async revoke(user: string, bucket: string): Promise<void> {
    await this.#locked(user, async () => {
      // List first: on SeaweedFS, deleting a policy that does not exist removes the user's other permissions.
      if (this.isEventuallyConsistent || (await this.users.policyNames(user))?.includes(policyName(bucket)))
        await this.users.deletePolicy(user, policyName(bucket));
    });
  }

  /** True if the user has this bucket's owner policy. */
  async #hasAccess(user: string, bucket: string): Promise<boolean> {
    const tags = await setting(KEY, this.users.tagsOf(user));
    if (tags === undefined) {
      throw invalidSetting(KEY, `the store has no IAM user "${user}"; use an existing user`);
    }
    if (tags[TAG.driver] !== undefined) {
      throw invalidSetting(
        KEY,
        `IAM user "${user}" is managed by driver "${tags[TAG.driver]}"; use a user that you manage`,
      );
    }
    const document = await setting(KEY, this.users.policyOf(user, policyName(bucket)));
    // Listing also rejects stores with one policy per user (SeaweedFS 4.18), where ours would replace the user's own.
    const names = await setting(KEY, this.users.policyNames(user));
    if (document === undefined) return false;
    if (names?.includes(policyName(bucket)) !== true && !this.isEventuallyConsistent) {
      // SeaweedFS reports this for permissions from its configuration, which the first policy would replace.
      throw invalidSetting(
        KEY,
        `IAM user "${user}" has permissions that are not IAM policies, and a policy would replace them; convert them to inline policies or use another user`,
      );
    }
    return isDeepStrictEqual(statementsIn(document), statementsIn(this.#policy(bucket)));
  }

  #policy(bucket: string): string {
    const arn = bucketArn(bucket, this.partition);
    return JSON.stringify({
      Version: "2012-10-17",
      Statement: [{ Effect: "Allow", Action: "s3:*", Resource: [arn, `${arn}/*`] }],
    });
  }

  #locked<T>(user: string, task: () => Promise<T>): Promise<T> {
    return this.lock.run(`user ${user}`, task);
  }
}

/** One policy per bucket keeps the grants independent. */
function policyName(bucket: string): string {
  return `cosi-owner-${bucket}`;
}
