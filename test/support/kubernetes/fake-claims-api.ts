import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import * as os from "node:os";
import * as path from "node:path";

const reasons = { 403: "Forbidden", 404: "NotFound", 410: "Expired" } as const;
const pageSize = 2;

/** A fake API server that only lists claims and related objects, in pages of two. */
export class FakeClaimsApi {
  readonly uid = "0b0d7c1e-5a57-4a0c-8f55-6f1f6a3c2d10";
  /** The objects by their kind's plural. Other kinds are not served. */
  readonly lists: Record<string, object[]> = { buckets: [], bucketclaims: [], bucketaccesses: [] };
  /** Fails the requests whose URL contains `path`. */
  fault: { readonly path: string; readonly code: keyof typeof reasons } | undefined;
  readonly kubeconfig = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "claims-api-")), "kubeconfig");
  readonly server = createServer(({ url = "" }, response) => {
    const failure = this.fault !== undefined && url.includes(this.fault.path) ? this.fault.code : undefined;
    const body = failure === undefined ? this.#bodyOf(new URL(url, this.url)) : undefined;
    const code = failure ?? 404;
    const status = { kind: "Status", status: "Failure", code, reason: reasons[code], message: "rejected" };
    response.writeHead(body ? 200 : code, { "content-type": "application/json" });
    response.end(JSON.stringify(body ?? status));
  });

  static async start(): Promise<FakeClaimsApi> {
    const api = new FakeClaimsApi();
    await once(api.server.listen(0, "127.0.0.1"), "listening");
    const config = {
      apiVersion: "v1",
      "current-context": "fake",
      contexts: [{ name: "fake", context: { cluster: "fake" } }],
      clusters: [{ name: "fake", cluster: { server: api.url } }],
    };
    fs.writeFileSync(api.kubeconfig, JSON.stringify(config));
    return api;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  stop(): void {
    this.server.close().closeAllConnections();
    fs.rmSync(path.dirname(this.kubeconfig), { recursive: true });
  }

  #bodyOf({ pathname, searchParams }: URL): object | undefined {
    const last = path.posix.basename(pathname);
    if (last === "kube-system") return { metadata: { name: last, uid: this.uid } };
    if (last === "objectbucket.io")
      return this.lists["objectbuckets"] && { versions: [{ groupVersion: `${last}/v1alpha1` }] };
    const all = this.lists[last];
    if (all === undefined) return undefined;
    const end = Number(searchParams.get("continue")) + pageSize;
    return {
      metadata: { continue: end < all.length ? String(end) : "" },
      items: all.slice(end - pageSize, end),
    };
  }
}
