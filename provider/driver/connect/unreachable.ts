import * as fs from "node:fs/promises";
import * as net from "node:net";
import type { Endpoint } from "./endpoint";

/** In milliseconds. Local connections succeed or fail immediately. */
const probeTimeout = 500;

export interface Unreachable {
  readonly why: string;
  readonly hint?: string;
}

/**
 * Diagnoses a connection timeout, because gRPC does not report its cause.
 *
 * @returns `undefined` if the socket does not exist.
 */
export async function whyUnreachable(endpoint: Endpoint): Promise<Unreachable | undefined> {
  if (endpoint.kind === "network") {
    const host = endpoint.host.replace(/^\[|\]$/g, "");
    return { why: describeError(await probeConnection({ host, port: endpoint.port })) };
  }
  const { path } = endpoint;
  // Not `statSync`: see socket-access.ts.
  const found = await fs.stat(path).catch((error: unknown) => error as NodeJS.ErrnoException);
  if (found instanceof Error) return found.code === "ENOENT" ? undefined : unreachable(found);
  if (found.isSocket()) return unreachable(await probeConnection({ path }));
  return {
    why: `it is a ${found.isDirectory() ? "folder" : "file"}, not a socket`,
    hint: "Remove it and start the driver, or correct the Driver's endpoint.",
  };
}

const denied = new Set(["EACCES", "EPERM"]);
const permissionHint =
  "Give the user that runs pulumi access to the socket and its folders, for example with mode 0660 and a shared group.";

function unreachable(fault: NodeJS.ErrnoException): Unreachable {
  return { why: describeError(fault), ...(denied.has(fault.code ?? "") ? { hint: permissionHint } : {}) };
}

/** For a host with several addresses, Node's error has a code but no message. */
function describeError({ message, code = "" }: NodeJS.ErrnoException): string {
  return message === "" ? code : message;
}

/** Always returns an error: if the connection succeeds, the server does not speak gRPC. */
function probeConnection(options: net.NetConnectOpts): Promise<NodeJS.ErrnoException> {
  return new Promise((resolve) => {
    const socket = net.connect({ ...options, timeout: probeTimeout });
    const end = (fault: Error): void => {
      socket.destroy();
      resolve(fault);
    };
    socket.on("error", end);
    socket.once("timeout", () => {
      end(new Error("timed out"));
    });
    socket.once("connect", () => {
      end(new Error("the server accepts connections but does not respond to gRPC"));
    });
  });
}
