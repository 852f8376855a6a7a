import * as fs from "node:fs/promises";
import * as net from "node:net";
import type { Endpoint } from "./endpoint";

/** In milliseconds. Local connections succeed or fail immediately. */
const patience = 500;

export interface Unreachable {
  readonly why: string;
  readonly next?: string;
}

/**
 * Diagnoses a connection timeout, because gRPC does not report its cause.
 *
 * @returns `undefined` if the socket does not exist.
 */
export async function whyUnreachable(endpoint: Endpoint): Promise<Unreachable | undefined> {
  if (endpoint.kind === "network") {
    const host = endpoint.host.replace(/^\[|\]$/g, "");
    return { why: wordsOf(await faultOfConnection({ host, port: endpoint.port })) };
  }
  const { path } = endpoint;
  // Not `statSync`: see socket-access.ts.
  const found = await fs.stat(path).catch((error: unknown) => error as NodeJS.ErrnoException);
  if (found instanceof Error) return found.code === "ENOENT" ? undefined : unreachable(found);
  if (found.isSocket()) return unreachable(await faultOfConnection({ path }));
  return {
    why: `it is a ${found.isDirectory() ? "folder" : "file"}, not a socket`,
    next: "remove what is there and start the driver, or correct the endpoint of the Driver, then run the command again",
  };
}

const denied = new Set(["EACCES", "EPERM"]);
const permit =
  "give the user that runs pulumi the right to enter the folders of the socket and to write to it (mode 0660 and a common " +
  "group), or run pulumi as a user who has it, then run the command again";

function unreachable(fault: NodeJS.ErrnoException): Unreachable {
  return { why: wordsOf(fault), ...(denied.has(fault.code ?? "") ? { next: permit } : {}) };
}

/** For a host with several addresses, Node's error has a code but no message. */
function wordsOf({ message, code = "" }: NodeJS.ErrnoException): string {
  return message === "" ? code : message;
}

/** Always returns an error: if the connection succeeds, the server does not speak gRPC. */
function faultOfConnection(options: net.NetConnectOpts): Promise<NodeJS.ErrnoException> {
  return new Promise((resolve) => {
    const socket = net.connect({ ...options, timeout: patience });
    const end = (fault: Error): void => {
      socket.destroy();
      resolve(fault);
    };
    socket.on("error", end);
    socket.once("timeout", () => {
      end(new Error("no answer"));
    });
    socket.once("connect", () => {
      end(new Error("the connection is open, but no gRPC is spoken on it"));
    });
  });
}
