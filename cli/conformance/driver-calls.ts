import { setMaxListeners } from "node:events";
import { status } from "@grpc/grpc-js";
import {
  AuthenticationType,
  type DriverCreateBucketRequest,
  type DriverCreateBucketResponse,
  type DriverDeleteBucketRequest,
  type DriverGetInfoResponse,
  type DriverGrantBucketAccessRequest,
  type DriverGrantBucketAccessResponse,
  type DriverRevokeBucketAccessRequest,
} from "../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import type { DriverGetDeploymentStatusResponse } from "../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";
import { maximumStringBytes } from "../../provider/contracts/fields/limits";
import { leavesOutcomeUnknown } from "../../provider/driver/call/codes";
import { passwordValues, secretValues, unloggableValues } from "./credentials";
import { DriverStartError, type DriverControl } from "./driver-control";
import { exchangeOf, type Exchange } from "./exchange";
import { InconclusiveError, pause } from "./inconclusive";
import { Ledger, type AccessRequest, type BucketRequest } from "./ledger";
import { Names } from "./names";
import type { ConformanceOptions } from "./options";
import { ReportMask } from "./report-mask";
import { RetryBudget } from "./retry-budget";
import type { Rpc } from "./rpc";
import { isWordOf, testedContract, type TestedContract } from "./tested-contract";
import { UnsafeProbeError } from "./unsafe-probes";
import { Wire, type WireReply } from "./wire";

export interface CallOptions {
  /** Cancels the call on purpose after this many milliseconds. */
  readonly giveUpAfter?: number;
  /** The check stops the driver during the call, so a missing response is expected. */
  readonly interrupted?: boolean;
  /** Deletes the bucket even if a grant on it has an unknown outcome. */
  readonly force?: boolean;
}

/** An RPC is no longer sent after this many consecutive calls without a response. */
const maxLostCalls = 3;
/** Shorter parts of an ID, such as a region, do not identify an object. */
const shortestPart = 8;

/** Sends RPCs to the driver and records every call and created resource. */
export class DriverCalls {
  readonly names: Names;
  readonly ledger = new Ledger();
  readonly mask = new ReportMask();
  readonly exchanges: Exchange[] = [];
  /** Excludes replies to oversized names, which a driver may echo. */
  readonly replies: {
    readonly infos: DriverGetInfoResponse[];
    readonly buckets: DriverCreateBucketResponse[];
    readonly grants: DriverGrantBucketAccessResponse[];
  } = { infos: [], buckets: [], grants: [] };
  /** Successful creates and grants. */
  readonly created: {
    readonly creates: Exchange<DriverCreateBucketResponse>[];
    readonly grants: Exchange<DriverGrantBucketAccessResponse>[];
  } = { creates: [], grants: [] };
  /** Credentials that were issued and must not be in the driver's log. */
  readonly issued = new Set<string>();
  readonly contract: TestedContract;
  /** Why the driver could not be restarted. */
  startFailure: string | undefined;
  readonly #lostCalls = new Map<string, number>();
  readonly #retryBudget: RetryBudget;
  /** Requested names by returned ID. */
  readonly #sentNames = new Map<string, string>();
  readonly #wire: Wire;
  #interrupt: AbortSignal;

  constructor(
    readonly options: ConformanceOptions,
    readonly socketPath: string,
    /** The driver's process, if the run has started it. */
    readonly control: DriverControl | undefined,
    interrupt: AbortSignal,
  ) {
    this.#interrupt = interrupt;
    // Every call in flight adds a listener.
    setMaxListeners(0, interrupt);
    this.contract = testedContract(options.contract);
    this.names = new Names(options.prefix);
    this.#wire = new Wire({ path: socketPath });
    this.#retryBudget = new RetryBudget(this.timeoutMs, (milliseconds) => this.pause(milliseconds));
    const { parameters, otherParameters, accessParameters, otherAccessParameters } = options;
    for (const map of [parameters, otherParameters, accessParameters, otherAccessParameters]) {
      for (const value of map?.values() ?? []) this.mask.rememberParameter(value);
    }
  }

  get interrupt(): AbortSignal {
    return this.#interrupt;
  }

  get timeoutMs(): number {
    return this.options.timeoutSeconds * 1000;
  }

