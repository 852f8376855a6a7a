import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as os from "node:os";
import * as path from "node:path";

/** A fault to apply to the bytes of a response. */
export type Treatment =
  /** Forwards this many bytes, then closes the connection. */
  | { readonly cutAfter: number }
  /** Forwards this many bytes, then stalls. */
  | { readonly stallAfter: number };

/** A byte-level proxy for a driver's socket that can cut or stall connections. */
export class SocketProxy {
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), "socket-proxy-"));
  readonly #path = path.join(this.#folder, "cosi.sock");
  readonly endpoint = `unix://${this.#path}`;
  readonly #open = new Set<net.Socket>();
  readonly #server: net.Server;
  #treatment: Treatment | undefined;
  #passed = 0;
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

  /** Applies a fault once, to the next bytes from the driver. */
  treat(treatment: Treatment): void {
    this.#treatment = treatment;
    this.#passed = 0;
  }

  /** Restores normal forwarding for new connections. */
  heal(): void {
    this.#treatment = undefined;
  }

  /** Starts counting the driver's bytes. Returns a function that reads the count. */
  count(): () => number {
    this.#treatment = undefined;
    this.#passed = 0;
    return () => this.#passed;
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
    let stalled = false;
    driver.on("data", (bytes: Buffer) => {
      if (stalled) return;
      const treatment = this.#treatment;
      if (treatment === undefined) {
        this.#passed += bytes.length;
        caller.write(bytes);
        return;
      }
      const cuts = "cutAfter" in treatment;
      const left = (cuts ? treatment.cutAfter : treatment.stallAfter) - this.#passed;
      this.#passed += bytes.length;
      if (bytes.length < left) {
        caller.write(bytes);
        return;
      }
      this.#treatment = undefined;
      const rest = bytes.subarray(0, left);
      if (!cuts) {
        stalled = true;
        caller.write(rest);
      } else if (left === 0) caller.destroy();
      else caller.write(rest, () => caller.destroy());
    });
  }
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
