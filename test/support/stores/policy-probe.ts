// Generates bucket policies without conditions, and finds out with real requests what a store makes of them.
import { createHash } from "node:crypto";
import * as fc from "fast-check";
import type { PolicyStatement } from "../../../provider/contracts/extension/policy-document";
import type { BucketRight } from "../../../provider/contracts/extension/policy-rights";
import { directFetch } from "../../../tools/local/direct-fetch";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf, type AccessKey } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { samples } from "../samples";

/** `member` has a policy of its own that allows it to list, read, write and delete. `stranger` has no rights. */
export type Caller = "anonymous" | "member" | "stranger";

export interface Outcome {
  readonly caller: Caller;
  readonly right: BucketRight;
  /** The object's name, or the prefix of a listing. */
  readonly object: string;
  readonly isAllowed: boolean;
}

export function principalOf(store: LocalStore, user: Caller): string {
  return `arn:aws:iam::${store.backend === "ceph" ? "" : "000000000000"}:user/${user}`;
}

/** Stands for the bucket's name in a generated policy. */
const placeholder = "BUCKET";

const actions = [
  "*",
  "*",
  "Get*",
  "*Object",
  "ListBucket",
  "GetObject",
  "PutObject",
  "DeleteObject",
  "PutBucketPolicy",
];
const ownResources = ["BUCKET", "BUCKET", "BUCKET/*", "BUCKET/*", "BUCKET/in/*", "BUCKET/*.txt"];
const otherResources = ["BUCKET*", "pho?os-*/*", "*", "*.txt", "logs/*"];

/** @param users The principals that a statement may name besides `*`. */
export function generatePolicies(users: readonly string[], seed: number, count: number): PolicyStatement[][] {
  const some = (prefix: string, values: readonly string[]) =>
    fc.uniqueArray(fc.constantFrom(...values.map((value) => prefix + value)), { minLength: 1, maxLength: 2 });
  const principals = fc.constantFrom<unknown>(
    "*",
    "*",
    { AWS: "*" },
    ...users.map((user) => ({ AWS: [user] })),
  );
  const element = (name: string, values: fc.Arbitrary<unknown>, mayBeNegated: boolean) =>
    fc
      .tuple(fc.constantFrom("", "", "", "", "", "Not"), values)
      .map(([not, value]) => [(mayBeNegated ? not : "") + name, value] as const);
  // SeaweedFS accepts only the bucket's own resources, and neither `NotPrincipal` nor `NotAction`.
  const policy = (isPortable: boolean) => {
    const statement = (...effects: string[]) =>
      fc
        .tuple(
          element("Effect", fc.constantFrom(...effects), false),
          element("Principal", principals, !isPortable),
          element("Action", some("s3:", actions), !isPortable),
          element(
            "Resource",
            some("arn:aws:s3:::", [...ownResources, ...(isPortable ? [] : otherResources)]),
            true,
          ),
        )
        .map((elements): PolicyStatement => Object.fromEntries(elements));
    const others = fc.array(statement("Deny", "Deny", "Allow"), { maxLength: 2 });
    return fc.tuple(statement("Allow"), others).map(([first, rest]) => [first, ...rest]);
  };
  return samples(fc.oneof(policy(true), policy(false)), seed, count);
}

const readObjects = ["in/read", "out/read.txt"];
const writtenObjects = ["in/written", "out/written.txt"];

export class PolicyProbe {
  bucket = "";
  #buckets = 0;
  #policy = "";

  private constructor(
    private readonly store: LocalStore,
    private readonly keys: ReadonlyMap<Caller, AccessKey | undefined>,
  ) {}

  static async start(store: LocalStore, users: readonly Caller[]): Promise<PolicyProbe> {
    const keys = new Map<Caller, AccessKey | undefined>([["anonymous", undefined]]);
    for (const user of users)
      keys.set(user, await administratorOf(store).createUser(user, user === "member" ? "photos-*" : "other"));
    const probe = new PolicyProbe(store, keys);
    await probe.#useNewBucket();
    return probe;
  }