  getInfo(): Promise<Exchange<DriverGetInfoResponse>> {
    return this.#withRetries({}, async () => {
      const exchange = await this.#call(this.contract.rpcs.getInfo, {}, [], {});
      if (exchange.reply !== undefined) this.replies.infos.push(exchange.reply);
      return exchange;
    });
  }

  create(
    fields: Partial<DriverCreateBucketRequest>,
    options: CallOptions = {},
  ): Promise<Exchange<DriverCreateBucketResponse>> {
    return this.#withRetries(options, async () => {
      const request: BucketRequest = { name: "", parameters: new Map(), ...fields };
      this.#requireCallable(this.contract.rpcs.create, [request.name]);
      const wasUnconfirmed = this.ledger.unconfirmedBuckets.some(({ name }) => name === request.name);
      this.ledger.bucketRequested(request);
      const exchange = await this.#call(this.contract.rpcs.create, fields, [request.name], options);
      if (exchange.reply !== undefined) {
        if (request.name.length <= maximumStringBytes) this.replies.buckets.push(exchange.reply);
        this.created.creates.push(exchange);
        this.#sentNames.set(exchange.reply.bucketId, request.name);
        this.ledger.bucketCreated(request, exchange.reply.bucketId);
      } else if (existsAlready(exchange) && !this.ledger.buckets.some(({ name }) => name === request.name)) {
        this.ledger.bucketExists(request);
      } else if (isDefiniteRejection(exchange) || (exchange.neverSent && !wasUnconfirmed)) {
        this.ledger.bucketRejected(request);
      }
      return exchange;
    });
  }

  /**
   * @throws InconclusiveError while a grant on the bucket has an unknown outcome. Cleanup must repeat that grant to
   * learn the account ID, and needs the bucket for it.
   */
  delete(fields: Partial<DriverDeleteBucketRequest>, options: CallOptions = {}): Promise<Exchange> {
    return this.#withRetries(options, async () => {
      const unconfirmed = this.ledger.unconfirmedAccesses.find(
        ({ bucketId }) => bucketId === fields.bucketId,
      );
      if (unconfirmed !== undefined && options.force !== true) {
        throw new InconclusiveError(
          `the grant of ${unconfirmed.name} on ${this.contract.object} ${unconfirmed.bucketId} got no response`,
        );
      }
      const exchange = await this.#call(this.contract.rpcs.delete, fields, [fields.bucketId ?? ""], options);
      if (exchange.code === status.OK) this.ledger.bucketRemoved(fields.bucketId ?? "");
      return exchange;
    });
  }

  grant(
    fields: Partial<DriverGrantBucketAccessRequest>,
    options: CallOptions = {},
  ): Promise<Exchange<DriverGrantBucketAccessResponse>> {
    return this.#withRetries(options, async () => {
      const request: AccessRequest = {
        bucketId: "",
        name: "",
        parameters: new Map(),
        authenticationType: AuthenticationType.UnknownAuthenticationType,
        ...fields,
      };
      const objects = [request.bucketId, request.name];
      this.#requireCallable(this.contract.rpcs.grant, objects);
      const ofSame = ({ bucketId, name }: AccessRequest): boolean =>
        name === request.name && bucketId === request.bucketId;
      const wasUnconfirmed = this.ledger.unconfirmedAccesses.some(ofSame);
      this.ledger.accessRequested(request);
      const exchange = await this.#call(this.contract.rpcs.grant, fields, objects, options);
      if (exchange.reply !== undefined) {
        if (request.name.length <= maximumStringBytes) this.replies.grants.push(exchange.reply);
        this.created.grants.push(exchange);
        this.#sentNames.set(exchange.reply.accountId, request.name);
        this.#remember(exchange.reply, objects);
        this.ledger.accountCreated(request, exchange.reply.accountId);
      } else if (existsAlready(exchange) && !this.ledger.accounts.some(({ name }) => name === request.name)) {
        this.ledger.accessExists(request);
      } else if (isDefiniteRejection(exchange) || (exchange.neverSent && !wasUnconfirmed)) {
        this.ledger.accessRejected(request);
      }
      return exchange;
    });
  }

  revoke(fields: Partial<DriverRevokeBucketAccessRequest>, options: CallOptions = {}): Promise<Exchange> {
    return this.#withRetries(options, async () => {
      const { bucketId = "", accountId = "" } = fields;
      const exchange = await this.#call(this.contract.rpcs.revoke, fields, [bucketId, accountId], options);
      if (exchange.code === status.OK) this.ledger.accountRemoved(bucketId, accountId);
      return exchange;
    });
  }

  status(deploymentId: string): Promise<Exchange<DriverGetDeploymentStatusResponse>> {
    return this.#withRetries({}, () =>
      this.#call(this.contract.rpcs.status, { deploymentId }, [deploymentId], {}),
    );
  }

  /** True if the driver does not implement the RPC at all. Delete, grant and revoke are not REQUIRED. */
  isUnimplemented({ rpc, code }: Exchange): boolean {
    if (code !== status.UNIMPLEMENTED) return false;
    return !this.exchanges.some((earlier) => earlier.rpc === rpc && earlier.code === status.OK);
  }

  /** True if an implemented RPC returned an error. */
  failed(exchange: Exchange): boolean {
    return exchange.code !== status.OK && !this.isUnimplemented(exchange);
  }

  /** Calls a method that the contract may not have. */
  method(path: string): Promise<WireReply> {
    return this.#wire.unary(path, Buffer.alloc(0), this.timeoutMs, this.#interrupt);
  }

  /** Retries transient errors, unless the call is cut short on purpose. */
  #withRetries<Reply>(
    { giveUpAfter, interrupted = false }: CallOptions,
    call: () => Promise<Exchange<Reply>>,
  ): Promise<Exchange<Reply>> {
    return giveUpAfter !== undefined || interrupted ? call() : this.#retryBudget.withRetries(call);
  }

  /** Closes the connection. The next call reconnects. */
  disconnect(): void {
    this.#wire.close();
  }

  /** Re-enables RPCs that were disabled for not responding. */
  forgetLostCalls(): void {
    this.#lostCalls.clear();
    this.startFailure = undefined;
  }

  /** Allows the cleanup's calls after an interruption. */
  ignoreInterrupt(): void {
    this.#interrupt = new AbortController().signal;
    this.control?.ignoreInterrupt();
  }

  pause(milliseconds: number): Promise<void> {
    return pause(milliseconds, this.#interrupt);
  }

  throwIfInterrupted(): void {
    if (this.#interrupt.aborted) throw new InconclusiveError("the run was interrupted");
  }

  /** Restarts a crashed driver. @throws InconclusiveError */
  async ensureRunning(): Promise<void> {
    if (this.control === undefined) return;
    if (this.startFailure === undefined) {
      try {
        await this.control.ensureRunning();
        return;
      } catch (error) {
        if (!(error instanceof DriverStartError)) throw error;
        this.noteStartFailure(error);
      }
    }
    throw new InconclusiveError(`the driver failed to restart: ${this.startFailure ?? ""}`);
  }

  /** Records a failed restart, so that later checks do not retry it. */
  noteStartFailure(error: DriverStartError): string {
    this.startFailure = this.mask.applyToDriverText(error.message);
    return this.startFailure;
  }

  /**
   * Every request passes this check. Unless the store is disposable, a request may name only ids that the driver returned
   * in this run and well-formed names of this run. A create only needs the run's prefix.
   *
   * @returns the number of consecutive calls of this RPC without a response.
   * @throws InconclusiveError if the request must not be sent.
   */
  #requireCallable({ name }: { readonly name: string }, objects: readonly string[]): number {
    this.throwIfInterrupted();
    const isSafe = (id: string): boolean =>
      name === this.contract.rpcs.create.name
        ? this.names.hasPrefix(id)
        : this.names.isOwn(id) || (id !== "" && this.#sentNames.has(id));
    if (this.options.disposableStore !== true && !objects.every(isSafe)) throw new UnsafeProbeError();
    const lost = this.#lostCalls.get(name) ?? 0;
    if (lost < maxLostCalls) return lost;
    throw new InconclusiveError(`${name} did not respond ${lost} times in a row`);
  }

  async #call<Request, Reply>(
    rpc: Rpc<Request, Reply>,
    fields: Partial<Request>,
    objects: readonly string[],
    { giveUpAfter, interrupted = false }: CallOptions,
  ): Promise<Exchange<Reply>> {
    const lost = this.#requireCallable(rpc, objects);
    const bytes = rpc.encode(fields);
    const wire = await this.#wire.unary(rpc.path, bytes, giveUpAfter ?? this.timeoutMs, this.#interrupt);
    const reply = readable(rpc, wire);
    const deliberate = giveUpAfter !== undefined || interrupted || this.#interrupt.aborted;
    const words = objects.flatMap((object) => this.#identifiersOf(object));
    const exchange = exchangeOf(rpc, { bytes, objects: words, deliberate }, wire, reply, this.mask);
    if (exchange.lost === undefined) this.#lostCalls.delete(rpc.name);
    else if (!deliberate) {
      this.#lostCalls.set(rpc.name, lost + 1);
      await this.control?.noticeEnd();
    }
    this.exchanges.push(exchange);
    return exchange;
  }

  /** Strings by which an error message can identify an object. */
  #identifiersOf(object: string): string[] {
    if (object === "") return [];
    const parts = object.split(/[^A-Za-z0-9.-]+/).filter((part) => part.length >= shortestPart);
    return [object, this.#sentNames.get(object) ?? object, ...parts];
  }

  /**
   * Masks granted secrets. Values that are also resource names or report vocabulary stay readable, so that leftovers
   * can be found. If such a value is a password, it is still masked in the driver's messages.
   */
  #remember(granted: DriverGrantBucketAccessResponse, objects: readonly string[]): void {
    const shown = [...objects, granted.accountId];
    const passwords = new Set(passwordValues(granted));
    for (const secret of secretValues(granted)) {
      if (shown.includes(secret)) continue;
      const isOwn = this.names.holds(secret) || isWordOf(this.contract, secret);
      if (passwords.has(secret)) {
        if (isOwn) this.mask.rememberWord(secret);
        else this.mask.remember(secret);
      } else if (!isOwn && !shown.some((text) => text.includes(secret))) this.mask.remember(secret);
    }
    for (const secret of unloggableValues(granted)) this.issued.add(secret);
  }
}

function readable<Request, Reply>(rpc: Rpc<Request, Reply>, { code, body }: WireReply): Reply | undefined {
  if (code !== status.OK || body === undefined) return undefined;
  try {
    return rpc.decode(body);
  } catch {
    return undefined;
  }
}

function isDefiniteRejection({ code }: Exchange): boolean {
  return code !== undefined && code !== status.OK && !leavesOutcomeUnknown(code);
}

function existsAlready({ code }: Exchange): boolean {
  return code === status.ALREADY_EXISTS;
}
