import * as fs from "node:fs";
import * as http2 from "node:http2";
import * as os from "node:os";
import * as path from "node:path";
import type { RawResponse } from "./raw-response";

/** A call as it came over the wire. */
export interface RawCall {
  /** `/cosi.v1alpha1.Identity/DriverGetInfo` */
  readonly path: string;
  /** The message without its frame. */
  readonly body: Buffer;
}

export type RawResponder = (call: RawCall) => RawResponse;

const frameHeaderBytes = 5;

/** A raw HTTP/2 fake driver that can send malformed responses. Use FakeDriver for valid gRPC. */
export class RawDriver {
  respond: RawResponder;
  readonly endpoint: string;
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), "raw-driver-"));
  readonly #sessions = new Set<http2.ServerHttp2Session>();
  readonly #server = http2.createServer();

  constructor(respond: RawResponder) {
    this.respond = respond;
    this.endpoint = `unix://${path.join(this.#folder, "cosi.sock")}`;
    this.#server.on("session", (session) => {
      this.#sessions.add(session);
      session.on("error", () => undefined);
      session.on("close", () => this.#sessions.delete(session));
    });
    this.#server.on("stream", (stream: http2.ServerHttp2Stream, headers) => {
      this.#serve(stream, headers[":path"] ?? "");
    });
  }

  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(this.endpoint.slice("unix://".length), resolve));
    return this;
  }

  async stop(): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve();
      });
    });
    for (const session of this.#sessions) session.destroy();
    await closed;
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }

  #serve(stream: http2.ServerHttp2Stream, called: string): void {
    const chunks: Buffer[] = [];
    stream.on("error", () => undefined);
    stream.on("data", (chunk: Buffer) => chunks.push(chunk));
    stream.on("end", () => {
      const body = Buffer.concat(chunks).subarray(frameHeaderBytes);
      send(stream, this.respond({ path: called, body }));
    });
  }
}

function send(stream: http2.ServerHttp2Stream, { headers, body, trailers, end }: RawResponse): void {
  if (stream.destroyed) return;
  if (end === "cut" && headers === undefined) {
    stream.session?.destroy();
    return;
  }
  if (headers !== undefined) {
    stream.on("wantTrailers", () => {
      stream.sendTrailers(trailers);
    });
    // Send a trailers-only response, as a server does when it rejects a call immediately.
    if (body === undefined && end === "trailers") {
      stream.respond({ ...headers, ...trailers }, { endStream: true });
      return;
    }
    stream.respond(headers, { waitForTrailers: end === "trailers" });
  }
  if (end === "trailers") stream.end(body);
  else {
    if (body !== undefined) stream.write(body);
    if (end === "cut") stream.session?.destroy();
    else stream.close(end.reset);
  }
}
