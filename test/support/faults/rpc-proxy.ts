import * as grpc from "@grpc/grpc-js";
import { callMetadata, ownerMetadata, requestMetadata } from "../../../provider/contracts/metadata";
import { paths } from "../cosi-v1alpha1";
import { FakeDriver, type Answer } from "../fake-driver";

/** An RPC of the contract, by its short name. */
export type RpcName = keyof typeof paths;

/** A contract's RPC paths. Some contracts have no identity RPC. */
export type RpcPaths = Readonly<Partial<Record<RpcName, string>>>;

/** Before a call reaches the driver, or after it has taken effect. */
export type RpcStage = "before" | "after";

/** An intercepted call. */
export interface RpcPoint {
  readonly rpc: RpcName;
  readonly stage: RpcStage;
  /** The number of previous calls of this RPC through the proxy. */
  readonly earlier: number;
  /** The driver's response, if the call succeeded. */
  readonly reply?: Uint8Array;
}

/** A hook for a call. A returned value replaces the driver's response. A promise delays the call. */
export type AtRpcPoint = (point: RpcPoint) => Answer | undefined | Promise<Answer | undefined>;

/** A proxy for a real driver, with hooks before and after every call. */
export class RpcProxy {
  /** The server that clients connect to. It records all calls. */
  readonly server = new FakeDriver();
  at: AtRpcPoint = () => undefined;
  readonly #driver: grpc.Client;

  /**
   * @param driverEndpoint Where the real driver listens.
   * @param rpcPaths The RPCs to forward. Defaults to those of `cosi.v1alpha1`.
   */
  constructor(driverEndpoint: string, rpcPaths: RpcPaths = paths) {
    this.#driver = new grpc.Client(driverEndpoint, grpc.credentials.createInsecure(), {
      "grpc.initial_reconnect_backoff_ms": 50,
      "grpc.max_reconnect_backoff_ms": 100,
    });
    for (const [rpc, path] of Object.entries(rpcPaths) as [RpcName, string][]) {
      this.server.on(path, async (body, earlier) => {
        // Until the first `await`, the last recorded call is this one.
        const beside = ownMetadata(this.server.calls.at(-1)?.metadata ?? {});
        const instead = await this.at({ rpc, stage: "before", earlier });
        if (instead !== undefined) return instead;
        const answer = await this.#forward(path, body, beside);
        const withReply = answer instanceof Uint8Array ? { reply: answer } : {};
        return (await this.at({ rpc, stage: "after", earlier, ...withReply })) ?? answer;
      });
    }
  }

  get endpoint(): string {
    return this.server.endpoint;
  }

  async start(): Promise<this> {
    await this.server.start();
    return this;
  }

  stop(): void {
    this.#driver.close();
    this.server.stop();
  }

  #forward(path: string, body: Buffer, beside: grpc.Metadata): Promise<Answer> {
    const same = (bytes: Buffer): Buffer => bytes;
    const deadline = Date.now() + 60_000;
    return new Promise((resolve) => {
      this.#driver.makeUnaryRequest(path, same, same, body, beside, { deadline }, (error, reply) => {
        if (error === null) resolve(reply ?? Buffer.alloc(0));
        else resolve({ code: error.code, message: error.details });
      });
    });
  }
}

/** The metadata set by the package, without transport headers. */
function ownMetadata(metadata: Readonly<Record<string, unknown>>): grpc.Metadata {
  const own = new grpc.Metadata();
  for (const key of [callMetadata, ownerMetadata, requestMetadata]) {
    const value = metadata[key];
    if (typeof value === "string") own.set(key, value);
  }
  return own;
}
