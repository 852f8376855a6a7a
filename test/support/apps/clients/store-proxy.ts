import { EventEmitter } from "node:events";
import { createServer, request as send } from "node:http";
import { listen } from "../../echo-server";

/** An HTTP proxy on loopback that serves one host name from a local store, and refuses every other host. */
export interface StoreProxy {
  /** For `HTTP_PROXY` and `HTTPS_PROXY`. */
  readonly url: string;
  /**
   * The store's URL for clients. It has a host name, because SDKs switch to path style for an IP address. A client that
   * ignores the proxy variables and resolves `*.localhost` itself also arrives at the proxy.
   */
  readonly endpoint: string;
  /** The other hosts that clients asked for. */
  readonly refused: string[];
  /** Emits `refused` for each of them. */
  readonly events: EventEmitter;
  readonly stop: () => void;
}

export async function startStoreProxy(storeEndpoint: string): Promise<StoreProxy> {
  const store = new URL(storeEndpoint);
  const refused: string[] = [];
  const events = new EventEmitter().on("refused", (asked: string) => refused.push(asked));
  const server = createServer();
  const port = await listen(server);
  const host = `s3.localhost:${port}`;

  server.on("request", (request, response) => {
    // Signatures cover the path as it was sent, so it is not normalized.
    const [, asked = request.headers.host ?? "", path = ""] =
      /^(?:https?:\/\/([^/]*))?(.*)$/.exec(request.url ?? "") ?? [];
    if (asked !== host) {
      events.emit("refused", asked);
      response.writeHead(403).end();
      return;
    }
    const { method, headers } = request;
    const onward = send({ host: store.hostname, port: store.port, path, method, headers, agent: false });
    onward.on("response", (reply) => {
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.rawHeaders));
    });
    onward.on("error", () => response.destroy());
    request.pipe(onward);
  });
  server.on("connect", (request, socket) => {
    events.emit("refused", request.url);
    socket.on("error", () => undefined).end("HTTP/1.1 403 Forbidden\r\n\r\n");
  });

  return {
    url: `http://127.0.0.1:${port}`,
    endpoint: `http://${host}`,
    refused,
    events,
    stop() {
      server.close();
      server.closeAllConnections();
    },
  };
}
