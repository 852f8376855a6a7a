import { once } from "node:events";
import * as fs from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { ControlPlane } from "../../../tools/local/control-plane-access";
import { LOOPBACK_CERTIFICATE } from "../../drivers/s3/support/loopback-certificate";

export interface ApiWrite {
  readonly method: string;
  /** Without the query. */
  readonly path: string;
}

/** A write, intercepted either before it reaches the API server or before its response is returned. */
export interface ApiPoint extends ApiWrite {
  readonly stage: "before" | "after";
  /** The number of previous writes through this proxy. */
  readonly earlier: number;
  /** The raw request body. */
  readonly body: string;
}

/** An API server error: a status code and its `Status` object. */
export interface Rejection {
  readonly code: number;
  readonly reason: string;
  readonly message: string;
}

/**
 * A hook for a write. Returning a value replaces the response, throwing closes the connection, and a promise
 * delays the write.
 */
export type AtApiPoint = (point: ApiPoint) => Rejection | undefined | Promise<Rejection | undefined>;

/**
 * A proxy for a real API server, with hooks before and after every write. Reads and dry runs pass through.
 */
export class ApiProxy {
  readonly writes: ApiWrite[] = [];
  /** Total size of the responses to list and watch requests. */
  listedBytes = 0;
  at: AtApiPoint = () => undefined;
  /** Called before a read is forwarded. */
  atRead: (path: string) => void | Promise<void> = () => undefined;

  private constructor(
    private readonly plane: ControlPlane,
    private readonly server: https.Server,
    /** Path of a kubeconfig that points to the proxy. */
    readonly kubeconfig: string,
  ) {}

  /** @param folder Where the kubeconfig is written. */
  static async start(plane: ControlPlane, folder: string): Promise<ApiProxy> {
    const server = https.createServer({ ...LOOPBACK_CERTIFICATE }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const kubeconfig = `${folder}/kubeconfig-through-proxy`;
    fs.writeFileSync(kubeconfig, throughProxy(plane, port), { mode: 0o600 });
    const proxy = new ApiProxy(plane, server, kubeconfig);
    server.on("request", (request, response) => {
      proxy.#pass(request, response).catch(() => response.destroy());
    });
    return proxy;
  }

  /** The proxy's URL, which a stack records as the address of its API server. */
  get address(): string {
    return `https://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    this.server.closeAllConnections();
    this.server.close();
    await once(this.server, "close");
  }

  async #pass(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "GET", url = "/" } = request;
    const { pathname, searchParams } = new URL(url, this.plane.server);
    const body = await buffer(request);
    if (method === "GET" || searchParams.has("dryRun")) {
      if (method === "GET") await this.atRead(pathname);
      await this.#forward(request, body, response);
      return;
    }
    const earlier = this.writes.length;
    const write = { method, path: pathname };
    this.writes.push(write);
    const point = { ...write, earlier, body: body.toString() };
    const refused = await this.at({ ...point, stage: "before" });
    if (refused !== undefined) {
      refuse(response, refused);
      return;
    }
    // The client has disconnected, so treat the request as never sent.
    if (request.socket.destroyed) return;
    await this.#forward(request, body, response, () => this.at({ ...point, stage: "after" }));
  }

  /** @param done Called after the server responds, before the response is forwarded. */
  async #forward(
    { method, url, rawHeaders }: IncomingMessage,
    body: Buffer,
    response: ServerResponse,
    done: () => Rejection | undefined | Promise<Rejection | undefined> = () => undefined,
  ): Promise<void> {
    const onward = https.request(new URL(url ?? "/", this.plane.server), {
      method,
      headers: rawHeaders,
      // The certificate is self-signed, and the connection is local.
      rejectUnauthorized: false,
    });
    response.once("close", () => onward.destroy());
    onward.end(body);
    const [reply] = (await once(onward, "response")) as [IncomingMessage];
    const instead = await done();
    if (instead !== undefined) {
      reply.resume();
      refuse(response, instead);
      return;
    }
    response.writeHead(reply.statusCode ?? 502, reply.rawHeaders);
    if (method === "GET" && isCollection(url ?? "/"))
      reply.on("data", (chunk: Buffer) => (this.listedBytes += chunk.length));
    reply.pipe(response);
  }
}

function isCollection(url: string): boolean {
  return /^\/(api|apis\/[^/]+)\/[^/]+(\/namespaces\/[^/]+)?\/[^/?]+(\?|$)/.test(url);
}

function refuse(response: ServerResponse, { code, reason, message }: Rejection): void {
  const status = { kind: "Status", apiVersion: "v1", status: "Failure", reason, message, code };
  response.writeHead(code, { "content-type": "application/json" }).end(JSON.stringify(status));
}

function throughProxy({ token }: ControlPlane, port: number): string {
  const name = "through-proxy";
  const authority = Buffer.from(LOOPBACK_CERTIFICATE.cert).toString("base64");
  const server = `https://127.0.0.1:${port}`;
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server, "certificate-authority-data": authority } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  });
}
