import { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import type { WebSocket } from "ws";
import { isRecord, tryParseJson } from "../util/values";
import type { ApiConnection } from "./api-connection";
import type { HttpResponse } from "./response";

type Socket = Pick<
  WebSocket,
  "on" | "once" | "OPEN" | "pause" | "ping" | "readyState" | "resume" | "send" | "terminate"
>;

/** Version 5 only adds closing stdin separately, and port forwarding rejects it. */
const subprotocol = "v4.channel.k8s.io";

/** The first byte of a message is its channel. */
interface Channels {
  readonly output: number;
  readonly errors: number;
  readonly status?: number;
  /** The first message of each channel is the port number. */
  readonly startWithPort?: boolean;
}

const inputChannel = 0;
const execChannels: Channels = { output: 1, errors: 2, status: 3 };
const portChannels: Channels = { output: 0, errors: 1, startWithPort: true };
/** Keeps load balancers from closing an idle stream. */
const pingIntervalMs = 15_000;
const maximumDiagnosticsLength = 2_000;

/** The stdin and stdout of a command in a container, or a forwarded connection. It does not keep the process alive. */
export interface ExecStream extends Duplex {
  /** Resolves when the connection closes, with the error output and failure status, if any. */
  readonly exited: Promise<string>;
}

// Not exported, so that the package's declarations do not need @types/ws.
class WebSocketStream extends Duplex implements ExecStream {
  readonly exited: Promise<string>;
  readonly #socket: Socket;
  #diagnostics = "";

  constructor(socket: Socket, channels: Channels) {
    super();
    this.#socket = socket;
    const pings = setInterval(() => {
      if (socket.readyState === socket.OPEN) socket.ping();
    }, pingIntervalMs).unref();
    socket.once("upgrade", (response) => response.socket.unref());
    const started = new Set<number | undefined>();
    socket.on("message", (message: Buffer) => {
      const payload = message.subarray(1);
      // The server announces the stream with an empty message.
      if (payload.length === 0) return;
      if (channels.startWithPort === true && !started.has(message[0])) {
        started.add(message[0]);
        return;
      }
      if (message[0] === channels.errors) this.#record(payload.toString());
      else if (message[0] === channels.status) this.#record(statusMessage(payload));
      else if (message[0] === channels.output && !this.push(payload)) socket.pause();
    });
    socket.on("error", (error) => {
      this.#record(error.message);
    });
    this.exited = new Promise((resolve) => {
      socket.once("close", () => {
        clearInterval(pings);
        resolve(this.#diagnostics.trim().replace(/\s*\n\s*/g, "; "));
        this.push(null);
      });
    });
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    // A write fails only on a closing connection, which the reader sees as the end of the stream.
    this.#socket.send(Buffer.concat([Buffer.of(inputChannel), chunk]), () => {
      done();
    });
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#socket.terminate();
    done(error);
  }

  #record(output: string): void {
    this.#diagnostics = (this.#diagnostics + output).slice(-maximumDiagnosticsLength);
  }
}

function statusMessage(payload: Buffer): string {
  const status = tryParseJson(payload.toString());
  return isRecord(status) && typeof status["message"] === "string" ? `\n${status["message"]}` : "";
}

/** Opens an exec or portforward URL. Returns the HTTP response if the server rejects the upgrade. */
export async function openExecStream(
  url: URL,
  connection: ApiConnection,
  timeoutMs: number,
): Promise<ExecStream | HttpResponse> {
  const { WebSocket } = await import("ws");
  const options = {
    ...connection,
    headers: { ...connection.headers, "User-Agent": "pulumi-cosi" },
    perMessageDeflate: false,
  };
  const socket = new WebSocket(url, subprotocol, options);
  const stream = new WebSocketStream(
    socket,
    url.pathname.endsWith("/portforward") ? portChannels : execChannels,
  );
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise((resolve, reject) => {
      timer = setTimeout(reject, timeoutMs, new DOMException("The upgrade timed out", "TimeoutError"));
      socket.once("error", reject);
      socket.once("open", () => {
        resolve(stream);
      });
      socket.once("unexpected-response", (_request, response) => {
        const { statusCode: status = 0, headers } = response;
        text(response).then((body) => {
          resolve({ status, headers, text: body });
        }, reject);
      });
    });
  } finally {
    clearTimeout(timer);
    if (socket.readyState === socket.CONNECTING) stream.destroy();
  }
}
