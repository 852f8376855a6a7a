import { encryptBody } from "../../../../drivers/s3/backends/minio/encryption";
import type { OidcSettings } from "../../../../provider/contracts/extension/roles";
import { startLocalStore } from "../../../../tools/local/store";
import { driverEnvironment, type LocalStore, type Store } from "../../../../tools/local/store-access";
import { administratorOf, type AccessKey } from "../../../../tools/local/stores/administrator";
import { adminClient } from "../../../../tools/local/stores/clients";
import { garageCall } from "../../../../tools/local/stores/garage";
import { audience, openSession, type TokenIssuer } from "../../stores/token-issuer";
import { startWebhook } from "../../stores/webhook";
import { GarageProxy } from "./garage-proxy";
import { MinioAccounts, type AdminCall } from "./minio-accounts";
import { s3Request, type S3Response } from "./s3-request";
import { forwardTo, StoreProxy } from "./store-proxy";
import { elements } from "./xml";

/** `plain` is MinIO without bucket tags, which the driver manages with the S3 API alone. */
export const backends = ["minio", "garage", "plain"] as const;
export type Backend = (typeof backends)[number];
export type Server = Store & Pick<LocalStore, "admin">;
/**
 * The first three apply below `data/`, and `outside` is any access to another object. A key without `delete` may have
 * `unlock`, for `data/locks/`. A key without `outside` may have `list`, for the whole bucket.
 */
export type Right = "read" | "write" | "delete" | "unlock" | "outside" | "list";

/** A key, or a session of a role. */
export type Login = AccessKey & { readonly sessionToken?: string | undefined };

/** The cluster whose ServiceAccount tokens a store accepts. */
type Issuer = Pick<TokenIssuer, "url" | "token">;

/** Every bucket gets these objects as soon as it exists. */
export const seedObjects = ["data/seed", "tmp/seed"] as const;

/** The configuration documents that are read from each bucket, by their S3 query parameter. */
const documents = {
  minio: ["lifecycle", "policy", "tagging", "versioning", "object-lock", "notification"],
  plain: ["lifecycle", "policy", "versioning", "object-lock"],
  garage: ["lifecycle"],
} as const;
export type Documents = Partial<Record<(typeof documents)[Backend][number], string>>;

/** A bucket as the store reports it. */
export interface BucketView {
  readonly objects: readonly string[];
  readonly documents: Documents;
}

/** The administrator's access to a real store. It never goes through the driver. */
export class TestStore {
  /** Garage's bucket ids by name. The administrator's key has been given access to each of them. */
  readonly #garageIds = new Map<string, string>();
  /** By ServiceAccount. They expire, so each sequence gets new ones. */
  readonly #tokens = new Map<string, string>();

  protected constructor(
    readonly backend: Backend,
    /** As the drivers reach it. */
    readonly server: Server,
    private readonly direct: Server,
    readonly proxy: StoreProxy | undefined,
    private readonly issuer: Issuer | undefined,
    readonly garageProxy?: GarageProxy,
  ) {}

  static async start(backend: Backend, startIssuer: () => Promise<TokenIssuer>): Promise<TestStore> {
    const issuer = backend === "minio" ? await startIssuer() : undefined;
    const direct =
      issuer === undefined
        ? await startLocalStore(backend === "plain" ? "minio" : backend)
        : await issuer.startStore("minio", await startWebhook());
    const proxy =
      backend === "garage"
        ? undefined
        : await StoreProxy.start(forwardTo(direct.endpoint), backend === "minio");
    const garageProxy = direct.admin && (await GarageProxy.start(direct.admin));
    const admin = direct.admin &&
      garageProxy && { admin: { ...direct.admin, endpoint: garageProxy.endpoint } };
    return new TestStore(
      backend,
      { ...direct, ...admin, endpoint: proxy?.endpoint ?? direct.endpoint },
      direct,
      proxy,
      issuer,
      garageProxy,
    );
  }

  /** `undefined` if the store has no roles. */
  get oidc(): OidcSettings | undefined {
    return this.issuer && { issuer: this.issuer.url, audience };
  }

  /** The driver's environment. */
  get variables(): Record<string, string> {
    return {
      ...driverEnvironment(this.server),
      ...(this.backend === "plain" && { S3_DRIVER_BACKEND: "s3" }),
      ...(this.oidc && { S3_DRIVER_OIDC_ISSUER: this.oidc.issuer, S3_DRIVER_OIDC_AUDIENCE: audience }),
    };
  }

  /** Returns a function that restores the present content. Only a fake can. */
  snapshot?(): () => void;