  /** @returns The policy as the store returns it, or `undefined` if the store rejects it. */
  async put(statements: readonly PolicyStatement[]): Promise<string | undefined> {
    // If a policy has `NotResource`, SeaweedFS 4.53 also keeps applying the previous policy to keys.
    await this.#send(this.store, "DELETE", "", { policy: "" });
    const send = () => {
      const policy = JSON.stringify({ Version: "2012-10-17", Statement: statements });
      const text = policy.replaceAll(placeholder, this.bucket);
      return this.#send(this.store, "PUT", "", { policy: "" }, text).then((response) => ({
        ...response,
        text,
      }));
    };
    let response = await send();
    // An earlier policy has locked the administrator out.
    if (response.status === 403) response = await this.#useNewBucket().then(send);
    // MinIO responds to `NotAction` with an internal error.
    if (response.status === 400 || response.status === 500) return undefined;
    if (response.status >= 300) throw new Error(`PutBucketPolicy failed: ${response.body}`);
    this.#policy = response.text;
    const stored = await this.#send(this.store, "GET", "", { policy: "" });
    return stored.status === 200 ? stored.body : response.text;
  }

  /** Tries each right as each caller. No request changes the policy or the objects that are read. */
  async tryAll(): Promise<Outcome[]> {
    const requests: (readonly [BucketRight, string, string, Record<string, string>?, string?])[] = [
      ["list", "GET", "", { "max-keys": "1" }],
      ["list", "GET", "", { "max-keys": "1", prefix: "in/" }],
      ...readObjects.map((object) => ["read", "GET", object] as const),
      ...writtenObjects.map((object) => ["write", "PUT", object] as const),
      ...writtenObjects.map((object) => ["delete", "DELETE", object] as const),
      ["configure", "PUT", "", { policy: "" }, this.#policy],
    ];
    const outcomes: Outcome[] = [];
    for (const [caller, key] of this.keys) {
      for (const [right, method, object, query, body] of requests) {
        const response = await this.#send(key, method, object, query, body);
        if (response.status >= 300 && response.status !== 403)
          throw new Error(`${caller}: ${method} /${object} failed with ${response.status}: ${response.body}`);
        outcomes.push({
          caller,
          right,
          object: query?.["prefix"] ?? object,
          isAllowed: response.status < 300,
        });
      }
    }
    return outcomes;
  }

  async #useNewBucket(): Promise<void> {
    this.bucket = `photos-${++this.#buckets}`;
    const s3 = s3Client(this.store);
    await s3.createBucket({ Bucket: this.bucket });
    for (const Key of readObjects) await s3.putObject({ Bucket: this.bucket, Key, Body: "text" });
  }

  readonly #signers = new Map<AccessKey, ReturnType<ReturnType<typeof s3Client>["config"]["signer"]>>();

  /** The SDK's clients take several times as long, and send no anonymous requests. */
  async #send(key: AccessKey | undefined, method: string, object: string, query = {}, body?: string) {
    const { protocol, hostname, host } = new URL(this.store.endpoint);
    const path = `/${this.bucket}${object && `/${object}`}`;
    const digest = createHash("md5")
      .update(body ?? "")
      .digest("base64");
    // `fetch` would add a content type after the signing, and Ceph 20 denies a request with an unsigned one.
    let headers: Record<string, string> =
      method === "PUT" ? { "content-md5": digest, "content-type": "text/plain" } : {};
    if (key !== undefined) {
      const signer = this.#signers.get(key) ?? s3Client({ ...this.store, ...key }).config.signer();
      this.#signers.set(key, signer);
      const request = { method, protocol, hostname, path, query, headers: { ...headers, host }, body };
      ({ headers } = await (await signer).sign(request));
    }
    const url = `${this.store.endpoint}${path}?${new URLSearchParams(query).toString()}`;
    // MinIO sometimes closes a kept-alive connection under the next request, which a proxy reports as 502. Neither is
    // the store's decision, and every request here is idempotent.
    for (let attempt = 1; ; attempt++) {
      const isLast = attempt === 5;
      try {
        const response = await directFetch(url, { method, headers, body: body ?? null });
        const result = { status: response.status, body: await response.text() };
        if (result.status !== 502 || isLast) return result;
      } catch (error) {
        if (isLast) throw error;
      }
    }
  }
}
