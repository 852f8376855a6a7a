import { isDeepStrictEqual } from "node:util";
import type { S3Client } from "@aws-sdk/client-s3";
import { type PolicyStatement, readPolicy } from "../../../../provider/contracts/extension/policy-document";
import { quote } from "../../../common/text";
import type { BucketOwners, BucketStore } from "../../core/backend";
import { type Accessor, getPolicy, putPolicy } from "../../core/settings/accessors";
import { invalidSetting, setting } from "../../core/settings/setting-refusal";
import { unlessGone } from "../../core/store-error";
import { TAG, userIn } from "../../core/tags";
import { bucketArn } from "../access-policy";
import { stringMember } from "../admin-api";
import { decodeRecord } from "../record-text";
import type { CephApi } from "./api";

const KEY = "bucketOwner";

/** The ID of the driver's statement in a bucket policy. */
const SID = "CosiBucketOwner";

/**
 * Links a bucket to an existing user, as Rook does. The user, its keys and its policies are never changed.
 *
 * A link alone would lock the driver out, and would not let the owner read the objects that an account writes. One
 * statement in the bucket's policy allows both.
 */
export class CephOwners implements BucketOwners {
  constructor(
    private readonly api: CephApi,
    private readonly buckets: BucketStore,
  ) {}

  /** The bucket's policy as a setting. It neither shows nor removes the driver's statement. */
  readonly policy: Accessor<string> = {
    read: async ({ s3, Bucket }) => {
      const policy = await getPolicy(s3, Bucket);
      const marked = readPolicy(policy).statements.filter(hasOwnId);
      // A statement that only has the driver's ID must stay visible as drift.
      const isOwn = marked.length > 0 && isDeepStrictEqual(marked, [await this.#currentStatement(Bucket)]);
      return isOwn ? withStatement(policy, undefined) : policy;
    },
    write: async ({ s3, Bucket }, { policy }) => {
      await putPolicy(s3, Bucket, withStatement(policy, await this.#currentStatement(Bucket)));
    },
  };

  /** @throws DriverError `invalid-argument` if the user cannot be an owner, or a third user has the bucket. */
  async require(user: string, bucket: string): Promise<void> {
    const prefix = await this.api.userPrefix();
    const uid = quote(prefix + user);
    const found = await unlessGone(this.api.call("GET", "user", { uid: prefix + user }));
    if (found === undefined) throw invalidSetting(KEY, `Ceph has no user ${uid}; use an existing user`);
    if (TAG.driver in decodeRecord(stringMember(found, "display_name")))
      throw invalidSetting(KEY, `Ceph user ${uid} is managed by a driver; use a user that you manage`);
    const info = await unlessGone(this.api.bucket(bucket));
    if (info === undefined) return;
    const expected = [await this.api.administrator(), prefix + user, prefix + (userIn(info.tags) ?? user)];
    if (expected.includes(info.owner)) return;
    throw invalidSetting(
      KEY,
      `the bucket belongs to Ceph user ${quote(info.owner)}, and the driver does not take it from them; ` +
        `link it to ${uid} in Ceph, or remove the parameter`,
    );
  }

  async grant(user: string, bucket: string): Promise<void> {
    await this.require(user, bucket);
    const statement = await this.#statement(user, bucket);
    await setting(
      KEY,
      this.buckets.withClient(bucket, (s3) => setStatement(s3, bucket, statement)),
    );
    await setting(KEY, this.#link(bucket, (await this.api.userPrefix()) + user));
  }

  /** Links the bucket back to the administrator, unless a third user has it now. */
  async revoke(user: string, bucket: string): Promise<void> {
    const info = await unlessGone(this.api.bucket(bucket));
    if (info === undefined) return;
    if (info.owner === (await this.api.userPrefix()) + user)
      await this.#link(bucket, await this.api.administrator());
    await this.buckets.withClient(bucket, (s3) => setStatement(s3, bucket, undefined));
  }

  async #link(name: string, uid: string): Promise<void> {
    // A link also resets the bucket's ACL.
    if ((await this.api.bucket(name)).owner === uid) return;
    await this.api.call("PUT", "bucket", { bucket: (await this.api.bucketPrefix()) + name, uid });
  }

  /** The statement for the recorded `bucketOwner`, while the bucket is linked to that user. */
  async #currentStatement(bucket: string): Promise<object | undefined> {
    const { owner, tags } = await this.api.bucket(bucket);
    const user = userIn(tags);
    const isLinked = user !== undefined && owner === (await this.api.userPrefix()) + user;
    return isLinked ? this.#statement(user, bucket) : undefined;
  }

  async #statement(user: string, bucket: string): Promise<object> {
    const prefix = await this.api.userPrefix();
    const users = new Set([user, (await this.api.administrator()).slice(prefix.length)]);
    const arn = bucketArn(bucket, "aws");
    return {
      Sid: SID,
      Effect: "Allow",
      Principal: { AWS: [...users].map((name) => `arn:aws:iam::${prefix.slice(0, -1)}:user/${name}`) },
      Action: "s3:*",
      Resource: [arn, `${arn}/*`],
    };
  }
}

async function setStatement(s3: S3Client, bucket: string, statement: object | undefined): Promise<void> {
  const before = await getPolicy(s3, bucket);
  const after = withStatement(before, statement);
  if (after !== before) await putPolicy(s3, bucket, after);
}

/** Replaces or removes the driver's statement. An empty text is no policy. */
function withStatement(policy: string, statement: object | undefined): string {
  const { document = { Version: "2012-10-17" }, statements: given, problem } = readPolicy(policy);
  const others = given.filter((one) => !hasOwnId(one));
  if (statement === undefined && others.length === given.length) return policy;
  // Ceph also accepts comments in a policy. Writing the statements that were read would drop all others.
  if (problem === "malformed")
    throw invalidSetting(KEY, "the bucket's policy is not valid JSON; correct it, and remove any comments");
  const Statement = statement === undefined ? others : [...others, statement];
  return Statement.length === 0 ? "" : JSON.stringify({ ...document, Statement });
}

function hasOwnId({ Sid }: PolicyStatement): boolean {
  return Sid === SID;
}
