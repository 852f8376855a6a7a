import { type Answer, type StoreRequest, storeError } from "./fake-store";
import { type SmallBucket, SmallStore } from "./small-store";

/** The ways in which stores differ from Amazon S3. */
export interface Traits {
  /** `rejected`: only the write is not implemented. `dropped`: it succeeds without effect. */
  tags: "kept" | "none" | "rejected" | "dropped";
  /** CreateBucket succeeds for an existing bucket. */
  createsTwice: boolean;
  /** DeleteBucket deletes the objects too, and a listing of versions is always empty. */
  deletesObjects: boolean;
}

const OK = { status: 200, body: "" };

/** An in-memory fake of a store that has only an S3 API. */
export class FakeHostedStore {
  readonly traits: Traits = { tags: "none", createsTwice: true, deletesObjects: true };
  readonly #small = new SmallStore();
  readonly buckets: Map<string, SmallBucket & { lifecycle?: string; policy?: string }> = this.#small.buckets;

  answer(request: StoreRequest): Answer {
    const { method, url, action, body } = request;
    const { tags, createsTwice, deletesObjects } = this.traits;
    const { pathname, searchParams: query } = new URL(url, "http://store");
    const bucket = this.buckets.get(pathname.split("/")[1] ?? "");
    const lacksTags = tags === "none" || (tags === "rejected" && method === "PUT");
    if (action !== undefined || (query.has("tagging") && lacksTags)) return storeError(501, "NotImplemented");
    if (bucket === undefined) return this.#small.answer(request);
    if (query.has("tagging") && method === "PUT" && tags === "dropped") return OK;
    if (query.has("list-type") || (query.has("versions") && deletesObjects)) {
      const contents = bucket.keys.map((key) => `<Contents><Key>${key}</Key></Contents>`);
      return { status: 200, body: `<ListBucketResult>${contents.join("")}</ListBucketResult>` };
    }
    for (const [name, unset] of [
      ["lifecycle", "NoSuchLifecycleConfiguration"],
      ["policy", "NoSuchBucketPolicy"],
    ] as const) {
      if (!query.has(name)) continue;
      if (method === "GET")
        return bucket[name] ? { status: 200, body: bucket[name] } : storeError(404, unset);
      bucket[name] = body;
      return OK;
    }
    if (query.size === 0 && method === "PUT" && createsTwice) return OK;
    if (query.size === 0 && method === "DELETE" && deletesObjects) bucket.keys = [];
    return this.#small.answer(request);
  }
}
