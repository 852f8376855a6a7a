import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";

/** A TCP address or a Unix socket. Only the latter can cross into another network namespace. */
export type Address = { readonly host: string; readonly port: number } | { readonly path: string };

/**
 * Passes each connection to one address on to another.
 *
 * @param to - A function is called for each connection.
 * @returns a function that closes the relay and its connections.
 */
export async function startRelay(from: Address, to: Address | (() => Promise<Address>)): Promise<() => void> {
  const options = { allowHalfOpen: true, noDelay: true };
  const open = new Set<Socket>();
  const forward = (source: Socket, target: Socket) => {
    open.add(source);
    source.on("error", () => target.destroy()).on("close", () => open.delete(source));
    source.pipe(target);
  };
  const accept = async (client: Socket) => {
    const address = typeof to === "function" ? await to() : to;
    if (client.destroyed) return;
    const upstream = connect({ ...address, ...options });
    forward(client, upstream);
    forward(upstream, client);
  };
  const server = createServer(options, (client) => {
    accept(client.on("error", () => undefined)).catch(() => client.destroy());
  });
  // The two sides may run as different users. The folder of a socket restricts the access.
  await once(server.listen("path" in from ? { ...from, writableAll: true } : from), "listening");
  return () => {
    server.close();
    for (const socket of open) socket.destroy();
  };
}
