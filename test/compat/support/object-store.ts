import { createHash } from "node:crypto";
import type { IAM, Tag } from "@aws-sdk/client-iam";
import type { BucketVersioningStatus, LifecycleRule, QueueConfiguration, S3 } from "@aws-sdk/client-s3";
import { startLocalStore, type StoreName } from "../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { administratorOf, type Administrator } from "../../../tools/local/stores/administrator";
import { iamClient, s3Client } from "../../../tools/local/stores/clients";
import { s3OnlyKey } from "../../support/stores/s3-only-key";
import type { TokenIssuer } from "../../support/stores/token-issuer";
import { notificationTarget, startWebhook } from "../../support/stores/webhook";
import { cephRecords, garageRecords, minioRecords } from "./admin-records";
import { iamRecords } from "./iam-records";
import { withoutTags } from "./garage-record";

/** It differs between runs, so no inventory has it. */
const releaseTimeTag = ',"cosi-released-at":"[^"]+"';

interface User {
  readonly tags: Tag[];
  readonly displayName?: string;
  readonly policies: Record<string, string>;
  readonly keys: number;
}

export type AccountKey = Pick<LocalStore, "accessKeyId" | "secretAccessKey">;

/** On MinIO, a policy that belongs to no user. */
export interface Role {
  readonly policy: string;
  readonly description?: string | undefined;
  readonly trustPolicy?: string | undefined;
}

interface Settings {
  readonly versioning?: BucketVersioningStatus | undefined;
  readonly rules?: LifecycleRule[] | undefined;
  /** Recorded only on MinIO. */
  readonly objectLock?: boolean;
  /** Recorded only on MinIO. */
  readonly notifications?: QueueConfiguration[] | undefined;
  /** In the format of the store's admin API. */
  readonly quota?: string | undefined;
}

/** Buckets and users, with the tags, names and policies that are the S3 driver's records. */
export interface StoreSnapshot {
  /** @default "seaweedfs" */
  readonly name?: StoreName;
  /** The values of {@link ObjectStore.identity} on the recorded server. */
  readonly identity?: Readonly<Record<string, string>>;
  readonly buckets: Record<string, Tag[]>;
  readonly settings?: Record<string, Settings>;
  readonly users: Record<string, User>;
  readonly roles?: Record<string, Role>;
}

/** Reads and writes the driver's records on one kind of store, without the driver. */
export interface StoreRecords {
  readTags(bucket: string): Promise<Tag[]>;
  writeTags(bucket: string, tags: Tag[]): Promise<void>;
  /** The ID that the driver records to tell two servers at one address apart. */
  readInstance?(): Promise<string>;
  readUser(name: string): Promise<User>;
  /** Without `key`, the user gets new access keys. */
  createUser(name: string, user: User, key: AccountKey | undefined): Promise<void>;
  readonly roles?: {
    read(): Promise<Record<string, Role>>;
    create(name: string, role: Role): Promise<unknown>;
  };
  readonly quota?: {
    read(bucket: string): Promise<string>;
    write(bucket: string, quota: string): Promise<unknown>;
  };
  /** A client for a bucket's settings, if the store has no S3 administrator. */
  clientOf?(bucket: string): Promise<S3>;
}

/** A private store whose buckets and users can be saved and restored. */
export class ObjectStore {
  readonly s3: S3;
  readonly iam: IAM;
  readonly #admin: Administrator;
  readonly #records: StoreRecords;
  #builtInUsers: readonly string[] = [];
  #plainKey: Record<string, string> = {};
  #instance: string | undefined;

  private constructor(
    private readonly name: StoreName,
    readonly server: LocalStore,
    private readonly issuer: string | undefined,
  ) {
    this.s3 = s3Client(server);
    this.iam = iamClient(server);
    this.#admin = administratorOf(server);
    this.#records =
      server.admin !== undefined
        ? garageRecords(server, server.admin)
        : server.backend === "iam"
          ? iamRecords(server)
          : (server.backend === "minio" ? minioRecords : cephRecords)(server);
  }