  async buckets(): Promise<string[]> {
    const { admin, accessKeyId } = this.server;
    if (admin === undefined) return elements(await this.#request("GET", "/"), "Name");
    const buckets = await garageCall<{ id: string; globalAliases: [string] }[]>(admin, "ListBuckets");
    const nameless = buckets.filter(({ globalAliases }) => globalAliases.at(0) === undefined);
    if (nameless.length > 0)
      throw new Error(`Garage has buckets without a name: ${JSON.stringify(nameless)}`);
    for (const { id, globalAliases } of buckets) {
      if (this.#garageIds.get(globalAliases[0]) === id) continue;
      const permissions = { read: true, write: true, owner: true };
      await garageCall(admin, "AllowBucketKey", { bucketId: id, accessKeyId, permissions });
      this.#garageIds.set(globalAliases[0], id);
    }
    return buckets.map(({ globalAliases }) => globalAliases[0]);
  }

  async view(bucket: string): Promise<BucketView> {
    const read = documents[this.backend].map(async (name) => {
      const text = await this.#request("GET", `/${bucket}?${name}`);
      return [name, name === "tagging" ? sortTags(text) : text] as const;
    });
    const [objects, found] = await Promise.all([this.#objects(bucket), Promise.all(read)]);
    return { objects, documents: Object.fromEntries(found.filter(([, text]) => text !== "")) };
  }

  /** The access key IDs of the accounts, without the keys that Garage's driver keeps for itself. */
  async accounts(): Promise<string[]> {
    const { admin } = this.server;
    if (admin === undefined) return administratorOf(this.server).users();
    const keys = await garageCall<{ id: string; name: string }[]>(admin, "ListKeys");
    return keys.filter(({ name }) => !/^(admin$|cosi-bucket:|cosi-settings:)/.test(name)).map(({ id }) => id);
  }

  /** The ServiceAccount of each role, as `<namespace>/<name>`. It is empty for a role without permissions. */
  async roles(): Promise<[role: string, serviceAccount: string][]> {
    if (this.issuer === undefined) return [];
    const policies = JSON.parse(await this.#request("GET", "/minio/admin/v3/list-canned-policies")) as object;
    return Object.entries(policies)
      .filter(([name]) => name.endsWith("-role"))
      .map(([name, policy]) => {
        const [, subject = ""] =
          /"jwt:sub":\[?"system:serviceaccount:([^"]+)/.exec(JSON.stringify(policy)) ?? [];
        return [name, subject.replace(":", "/")];
      });
  }

  /** Exchanges a token of the ServiceAccount, as its Pod would. `undefined` if the store refuses it. */
  async openSession(roleArn: string, serviceAccount: string): Promise<Login | undefined> {
    const { endpoint, region } = this.direct;
    const token = this.#tokens.get(serviceAccount) ?? (await this.issuer?.token(serviceAccount));
    if (token === undefined) return undefined;
    this.#tokens.set(serviceAccount, token);
    return (
      await openSession({ roleArn, stsEndpoint: endpoint, endpoint, region }, token)
    )?.config.credentials();
  }

  /** What a key can do in a bucket. Any response but success or a denial is an error. */
  async rights(key: Login, bucket: string): Promise<Right[]> {
    const may = async (method: string, object: string) => {
      const { status, body } = await this.send(key, method, `/${bucket}/${object}`);
      if (status < 300 || status === 403) return status < 300;
      throw new Error(`${method} ${bucket}/${object} returned ${status}: ${body}`);
    };
    const rights: Right[] = [];
    if (await may("GET", seedObjects[0])) rights.push("read");
    if (await may("PUT", "data/probe")) rights.push("write");
    if (await may("DELETE", "data/probe")) rights.push("delete");
    else if (rights.includes("write")) await this.#request("DELETE", `/${bucket}/data/probe`);
    if (!rights.includes("delete") && (await may("DELETE", "data/locks/probe"))) rights.push("unlock");
    if (rights.includes("read")) {
      if (await may("GET", seedObjects[1])) rights.push("outside");
    } else if (rights.length > 0 && (await may("PUT", "probe"))) {
      rights.push("outside");
      await this.#request("DELETE", `/${bucket}/probe`);
    }
    if (rights.length > 0 && !rights.includes("outside") && (await may("GET", "?list-type=2")))
      rights.push("list");
    return rights;
  }

  async seed(bucket: string): Promise<void> {
    await Promise.all(seedObjects.map((object) => this.#request("PUT", `/${bucket}/${object}`, "data")));
  }

  async createBucket(bucket: string): Promise<void> {
    const { admin } = this.server;
    if (admin === undefined) await this.#request("PUT", `/${bucket}`);
    else await garageCall(admin, "CreateBucket", { globalAlias: bucket });
    await this.buckets();
  }

  /** Writes those of the documents that the store supports. */
  async configure(bucket: string, given: Documents): Promise<void> {
    const isLocked = (await this.view(bucket)).documents["object-lock"] !== undefined;
    for (const name of documents[this.backend]) {
      if (name === "versioning" && isLocked) continue;
      if (given[name] !== undefined) await this.#request("PUT", `/${bucket}?${name}`, given[name]);
    }
  }

  /** Deletes a bucket with its objects. */
  async deleteBucket(bucket: string): Promise<void> {
    const { admin } = this.server;
    if (admin === undefined) {
      // MinIO deletes a bucket with object lock only if it is empty.
      const isLocked = (await this.#request("GET", `/${bucket}?object-lock`)) !== "";
      if (isLocked) await this.#deleteVersions(bucket);
      await this.#request("DELETE", `/${bucket}`, "", isLocked ? {} : { "x-minio-force-delete": "true" });
      return;
    }
    await this.emptyBucket(bucket);
    await garageCall(admin, `DeleteBucket?id=${this.#garageIds.get(bucket) ?? ""}`);
  }

  /** Deletes all objects and their versions, even under retention. */
  async emptyBucket(bucket: string): Promise<void> {
    if (this.server.admin === undefined) await this.#deleteVersions(bucket);
    else
      for (const object of await this.#objects(bucket)) await this.#request("DELETE", `/${bucket}/${object}`);
  }

  async deleteAccount(accessKey: string): Promise<void> {
    const { admin } = this.server;
    if (admin === undefined) await adminClient(this.server, "minio")("DELETE", "remove-user", { accessKey });
    else await garageCall(admin, `DeleteKey?id=${accessKey}`);
  }

  /** `undefined` unless the store is MinIO with its admin API. */
  get minioAccounts(): MinioAccounts | undefined {
    return this.backend === "minio" ? new MinioAccounts((...args) => this.adminCall(...args)) : undefined;
  }

  async deleteRole(name: string): Promise<void> {
    await this.#request("DELETE", `/minio/admin/v3/remove-canned-policy?name=${name}`);
  }

  /** Deletes all buckets, accounts and records. */
  async clear(): Promise<void> {
    this.#tokens.clear();
    for (const bucket of await this.buckets()) await this.deleteBucket(bucket);
    for (const account of await this.accounts()) await this.deleteAccount(account);
    for (const name of await administratorOf(this.server).grants()) {
      if (this.backend !== "garage") {
        await adminClient(this.server, "minio")("DELETE", "remove-canned-policy", { name });
      } else if (name !== this.server.accessKeyId) await this.deleteAccount(name);
    }
  }

  protected async adminCall(...[method, route, query, body]: Parameters<AdminCall>): Promise<string> {
    const content =
      body && ("text" in body ? body.text : await encryptBody(this.direct.secretAccessKey, body.secret));
    return adminClient(this.direct, "minio")(method, route, query, content);
  }

  /** @param key `undefined` for the administrator. */
  protected send(
    key: Login | undefined,
    method: string,
    target: string,
    content = "",
    headers = {},
  ): Promise<S3Response> {
    const session = key?.sessionToken && { "x-amz-security-token": key.sessionToken };
    return s3Request({ ...this.direct, ...key }, method, target, content, { ...headers, ...session });
  }

  async #deleteVersions(bucket: string): Promise<void> {
    const listing = await this.#request("GET", `/${bucket}?versions`);
    for (const version of [...elements(listing, "Version"), ...elements(listing, "DeleteMarker")]) {
      const target = `/${bucket}/${elements(version, "Key").join()}?versionId=${elements(version, "VersionId").join()}`;
      await this.#request("DELETE", target, "", { "x-amz-bypass-governance-retention": "true" });
    }
  }

  async #objects(bucket: string): Promise<string[]> {
    return elements(await this.#request("GET", `/${bucket}?list-type=2`), "Key");
  }

  /** @returns The body, which is empty for a document that the bucket does not have. */
  async #request(method: string, target: string, content = "", headers = {}): Promise<string> {
    if (method !== "GET" && !/^\/[^/]+\/./.test(target)) this.proxy?.forget();
    const { status, body } = await this.send(undefined, method, target, content, headers);
    if (method === "GET" && status === 404) return "";
    if (status >= 300) throw new Error(`${method} ${target} returned ${status} on ${this.backend}: ${body}`);
    return body;
  }
}

/** The seed objects that the bucket's lifecycle rules will delete. They have no tags. */
export function expiringObjects({ documents: { lifecycle = "" } }: BucketView): string[] {
  const prefixes = elements(lifecycle, "Rule")
    .filter((rule) => rule.includes(">Enabled<") && rule.includes("<Days>") && !rule.includes("<Tag>"))
    .map((rule) => elements(rule, "Prefix").join(""));
  return seedObjects.filter((object) => prefixes.some((prefix) => object.startsWith(prefix)));
}

export function isPublic({ documents: { policy = "" } }: BucketView): boolean {
  return policy.includes('"Allow"');
}

/** The owner in MinIO's record. Garage's record is not read, so its buckets keep their owner in a sequence. */
export function recordedOwner(bucket: BucketView | undefined): string | undefined {
  return /<Key>cosi-owner<\/Key><Value>(\w+)/.exec(bucket?.documents.tagging ?? "")?.[1];
}

/** MinIO returns tags in a random order. */
function sortTags(xml: string): string {
  const tags = elements(xml, "Tag").map((tag) => `<Tag>${tag}</Tag>`);
  return xml.replace(tags.join(""), () => tags.toSorted().join(""));
}
