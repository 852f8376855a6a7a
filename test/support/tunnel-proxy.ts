import { createServer, type IncomingMessage, type Server } from "node:http";
import { connect, type Socket } from "node:net";
import { listen } from "./echo-server";

/** An HTTP CONNECT proxy, for a kubeconfig's `proxy-url` or `HTTPS_PROXY`. */
export class TunnelProxy {
  /** The requested destinations, as `host:port`. */
  readonly requested: string[] = [];
  url = "";
  readonly #open = new Set<Socket>();
  readonly #server: Server = createServer();

  /** @param portOf Returns the local port for every tunnel. Defaults to the requested port. */
  static async start(portOf?: () => number): Promise<TunnelProxy> {
    const proxy = new TunnelProxy();
    proxy.#server.on("connect", (request: IncomingMessage, client: Socket) => {
      const target = request.url ?? "";
      proxy.requested.push(target);
      const { hostname, port } = new URL(`http://${target}`);
      const answer = (): void => {
        client.write("HTTP/1.1 200 Connection established\r\n\r\n");
        client.pipe(upstream).pipe(client);
      };
      const upstream =
        portOf === undefined
          ? connect(Number(port), hostname, answer)
          : connect(portOf(), "127.0.0.1", answer);
      for (const socket of [client, upstream]) {
        proxy.#open.add(socket);
        socket.on("error", () => undefined);
      }
    });
    proxy.url = `http://127.0.0.1:${await listen(proxy.#server)}`;
    return proxy;
  }

  stop(): void {
    for (const socket of this.#open) socket.destroy();
    this.#server.close();
  }
}
