import { once } from "node:events";
import { type IncomingHttpHeaders, type IncomingMessage, createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { documentOf, StaleReads } from "../../stores/stale-reads";

export interface StoreRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer | string;
}

export interface StoreReply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer | string;
}

type Forward = (request: StoreRequest) => Promise<StoreReply>;

export function forwardTo(endpoint: string): Forward {
  const { hostname, port } = new URL(endpoint);
  return async ({ method, url, headers, body }) => {
    const sent = request({ hostname, port, method, path: url, headers }).end(body);
    const [reply] = (await once(sent, "response")) as [IncomingMessage];
    return { status: reply.statusCode ?? 502, headers: reply.headers, body: await buffer(reply) };
  };
}

/** A proxy through which the drivers reach a store. It returns stale reads only on request. */
export class StoreProxy {
  endpoint = "";
  #stale = new StaleReads<StoreReply>();

  private constructor(
    private readonly forward: Forward,
    private readonly hasTags: boolean,
  ) {}

  /**
   * It does not keep the process alive.
   *
   * @param hasTags False rejects bucket tags, as Cloudflare R2 does.
   */
  static async start(forward: Forward, hasTags: boolean): Promise<StoreProxy> {
    const proxy = new StoreProxy(forward, hasTags);
    const server = createServer((message, response) => {
      const { method = "", url = "", headers } = message;
      buffer(message)
        .then((body) => proxy.answer({ method, url, headers, body }))
        .then(
          (reply) => response.writeHead(reply.status, reply.headers).end(reply.body),
          () => response.destroy(),
        );
    });
    server.keepAliveTimeout = 0;
    server.on("connection", (socket) => socket.unref());
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    proxy.endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return proxy;
  }

  answer(given: StoreRequest): Promise<StoreReply> {
    const { method, url } = given;
    if (this.hasTags || documentOf(url) !== "tagging")
      return this.#stale.answer(url.split(/[/?]/)[1] ?? "", method, url, () => this.forward(given));
    const body = "<Error><Code>NotImplemented</Code><Message>Tagging is not implemented</Message></Error>";
    return Promise.resolve({ status: 501, headers: {}, body });
  }

  /** Until {@link settle}, the first reads of each setting return its previous value, and so do some after each write. */
  startStaleReads(seed: number): void {
    this.#stale.randomize(seed, 3);
    // The driver does not expect MinIO to return the ownership record of an earlier run.
    this.#stale.serveStale(/ (?!tagging)/, [true, true]);
  }

  settle(): void {
    this.#stale.pattern = () => [];
    this.#stale.settle();
  }

  /** Call after a change that bypasses the proxy. */
  forget(): void {
    this.#stale = new StaleReads();
  }
}
