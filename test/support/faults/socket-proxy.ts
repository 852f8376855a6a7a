import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as os from "node:os";
import * as path from "node:path";

/** A fault to apply to a response. */
export interface ResponseFault {
  /** How many bytes of the response to forward. Its length varies from call to call, with header compression. */
  readonly forward: (length: number) => number;
  /** What happens to the connection after those bytes. */
  readonly fault: "cut" | "stall";
}

// Source: RFC 9113, sections 4.1, 6.1 and 6.2.
const FRAME_HEADER_BYTES = 9;
const DATA = 0x0;
const HEADERS = 0x1;
const END_STREAM = 0x1;

/** A proxy for a driver's socket that can cut or stall a connection in the middle of a response. */
export class SocketProxy {
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), "socket-proxy-"));
  readonly #path = path.join(this.#folder, "cosi.sock");
  readonly endpoint = `unix://${this.#path}`;
  readonly #open = new Set<net.Socket>();
  readonly #server: net.Server;
  #fault: ResponseFault | undefined;
  #callers: net.Socket[] = [];

  /** @param target Path of the driver's socket. */
  constructor(target: string) {
    this.#server = net.createServer((caller) => {
      this.#relay(caller, net.connect(target));
    });
  }

  async start(): Promise<this> {
    this.#server.listen(this.#path);
    await once(this.#server, "listening");
    return this;
  }

  async stop(): Promise<void> {
    for (const socket of this.#open) socket.destroy();
    this.#server.close();
    await once(this.#server, "close");
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Applies a fault once, to the next response of the driver. */
  failNextResponse(fault: ResponseFault): void {
    this.#fault = fault;
  }

  /** Restores normal forwarding for new connections. */
  restore(): void {
    this.#fault = undefined;
  }

  /** Sends bytes to all callers, as if they came from the driver. */
  inject(bytes: Uint8Array): void {
    for (const caller of this.#callers) caller.write(bytes);
  }

  #relay(caller: net.Socket, driver: net.Socket): void {
    this.#callers.push(caller);
    for (const [socket, other] of [
      [caller, driver],
      [driver, caller],
    ] as const) {
      this.#open.add(socket);
      socket.on("error", () => other.destroy());
      socket.on("close", () => {
        this.#open.delete(socket);
        this.#callers = this.#callers.filter((known) => known !== socket);
        other.destroy();
      });
    }
    caller.pipe(driver);
    let broken = false;
    let responseFault: ResponseFault | undefined;
    const response: Buffer[] = [];
    onFrames(driver, (frame) => {
      if (broken) return;
      if (response.length === 0) responseFault = this.#fault;
      const type = frame.readUInt8(3);
      // Frames such as PING can arrive at any time, and are no part of a response.
      if (responseFault === undefined || (type !== HEADERS && type !== DATA)) {
        caller.write(frame);
        return;
      }
      response.push(frame);
      if ((frame.readUInt8(4) & END_STREAM) === 0) return;
      this.#fault = undefined;
      broken = true;
      const whole = Buffer.concat(response);
      const { forward, fault } = responseFault;
      caller.write(whole.subarray(0, forward(whole.length)), () => {
        if (fault === "cut") caller.destroy();
      });
    });
  }
}

/** Calls `listener` with each HTTP/2 frame that a server sends. */
function onFrames(server: net.Socket, listener: (frame: Buffer) => void): void {
  let pending = Buffer.alloc(0);
  server.on("data", (bytes: Buffer) => {
    pending = Buffer.concat([pending, bytes]);
    while (pending.length >= FRAME_HEADER_BYTES) {
      const length = FRAME_HEADER_BYTES + pending.readUIntBE(0, 3);
      if (pending.length < length) return;
      listener(pending.subarray(0, length));
      pending = pending.subarray(length);
    }
  });
}

/**
 * A GOAWAY frame without an error. Source: RFC 9113, section 6.8.
 *
 * @param lastStream The last stream that the driver processes.
 */
export function goaway(lastStream: number): Buffer {
  const frame = Buffer.alloc(17);
  frame.writeUIntBE(8, 0, 3);
  frame.writeUInt8(0x7, 3);
  frame.writeUInt32BE(lastStream, 9);
  return frame;
}
