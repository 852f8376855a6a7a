import type { LocalControlPlane } from "../../../tools/local/control-plane";
import { directFetch } from "../../../tools/local/direct-fetch";

/** The API server creates some of these after it is ready. */
const systemKeys = /\/kube-system\/|^\/registry\/namespaces\/kube-/;

/** Reads and writes the storage of an API server directly, so neither finalizers nor admission apply. */
export class Etcd {
  constructor(private readonly plane: LocalControlPlane) {}

  async put(key: string, object: object): Promise<void> {
    await this.#call("put", { key: base64(key), value: base64(JSON.stringify(object)) });
  }

  /** Returns a function that deletes every object that is created from now on. */
  async checkpoint(): Promise<() => Promise<void>> {
    const initial = new Set(await this.#keys());
    return async () => {
      for (const key of await this.#keys())
        if (!initial.has(key) && !systemKeys.test(key)) await this.#call("deleterange", { key: base64(key) });
    };
  }

  async #keys(): Promise<string[]> {
    const range = { key: base64("/registry/"), range_end: base64("/registry0"), keys_only: true };
    const { kvs } = (await this.#call("range", range)) as { kvs: { key: string }[] };
    return kvs.map(({ key }) => Buffer.from(key, "base64").toString());
  }

  async #call(method: string, request: object): Promise<unknown> {
    const body = JSON.stringify(request);
    const response = await directFetch(`${this.plane.etcdUrl}/v3/kv/${method}`, { method: "POST", body });
    const text = await response.text();
    if (!response.ok) throw new Error(`etcd rejected the ${method} ${body}: ${text}`);
    return JSON.parse(text);
  }
}

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}
