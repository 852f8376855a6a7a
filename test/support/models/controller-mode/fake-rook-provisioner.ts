import { hash } from "node:crypto";
import { accountUserName } from "../../../../drivers/s3/core/user-names";
import { billionthsOf } from "../../../../provider/util/quantity";
import type { LocalStore } from "../../../../tools/local/store-access";
import { s3Client } from "../../../../tools/local/stores/clients";
import type { Grant, StoreDriver } from "../../stores/store-driver";

type StringMap = Readonly<Record<string, string>>;

export interface ProvisionerRequest {
  readonly bucketName: string;
  readonly userId: string;
  readonly parameters?: StringMap;
  readonly additionalConfig?: StringMap;
}

const quotas = ["maxObjects", "maxSize"];
/** Rook's defaults, and `bucketOwner`, which an administrator has to allow. */
const forbiddenKeys = ["bucketMaxObjects", "bucketMaxSize", "bucketPolicy", "bucketLifecycle"];

/**
 * The part of a bucket operator that changes the store. Buckets, objects and keys are real. Like Rook, it takes over
 * any existing bucket, purges on delete, and publishes no region. Quotas are recorded but not enforced.
 */
export class FakeRookProvisioner {
  /** The `additionalConfig` in force, by bucket. */
  readonly applied = new Map<string, StringMap>();
  /** Awaited before every provision, so that a test can hold the operator back. */
  beforeProvision: () => Promise<unknown> = () => Promise.resolve();
  /** By `<bucket>/<user>`. */
  readonly #keys = new Map<string, Grant>();
  readonly #owners = new Map<string, string>();

  constructor(
    private readonly store: LocalStore,
    private readonly driver: StoreDriver,
  ) {}

  async provision(request: ProvisionerRequest) {
    await this.beforeProvision();
    const { bucketName } = request;
    const userId = userOf(request);
    const s3 = s3Client(this.store);
    const { Buckets = [] } = await s3.listBuckets({});
    if (!Buckets.some(({ Name }) => Name === bucketName)) await s3.createBucket({ Bucket: bucketName });
    const previous = this.#owners.get(bucketName) ?? userId;
    if (previous !== userId) await this.revoke({ bucketName, userId: previous });
    this.#owners.set(bucketName, userId);
    return this.grant(request);
  }

  async grant(request: ProvisionerRequest) {
    const { bucketName, parameters = {}, additionalConfig = {} } = request;
    const cephUser = userOf(request);
    const id = `${bucketName}/${cephUser}`;
    const key = this.#keys.get(id) ?? (await this.driver.grant(bucketName, accountOf(id)));
    this.#keys.set(id, key);
    this.applied.set(bucketName, additionalConfig);
    const { hostname, port } = new URL(key.endpoint);
    return {
      endpoint: {
        bucketHost: hostname,
        bucketPort: Number(port || 443),
        bucketName,
        region: "",
        additionalConfig,
      },
      additionalState: { cephUser, objectStoreName: parameters["objectStoreName"] ?? "" },
      accessKeyId: key.accessKeyId,
      secretAccessKey: key.secretAccessKey,
    };
  }

  async revoke({ bucketName, userId }: ProvisionerRequest): Promise<void> {
    const id = `${bucketName}/${userId}`;
    const { name } = await this.driver.client.getInfo();
    await this.driver.client.revoke(bucketName, accountUserName(name, accountOf(id)));
    this.#keys.delete(id);
  }

  async delete(request: ProvisionerRequest): Promise<void> {
    await this.revoke(request);
    const s3 = s3Client(this.store);
    const Bucket = request.bucketName;
    if (!((await s3.listBuckets({})).Buckets ?? []).some(({ Name }) => Name === Bucket)) return;
    for (const { Key } of (await s3.listObjectsV2({ Bucket })).Contents ?? [])
      await s3.deleteObject({ Bucket, Key });
    await s3.deleteBucket({ Bucket });
  }
}

function accountOf(id: string): string {
  return `obc-${hash("sha256", id).slice(0, 16)}`;
}

/** @throws if any key is invalid, which rejects the whole configuration. */
function userOf({ userId, additionalConfig = {} }: ProvisionerRequest): string {
  for (const [key, value] of Object.entries(additionalConfig)) {
    if (forbiddenKeys.includes(key) || (quotas.includes(key) && billionthsOf(value) === undefined))
      throw new Error(`invalid additionalConfig key ${key}`);
  }
  return additionalConfig["bucketOwner"] ?? userId;
}
