import { readFileSync } from "node:fs";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import { startLocalControlPlane, type LocalControlPlane } from "../../../../tools/local/control-plane";

/** Each stack has two namespaces. */
const namespaces = ["staging", "staging-other", "production", "production-other"];

/** The administrator's access to the Secrets of a real API server. */
export class TestCluster {
  readonly #ca: Buffer;

  private constructor(readonly controlPlane: LocalControlPlane) {
    const [, authority = ""] =
      /certificate-authority-data\W+([\w+/=]+)/.exec(readFileSync(controlPlane.kubeconfig, "utf8")) ?? [];
    this.#ca = Buffer.from(authority, "base64");
  }

  static async start(): Promise<TestCluster> {
    const cluster = new TestCluster(await startLocalControlPlane({ controllerManager: false }));
    for (const name of namespaces) await cluster.#request("POST", "", { metadata: { name } });
    return cluster;
  }

  /** The decoded data; `undefined` if the Secret does not exist. */
  async secret(namespace: string, name: string): Promise<Record<string, string> | undefined> {
    const { data } = (await this.#request("GET", `/${namespace}/secrets/${name}`)) as {
      data?: Record<string, string>;
    };
    return data && Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]));
  }

  async clear(): Promise<void> {
    for (const namespace of namespaces) await this.#request("DELETE", `/${namespace}/secrets`);
  }

  #request(method: string, path: string, body?: object): Promise<unknown> {
    const { server, token = "" } = this.controlPlane;
    const options = { method, ca: this.#ca, headers: { authorization: `Bearer ${token}` } };
    return new Promise((resolve, reject) => {
      const sent = request(`${server}/api/v1/namespaces${path}`, options, (response) => {
        const { statusCode: status = 0 } = response;
        const parse = (reply: string): unknown => {
          if (status >= 300 && status !== 404)
            throw new Error(`${method} ${path} returned ${status}: ${reply}`);
          return JSON.parse(reply);
        };
        resolve(text(response).then(parse));
      });
      sent.on("error", reject).end(JSON.stringify(body));
    });
  }
}
