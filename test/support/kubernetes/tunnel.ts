import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import * as net from "node:net";

/** Forwards one local port to an API server, as `ssh -L` does. */
export class Tunnel {
  readonly #server: net.Server;
  readonly #connections = new Set<net.Socket>();
  #targetPort = 0;

  private constructor() {
    this.#server = net.createServer((connection) => {
      const onward = net.connect(this.#targetPort, "127.0.0.1");
      for (const end of [connection, onward]) this.#connections.add(end.on("error", () => undefined));
      connection.pipe(onward).pipe(connection);
    });
  }

  static async start(): Promise<Tunnel> {
    const tunnel = new Tunnel();
    await once(tunnel.#server.listen(0, "127.0.0.1"), "listening");
    return tunnel;
  }

  /** Leads to the server of a kubeconfig file from now on, and returns the path of a copy that uses the tunnel. */
  to(kubeconfig: string): string {
    const { port } = this.#server.address() as net.AddressInfo;
    const text = readFileSync(kubeconfig, "utf8").replace(/(?<=https:\/\/127\.0\.0\.1:)\d+/, (own) => {
      this.#targetPort = Number(own);
      return String(port);
    });
    writeFileSync(`${kubeconfig}-tunnel`, text, { mode: 0o600 });
    return `${kubeconfig}-tunnel`;
  }

  async stop(): Promise<void> {
    for (const connection of this.#connections) connection.destroy();
    await once(this.#server.close(), "close");
  }
}