  /** @param issuer The store trusts its tokens. */
  static async start(name: StoreName = "seaweedfs", issuer?: TokenIssuer): Promise<ObjectStore> {
    const variables = name === "minio" ? await startWebhook() : {};
    const server = await (issuer?.startStore(name, variables) ??
      startLocalStore(name, undefined, undefined, variables));
    const store = new ObjectStore(name, server, issuer?.url);
    if (name === "minio") {
      // The key is the same on every server, so Secrets can store it.
      const key = await s3OnlyKey(server);
      store.#plainKey = {
        PLAIN_ACCESS_KEY_ID: key.accessKeyId,
        PLAIN_SECRET_ACCESS_KEY: key.secretAccessKey,
      };
    }
    store.#builtInUsers = await store.#users();
    store.#instance = await store.#records.readInstance?.();
    return store;
  }

  /** Configures `cosi-driver-s3`. The client endpoint is fixed because states and Secrets store it. */
  get environment(): Record<string, string> {
    return { ...driverEnvironment(this.server), S3_DRIVER_CLIENT_ENDPOINT: "https://s3.example.com" };
  }

  /** What the programs pass to a typed `s3` driver. */
  get programEnvironment(): Record<string, string> {
    return {
      STORE_ACCESS_KEY_ID: this.server.accessKeyId,
      STORE_SECRET_ACCESS_KEY: this.server.secretAccessKey,
      NOTIFICATION_TARGET: notificationTarget,
      ...this.#plainKey,
      ...(this.issuer === undefined ? {} : { TOKEN_ISSUER: this.issuer }),
    };
  }

  /** The texts that differ for each server and that a state can contain. */
  get identity(): Record<string, string> {
    const { endpoint, accessKeyId, secretAccessKey, admin } = this.server;
    const principal = createHash("sha256").update(accessKeyId).digest("hex").slice(0, 8);
    return {
      endpoint,
      ...(this.#instance === undefined ? {} : { instance: this.#instance }),
      ...(this.issuer === undefined ? {} : { issuer: this.issuer }),
      ...(admin === undefined
        ? { accessKeyId, secretAccessKey, principal }
        : { adminEndpoint: admin.endpoint, token: admin.token }),
    };
  }

  async capture(): Promise<StoreSnapshot> {
    const snapshot: Required<StoreSnapshot> = {
      name: this.name,
      identity: this.identity,
      buckets: {},
      settings: {},
      users: {},
      roles: (this.issuer === undefined ? undefined : await this.#records.roles?.read()) ?? {},
    };
    for (const bucket of await this.#admin.buckets()) {
      snapshot.buckets[bucket] = await this.#records.readTags(bucket);
      snapshot.settings[bucket] = await this.#readSettings(bucket);
    }
    for (const name of await this.#users()) snapshot.users[name] = await this.#records.readUser(name);
    return snapshot;
  }

  /** @param keys By account ID. */
  async restore(
    { identity, buckets, settings = {}, users, roles = {} }: StoreSnapshot,
    keys: ReadonlyMap<string, AccountKey> = new Map(),
  ): Promise<void> {
    for (const [bucket, tags] of Object.entries(buckets)) {
      if (settings[bucket]?.objectLock)
        await this.s3.createBucket({ Bucket: bucket, ObjectLockEnabledForBucket: true });
      else await this.#admin.createBucket(bucket);
      await this.#records.writeTags(bucket, tags);
    }
    // On Garage, the record follows the account's ID in the name.
    for (const [name, user] of Object.entries(users))
      await this.#records.createUser(name, user, keys.get(name.replace(/ .*/, "")));
    for (const [name, role] of Object.entries(roles))
      await this.#records.roles?.create(
        name,
        withIssuer(role, identity?.["issuer"] ?? "", this.issuer ?? ""),
      );
    for (const [Bucket, { versioning: Status, rules: Rules, quota, notifications }] of Object.entries(
      settings,
    )) {
      const s3 = await this.#clientOf(Bucket);
      if (Status) await s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status } });
      if (Rules) await s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: { Rules } });
      if (notifications) {
        await s3.putBucketNotificationConfiguration({
          Bucket,
          NotificationConfiguration: { QueueConfigurations: notifications },
        });
      }
      if (quota) await this.#records.quota?.write(Bucket, quota);
    }
  }

  async inventory(): Promise<string[]> {
    const { buckets, users, roles = {} } = await this.capture();
    return [
      ...Object.keys(buckets).map((name) => `bucket ${name}`),
      ...Object.entries(users).map(
        ([name, { keys, policies }]) =>
          `user ${withoutTags(name, [releaseTimeTag])} (keys: ${keys}, policies: ${Object.keys(policies).length})`,
      ),
      ...Object.entries(roles).map(([name, role]) => `role ${name} (buckets: ${bucketsOf(role).join(", ")})`),
    ].sort();
  }

  stop(): Promise<void> {
    this.s3.destroy();
    this.iam.destroy();
    return this.server.stop();
  }

  async #readSettings(Bucket: string): Promise<Settings> {
    const s3 = await this.#clientOf(Bucket);
    const lifecycle = await s3.getBucketLifecycleConfiguration({ Bucket }).catch((error: unknown) => {
      // Garage sends no error code.
      if (error instanceof Error && ["NoSuchLifecycleConfiguration", "NotFound"].includes(error.name))
        return undefined;
      throw error;
    });
    return {
      versioning: (await s3.getBucketVersioning({ Bucket })).Status,
      rules: lifecycle?.Rules,
      quota: await this.#records.quota?.read(Bucket),
      ...(this.name === "minio"
        ? {
            objectLock: await this.#hasObjectLock(Bucket),
            notifications: (await s3.getBucketNotificationConfiguration({ Bucket })).QueueConfigurations,
          }
        : {}),
    };
  }

  async #hasObjectLock(Bucket: string): Promise<boolean> {
    try {
      await this.s3.getObjectLockConfiguration({ Bucket });
      return true;
    } catch (error) {
      if (error instanceof Error && error.name === "ObjectLockConfigurationNotFoundError") return false;
      throw error;
    }
  }

  async #clientOf(bucket: string): Promise<S3> {
    return (await this.#records.clientOf?.(bucket)) ?? this.s3;
  }

  async #users(): Promise<string[]> {
    return (await this.#admin.users()).filter((name) => !this.#builtInUsers.includes(name));
  }
}

/** Replaces the issuer's URL, also inside the encoded ownership record. */
function withIssuer(role: Role, recorded: string, current: string): Role {
  const text = JSON.stringify(role)
    .replaceAll(recorded, current)
    .replace(/(?<=cosi_record\/)[\w-]+/g, (encoded) => {
      const record = Buffer.from(encoded, "base64url").toString();
      return Buffer.from(record.replaceAll(recorded, current)).toString("base64url");
    });
  return JSON.parse(text) as Role;
}

function bucketsOf({ policy }: Role): string[] {
  return [...new Set(policy.match(/(?<=arn:aws:s3:::)[a-z\d.-]+(?=["/])/g))].sort();
}
