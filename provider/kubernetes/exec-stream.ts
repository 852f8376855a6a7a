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

/** Version 5 only adds closing stdin separately, which is not needed. */
const subprotocol = "v4.channel.k8s.io";
/** The first byte of each message. */
const channels = { stdin: 0, stdout: 1, stderr: 2, status: 3 } as const;
/** Keeps load balancers from closing an idle stream. */
const pingIntervalMs = 15_000;
const maximumDiagnosticsLength = 2_000;

/** The stdin and stdout of a command in a container. It does not keep the process alive. */
export interface ExecStream extends Duplex {
  /** Resolves when the connection closes, with the command's stderr and failure status, if any. */
  readonly exited: Promise<string>;
}

// Not exported, so that the package's declarations do not need @types/ws.
class WebSocketStream extends Duplex implements ExecStream {
  readonly exited: Promise<string>;
  readonly #socket: Socket;
  #diagnostics = "";

  constructor(socket: Socket) {
    super();
    this.#socket = socket;
    const pings = setInterval(() => {
      if (socket.readyState === socket.OPEN) socket.ping();
    }, pingIntervalMs).unref();
    socket.once("upgrade", (response) => response.socket.unref());
    socket.on("message", (message: Buffer) => {
      const payload = message.subarray(1);
      // The server announces the stream with an empty message.
      if (payload.length === 0) return;
      if (message[0] === channels.stderr) this.#record(payload.toString());
      else if (message[0] === channels.status) this.#record(statusMessage(payload));
      else if (message[0] === channels.stdout && !this.push(payload)) socket.pause();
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
    this.#socket.send(Buffer.concat([Buffer.of(channels.stdin), chunk]), () => {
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

/** Opens an exec URL. Returns the HTTP response if the server rejects the upgrade. */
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
  const stream = new WebSocketStream(socket);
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
