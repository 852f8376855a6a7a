import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

/** A fake S3 API on loopback that stores objects and enforces per-key permissions. */
export class FakeStore {
  /** The bucket of each valid key, or `*` for all buckets. */
  readonly keys = new Map<string, string>();
  /** `bucket/key` of each object. */
  readonly objects = new Set<string>();
  /** Buckets created with granted keys. */
  readonly created = new Set<string>();
  /** Buckets that were deleted with their objects. */
  readonly deleted = new Set<string>();
  /** Returns false for a bucket that is reported as missing to every key. */
  isVisible: (bucket: string) => boolean = () => true;
  /** Every key may create buckets. */
  allowsCreateBucket = false;
  /** Every key may delete buckets created with granted keys. */
  allowsDeleteBucket = false;
  /** The number of bucket deletions that fail before one succeeds. */
  busyRemovals = 0;
  /**
   * Simulates eventual consistency: the number of initial requests for which a key is unknown. Lists and object reads
   * are counted separately, because different nodes may serve them.
   */
  keyDelayRequests = 0;
  /** Keys may put and delete objects, and neither list nor read. */
  isWriteOnly = false;
  /** Keys may list and read, and put nothing. */
  isReadOnly = false;
  /** Bucket creation succeeds but returns an error. */
  losesResponses = false;
  /** Returns true for requests that get no response, as if dropped by a firewall. */
  isSilent: (method: string, object: string) => boolean = () => false;
  /** Overrides the response to bucket creation. */
  createBucketResponse: ((keyId: string) => string) | undefined;
  /** Overwritten and deleted objects are kept as versions. */
  keepsVersions = false;
  /** Keys may delete versions permanently. */
  allowsDeleteVersions = true;
  readonly #versions = new Map<string, Set<string>>();
  #lastVersion = 0;
  readonly #requestCounts = new Map<string, number>();
  readonly #server = createServer((request, response) => {
    request.resume();
    this.#answer(request.method ?? "", request.url ?? "", request.headers.authorization ?? "", response);
  });

  async start(): Promise<this> {
    this.#server.listen(0, "127.0.0.1");
    await once(this.#server, "listening");
    return this;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  isEmpty(bucket: string): boolean {
    const held = [...this.objects, ...this.#versions.keys()];
    return !held.some((object) => object.startsWith(`${bucket}/`));
  }

  /** Deletes a bucket with its objects. */
  drop(bucket: string): void {
    this.deleted.add(bucket);
    this.empty(bucket);
  }

  empty(bucket: string): void {
    for (const object of this.objects) if (object.startsWith(`${bucket}/`)) this.objects.delete(object);
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
    await once(this.#server, "close");
  }

  #answer(method: string, url: string, authorization: string, response: ServerResponse): void {
    const { pathname, searchParams } = new URL(url, this.endpoint);
    const [, bucket = "", key = ""] = pathname.split("/");
    if (this.isSilent(method, `${bucket}/${key}`)) return;
    const keyId = /Credential=([^/]+)\//.exec(authorization)?.[1] ?? "";
    const allowed = this.keys.get(keyId);
    if (allowed === undefined || (method === "GET" && this.#isLate(`${keyId} ${key === ""}`))) {
      refuse(response, 403, "InvalidAccessKeyId");
      return;
    }
    if (key === "" && method === "PUT" && this.createBucketResponse !== undefined) {
      refuse(response, 400, "InvalidRequest", this.createBucketResponse(keyId));
      return;
    }
    if (key === "" && (method === "PUT" || method === "DELETE")) {
      this.#createOrDelete(method, bucket, allowed === "*", response);
      return;
    }
    if (!this.isVisible(bucket)) {
      refuse(response, 404, "NoSuchBucket");
      return;
    }
    if ((allowed !== "*" && allowed !== bucket) || (this.isWriteOnly && method === "GET")) {
      refuse(response, 403, "AccessDenied");
      return;
    }
    if (this.deleted.has(bucket)) {
      refuse(response, 404, "NoSuchBucket");
      return;
    }
    if (this.isReadOnly && method === "PUT") {
      refuse(response, 403, "AccessDenied");
      return;
    }
    const object = `${bucket}/${key}`;
    const version = searchParams.get("versionId");
    if (version !== null && !this.allowsDeleteVersions) {
      refuse(response, 403, "AccessDenied");
      return;
    }
    if (key === "" && method === "GET") {
      response.writeHead(200).end(`<ListBucketResult><Name>${bucket}</Name></ListBucketResult>`);
    } else if (method === "PUT") {
      this.objects.add(object);
      response.writeHead(200, this.#newVersion(object)).end();
    } else if (method === "DELETE") {
      this.objects.delete(object);
      if (version === null) {
        const marker = this.keepsVersions ? { "x-amz-delete-marker": "true" } : {};
        response.writeHead(204, { ...marker, ...this.#newVersion(object) }).end();
      } else {
        this.#forget(object, version);
        response.writeHead(204).end();
      }
    } else if (this.objects.has(object)) response.writeHead(200).end(key);
    else refuse(response, 404, "NoSuchKey");
  }

  #newVersion(object: string): Record<string, string> {
    if (!this.keepsVersions) return {};
    const version = `v${++this.#lastVersion}`;
    this.#versions.set(object, new Set([...(this.#versions.get(object) ?? []), version]));
    return { "x-amz-version-id": version };
  }

  #forget(object: string, version: string): void {
    const versions = this.#versions.get(object);
    versions?.delete(version);
    if (versions?.size === 0) this.#versions.delete(object);
  }

  #isLate(question: string): boolean {
    const asked = this.#requestCounts.get(question) ?? 0;
    this.#requestCounts.set(question, asked + 1);
    return asked < this.keyDelayRequests;
  }

  #createOrDelete(
    method: "PUT" | "DELETE",
    bucket: string,
    isMighty: boolean,
    response: ServerResponse,
  ): void {
    const lets = method === "PUT" ? this.allowsCreateBucket : this.allowsDeleteBucket;
    if (!lets && !isMighty) refuse(response, 403, "AccessDenied");
    else if (method === "PUT") {
      this.created.add(bucket);
      if (this.losesResponses) refuse(response, 500, "InternalError");
      else response.writeHead(200).end();
    } else if (this.busyRemovals > 0) {
      this.busyRemovals--;
      refuse(response, 500, "InternalError");
    } else if (this.created.delete(bucket)) response.writeHead(204).end();
    else refuse(response, 404, "NoSuchBucket");
  }
}

function refuse(response: ServerResponse, code: number, name: string, message = name): void {
  response
    .writeHead(code, { "content-type": "application/xml" })
    .end(`<Error><Code>${name}</Code><Message>${message}</Message></Error>`);
}
