import { CallScript, type CallHook, type CallStage } from "../call-script";
import { FakeDriver, type Answer, type RecordedCall } from "../fake-driver";

/** Contract-independent RPC names. */
export type Rpc = "create" | "delete" | "grant" | "revoke";

const rpcs: readonly Rpc[] = ["create", "delete", "grant", "revoke"];

/** A contract's request type for each RPC. */
export type RequestsByRpc = Readonly<Record<Rpc, unknown>>;

/** A decoded call. */
export type CallOf<Requests extends RequestsByRpc> = {
  [Name in Rpc]: { readonly rpc: Name; readonly request: Requests[Name] };
}[Rpc];

/** The path and decoder of each RPC. */
export type Codecs<Requests extends RequestsByRpc> = {
  readonly [Name in Rpc]: { readonly path: string; readonly decode: (body: Buffer) => Requests[Name] };
};

/**
 * The base of the in-memory fake drivers. It serves gRPC, records requests, and supports scripted responses
 * and hooks.
 */
export abstract class StoringFake<Requests extends RequestsByRpc> {
  readonly fake: FakeDriver;
  readonly #codecs: Codecs<Requests>;
  readonly #script = new CallScript<CallOf<Requests>>();

  /** @param fake The underlying server. Defaults to one with the contract's own paths. */
  constructor(codecs: Codecs<Requests>, fake = new FakeDriver()) {
    this.fake = fake;
    this.#codecs = codecs;
    for (const rpc of rpcs) this.fake.on(codecs[rpc].path, (body) => this.#handle(rpc, body));
  }

  /** Applies a call and returns its response. */
  protected abstract work(call: CallOf<Requests>, recorded: RecordedCall | undefined): Answer;

  async start(): Promise<this> {
    await this.fake.start();
    return this;
  }

  /** Adds a hook to every call. Returns a function that removes it. */
  on(when: CallStage, moment: CallHook<CallOf<Requests>>): () => void {
    return this.#script.on(when, moment);
  }

  /** Queues responses for the next calls of an RPC. Those calls have no effect. */
  reject(rpc: Rpc, ...given: readonly Answer[]): void {
    this.#script.reject(rpc, ...given);
  }

  /** The recorded calls, in order. */
  calls(): CallOf<Requests>[] {
    return this.fake.calls.flatMap(({ path, body }) => {
      const rpc = rpcs.find((name) => this.#codecs[name].path === path);
      return rpc === undefined ? [] : [this.#decoded(rpc, body)];
    });
  }

  /** The names of the recorded RPCs, in order. */
  rpcs(): Rpc[] {
    return this.calls().map(({ rpc }) => rpc);
  }

  /** The recorded requests of each RPC, in order. */
  requests(): { readonly [Name in Rpc]: readonly Requests[Name][] } {
    const all = <Name extends Rpc>(rpc: Name): Requests[Name][] => {
      const { path, decode } = this.#codecs[rpc];
      return this.fake.calls.filter((call) => call.path === path).map(({ body }) => decode(body));
    };
    return { create: all("create"), delete: all("delete"), grant: all("grant"), revoke: all("revoke") };
  }

  /** Clears the recorded calls but keeps buckets and accounts. */
  forget(): void {
    this.fake.calls.length = 0;
  }

  #handle(rpc: Rpc, body: Buffer): Promise<Answer> {
    const recorded = this.fake.calls.at(-1);
    const call = this.#decoded(rpc, body);
    return this.#script.answer(call, () => this.work(call, recorded));
  }

  #decoded(rpc: Rpc, body: Buffer): CallOf<Requests> {
    // The compiler cannot infer that the name and the request belong to the same RPC.
    return { rpc, request: this.#codecs[rpc].decode(body) };
  }
}
