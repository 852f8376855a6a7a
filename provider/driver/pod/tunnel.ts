import { once } from "node:events";
import * as net from "node:net";
import * as path from "node:path";
import type { Duplex } from "node:stream";
import { errorText } from "../../util/error-text";
import { removeFolder } from "../../util/process-group";
import { ConnectFailure } from "../connect/connect-failure";
import { createSocketPath, type SocketEndpoint } from "../connect/endpoint";
import type { Relay } from "./relay";

/** A local socket that leads to a relay, because grpc-js cannot use an existing stream. */
export interface Tunnel {
  readonly endpoint: SocketEndpoint;
  /** Why the relay closed, or `undefined` while it is open. */
  failure(): ConnectFailure | undefined;
  close(): void;
}

/**
 * The socket accepts one connection and is then removed. Nothing is left behind if the process is killed later, and
 * gRPC cannot reconnect without a new identity check. Closing that connection stops the relay.
 */
export async function openTunnel({ stream, address, closed }: Relay): Promise<Tunnel> {
  let failure: ConnectFailure | undefined;
  void closed.then((cause) => (failure = cause));
  const listener = await listenPrivately((socket) => {
    listener.close();
    splice(socket.unref(), stream);
  }).catch((error: unknown) => {
    stream.destroy();
    throw new ConnectFailure("DriverUnreachable", `cannot create a local socket: ${errorText(error)}`, {
      hint: "Set TMPDIR to a writable folder.",
    });
  });
  return {
    endpoint: { kind: "socket", address, path: listener.path },
    failure: () => failure,
    close: () => {
      listener.close();
      stream.destroy();
    },
  };
}

/** Listens on a socket in a new folder that only this user can enter. */
export async function listenPrivately(
  onConnection: (socket: net.Socket) => void,
): Promise<{ readonly path: string; readonly close: () => void }> {
  const socketPath = createSocketPath();
  const server = net.createServer((socket) => {
    // "close" follows every error.
    socket.on("error", () => undefined);
    onConnection(socket);
  });
  await once(server.listen(socketPath), "listening");
  return {
    path: socketPath,
    close: () => {
      server.close();
      removeFolder(path.dirname(socketPath));
    },
  };
}

/** Copies bytes in both directions until either side closes. */
export function splice(socket: net.Socket, stream: Duplex): void {
  socket.once("end", () => socket.destroy());
  socket.once("close", () => stream.destroy());
  stream.once("close", () => {
    socket.destroySoon();
  });
  socket.pipe(stream).pipe(socket);
}
