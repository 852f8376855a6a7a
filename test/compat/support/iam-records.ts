import { IAM, type Tag } from "@aws-sdk/client-iam";
import { S3 } from "@aws-sdk/client-s3";
import { startLocalStore } from "../../../tools/local/store";
import type { Store } from "../../../tools/local/store-access";

/** Buckets and IAM users, with the tags and policies that are the S3 driver's records. */
export interface StoreSnapshot {
  readonly buckets: Record<string, Tag[]>;
  readonly users: Record<string, { tags: Tag[]; policies: Record<string, string>; keys: number }>;
}

/** A private SeaweedFS server whose buckets and users can be saved and restored. */
export class ObjectStore {
  readonly s3: S3;
  readonly iam: IAM;
  #builtInUsers: readonly string[] = [];

  private constructor(readonly server: Store) {
    const { endpoint, region, accessKeyId, secretAccessKey } = server;
    const config = { endpoint, region, credentials: { accessKeyId, secretAccessKey } };
    this.s3 = new S3({ ...config, forcePathStyle: true });
    this.iam = new IAM(config);
  }

  static async start(): Promise<ObjectStore> {
    const store = new ObjectStore(await startLocalStore("seaweedfs"));
    store.#builtInUsers = await store.#users();
    return store;
  }

  /** Configures `cosi-driver-s3`. The client endpoint is fixed because states and Secrets store it. */
  get environment(): Record<string, string> {
    return {
      AWS_REGION: this.server.region,
      AWS_ACCESS_KEY_ID: this.server.accessKeyId,
      AWS_SECRET_ACCESS_KEY: this.server.secretAccessKey,
      S3_DRIVER_S3_ENDPOINT: this.server.endpoint,
      S3_DRIVER_CLIENT_ENDPOINT: "https://s3.example.com",
    };
  }

  async capture(): Promise<StoreSnapshot> {
    const snapshot: StoreSnapshot = { buckets: {}, users: {} };
    for (const { Name: Bucket = "" } of (await this.s3.listBuckets()).Buckets ?? []) {
      const { TagSet } = await this.s3.getBucketTagging({ Bucket }).catch((error: unknown) => {
        if (error instanceof Error && error.name === "NoSuchTagSet") return { TagSet: [] };
        throw error;
      });
      snapshot.buckets[Bucket] = sorted(TagSet);
    }
    for (const UserName of await this.#users()) {
      const policies: Record<string, string> = {};
      for (const PolicyName of (await this.iam.listUserPolicies({ UserName })).PolicyNames ?? []) {
        const { PolicyDocument = "" } = await this.iam.getUserPolicy({ UserName, PolicyName });
        policies[PolicyName] = decodeURIComponent(PolicyDocument);
      }
      const { Tags } = await this.iam.listUserTags({ UserName });
      const { AccessKeyMetadata = [] } = await this.iam.listAccessKeys({ UserName });
      snapshot.users[UserName] = { tags: sorted(Tags), policies, keys: AccessKeyMetadata.length };
    }
    return snapshot;
  }

  /** Users get new access keys: the IAM API cannot import one. */
  async restore({ buckets, users }: StoreSnapshot): Promise<void> {
    for (const [Bucket, TagSet] of Object.entries(buckets)) {
      await this.s3.createBucket({ Bucket });
      if (TagSet.length > 0) await this.s3.putBucketTagging({ Bucket, Tagging: { TagSet } });
    }
    for (const [UserName, { tags, policies, keys }] of Object.entries(users)) {
      await this.iam.createUser({ UserName });
      if (tags.length > 0) await this.iam.tagUser({ UserName, Tags: tags });
      for (const [PolicyName, PolicyDocument] of Object.entries(policies)) {
        await this.iam.putUserPolicy({ UserName, PolicyName, PolicyDocument });
      }
      for (let key = 0; key < keys; key++) await this.iam.createAccessKey({ UserName });
    }
  }

  async inventory(): Promise<string[]> {
    const { buckets, users } = await this.capture();
    return [
      ...Object.keys(buckets).map((name) => `bucket ${name}`),
      ...Object.entries(users).map(
        ([name, { keys, policies }]) =>
          `user ${name} (keys: ${keys}, policies: ${Object.keys(policies).length})`,
      ),
    ].sort();
  }

  stop(): Promise<void> {
    this.s3.destroy();
    this.iam.destroy();
    return this.server.stop();
  }

  async #users(): Promise<string[]> {
    const { Users = [] } = await this.iam.listUsers();
    return Users.map(({ UserName = "" }) => UserName).filter((name) => !this.#builtInUsers.includes(name));
  }
}

function sorted(tags: readonly Tag[] = []): Tag[] {
  return tags.toSorted(({ Key: a = "" }, { Key: b = "" }) => a.localeCompare(b));
}
