import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import * as grpc from "@grpc/grpc-js";

/** One call as the driver saw it. */
export interface RecordedCall {
  /** The path that the test uses, before translation. */
  readonly path: string;
  readonly body: Buffer;
  readonly authority: string;
  readonly metadata: Readonly<Record<string, unknown>>;
  /** In epoch milliseconds. */
  readonly at: number;
  /** The number of calls in flight on arrival, including this one. */
  readonly inFlight: number;
  readonly cancelled: boolean;
}

/** A response: message bytes or a status. */
export type Answer = Uint8Array | { code: number; message?: string; metadata?: grpc.Metadata };

/** Computes a response. `earlier` counts previous calls to the path. A promise delays the response. */
export type Responder = (body: Buffer, earlier: number) => Answer | Promise<Answer>;

/** Converts between the messages on the wire and those of the contract in which a test is written. */
export interface Translation {
  request(path: string, body: Buffer): Buffer;
  /** @param request The translated request. */
  response(path: string, response: Uint8Array, request: Buffer): Uint8Array;
  /** The RPCs that only the contract on the wire has, by their path. */
  readonly unrecorded: Readonly<Record<string, (body: Buffer) => Uint8Array>>;
}

/**
 * A gRPC server that records raw requests and sends scripted responses. It stores no buckets; storage
 * behavior is tested with real drivers.
 *
 * @param onWire Maps the RPC path that a test uses to the path that is served.
 */
export class FakeDriver {
  readonly calls: RecordedCall[] = [];
  readonly #responders = new Map<string, Responder>();
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), "fake-driver-"));
  readonly socket = path.join(this.#folder, "cosi.sock");
  readonly endpoint = `unix://${this.socket}`;
  #server = new grpc.Server();
  #inFlight = 0;

  constructor(
    private readonly onWire: (path: string) => string = (path) => path,
    private readonly translation?: Translation,
  ) {}

  /** Sets the handler for a path. Paths without one return UNIMPLEMENTED. */
  on(path: string, responder: Responder): this {
    this.#responders.set(path, responder);
    return this;
  }

  /** The paths of all calls, in arrival order. */
  paths(): string[] {
    return this.calls.map((call) => call.path.slice(call.path.lastIndexOf("/") + 1));
  }

  /** Bodies of the calls of one RPC, in hex. */
  bodies(rpc: string): string[] {
    return this.calls
      .filter((call) => call.path.endsWith(`/${rpc}`))
      .map((call) => call.body.toString("hex"));
  }

  async start(): Promise<this> {
    this.#server = new grpc.Server();
    for (const [implementation, definition] of this.#services())
      this.#server.addService(definition, implementation);
    await new Promise<void>((resolve, reject) => {
      this.#server.bindAsync(this.endpoint, grpc.ServerCredentials.createInsecure(), (error) => {
        if (error === null) resolve();
        else reject(error);
      });
    });
    return this;
  }

  /** Stops the server abruptly, like a crash, and removes the socket file. */
  kill(): void {
    this.#server.forceShutdown();
    fs.rmSync(this.socket, { force: true });
  }

  stop(): void {
    this.kill();
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }

  #services(): [grpc.UntypedServiceImplementation, grpc.ServiceDefinition][] {
    const methods = [...this.#responders.keys(), ...Object.keys(this.translation?.unrecorded ?? {})];
    return methods.map((method) => {
      const definition: grpc.ServiceDefinition = {
        [method]: {
          path: this.onWire(method),
          requestStream: false,
          responseStream: false,
          requestSerialize: (bytes: Buffer) => bytes,
          requestDeserialize: (bytes: Buffer) => bytes,
          responseSerialize: (bytes: Buffer) => bytes,
          responseDeserialize: (bytes: Buffer) => bytes,
        },
      };
      const handler: grpc.handleUnaryCall<Buffer, Buffer> = (call, callback) => {
        const unrecorded = this.translation?.unrecorded[method];
        if (unrecorded === undefined) void this.#answer(method, call, callback);
        else callback(null, Buffer.from(unrecorded(call.request)));
      };
      return [{ [method]: handler }, definition];
    });
  }

  async #answer(
    method: string,
    call: grpc.ServerUnaryCall<Buffer, Buffer>,
    callback: grpc.sendUnaryData<Buffer>,
  ): Promise<void> {
    this.#inFlight += 1;
    const earlier = this.calls.filter((known) => known.path === method).length;
    const body = this.translation?.request(method, call.request) ?? call.request;
    this.calls.push({
      path: method,
      body,
      authority: call.getHost(),
      metadata: call.metadata.getMap(),
      at: Date.now(),
      inFlight: this.#inFlight,
      get cancelled() {
        return call.cancelled;
      },
    });
    const responder = this.#responders.get(method);
    try {
      const answer = await (responder?.(body, earlier) ?? { code: grpc.status.UNIMPLEMENTED });
      if (answer instanceof Uint8Array)
        callback(null, Buffer.from(this.translation?.response(method, answer, body) ?? answer));
      else {
        const { code, message = "", metadata = new grpc.Metadata() } = answer;
        callback(Object.assign(new Error(message), { code, details: message, metadata }));
      }
    } finally {
      this.#inFlight -= 1;
    }
  }
}
