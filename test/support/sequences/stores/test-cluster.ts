import { readFileSync } from "node:fs";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import { apiVersion } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { TokenIssuer } from "../../stores/token-issuer";

/** Each stack has two namespaces. */
const namespaces = ["staging", "staging-other", "production", "production-other"];

const collections = ["bucketaccesses", "bucketclaims", "buckets", "bucketaccessclasses", "bucketclasses"];

/** The decoded data of each Secret, by `<namespace>/<name>`. */
export type Secrets = ReadonlyMap<string, Readonly<Record<string, string>>>;

export interface Cluster {
  /** The environment with which a run reaches it. */
  readonly variables: Readonly<Record<string, string>>;
  secrets(): Promise<Secrets>;
  createSecret(namespace: string, name: string, data: Readonly<Record<string, string>>): Promise<void>;
  editSecret(namespace: string, name: string, data: Readonly<Record<string, string>>): Promise<void>;
  /** As `kubectl patch --type=merge` and `kubectl delete`. */
  request(method: "PATCH" | "DELETE", path: string, patch?: object): Promise<void>;
  clear(): Promise<void>;
  /** Returns a function that restores the present content. Only a fake can. */
  snapshot?(): () => void;
}

/** The administrator's access to a real API server. */
export class TestCluster implements Cluster {
  readonly #ca: Buffer;

  private constructor(readonly issuer: TokenIssuer) {
    const [, authority = ""] =
      /certificate-authority-data\W+([\w+/=]+)/.exec(readFileSync(issuer.plane.kubeconfig, "utf8")) ?? [];
    this.#ca = Buffer.from(authority, "base64");
  }

  static async start(): Promise<TestCluster> {
    const cluster = new TestCluster(await TokenIssuer.start());
    for (const name of namespaces)
      await cluster.#request("POST", "/api/v1/namespaces", { metadata: { name } });
    return cluster;
  }

  get variables(): Record<string, string> {
    return { KUBECONFIG: this.issuer.plane.kubeconfig };
  }

  async secrets(): Promise<Secrets> {
    const secrets = new Map<string, Record<string, string>>();
    for (const namespace of namespaces) {
      const { items } = (await this.#request("GET", `/api/v1/namespaces/${namespace}/secrets`)) as {
        items: { metadata: { name: string }; data?: Record<string, string> }[];
      };
      for (const { metadata, data = {} } of items) {
        const decoded = Object.entries(data).map(([key, value]) => [key, atob(value)] as const);
        secrets.set(`${namespace}/${metadata.name}`, Object.fromEntries(decoded));
      }
    }
    return secrets;
  }

  async createSecret(namespace: string, name: string, data: Readonly<Record<string, string>>): Promise<void> {
    await this.#request("POST", `/api/v1/namespaces/${namespace}/secrets`, {
      metadata: { name },
      stringData: data,
    });
  }

  async editSecret(namespace: string, name: string, data: Readonly<Record<string, string>>): Promise<void> {
    await this.#request("PATCH", `/api/v1/namespaces/${namespace}/secrets/${name}`, { stringData: data });
  }

  async request(method: "PATCH" | "DELETE", path: string, patch?: object): Promise<void> {
    await this.#request(method, path, patch);
  }

  async clear(): Promise<void> {
    const kinds = [["/api/v1", "secrets"], ...collections.map((plural) => [`/apis/${apiVersion}`, plural])];
    for (const [root = "", plural = ""] of kinds) {
      const { items = [] } = (await this.#request("GET", `${root}/${plural}`)) as {
        items?: KubernetesObject[];
      };
      for (const { namespace, name } of items.map(({ metadata }) => metadata)) {
        const path = `${root}${namespace === undefined ? "" : `/namespaces/${namespace}`}/${plural}/${name}`;
        await this.#request("PATCH", path, { metadata: { finalizers: null } });
        await this.#request("DELETE", path);
      }
    }
  }

  #request(method: string, path: string, body?: object): Promise<unknown> {
    const { server, token = "" } = this.issuer.plane;
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const options = {
      method,
      ca: this.#ca,
      headers: { authorization: `Bearer ${token}`, "content-type": type },
    };
    return new Promise((resolve, reject) => {
      const sent = request(`${server}${path}`, options, (response) => {
        const { statusCode: status = 0 } = response;
        const parse = (reply: string): unknown => {
          if (status >= 300 && status !== 404)
            throw new Error(`${method} ${path} returned ${status}: ${reply}`);
          return status === 404 ? {} : JSON.parse(reply);
        };
        resolve(text(response).then(parse));
      });
      sent.on("error", reject).end(JSON.stringify(body));
    });
  }
}
