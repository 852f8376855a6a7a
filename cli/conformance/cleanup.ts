import { status } from "@grpc/grpc-js";
import { recoveryOf } from "../../provider/driver/call/codes";
import { pauseBeforeRetry } from "../../provider/driver/call/retry";
import type { Context } from "./context";
import { isTransient, type Exchange } from "./exchange";
import { InconclusiveError } from "./inconclusive";
import type { AccessRequest, BucketRequest, CreatedAccount, CreatedBucket, StoreBucket } from "./ledger";
import { firstPause } from "./retry-budget";

/** A resource that the run may have created and could not delete. */
export interface Leftover {
  /** `bucket`, `deployment` or `account`. */
  readonly kind: string;
  /** `null` if the driver never returned an ID. */
  readonly id: string | null;
  /** The requested name. */
  readonly name: string;
  /** The bucket of an account. */
  readonly bucketId?: string;
  readonly deploymentId?: string;
  readonly reason: string;
}

export interface CleanupOptions {
  readonly attempts: number;
  /** IDs to skip because they failed before. */
  readonly skip?: ReadonlySet<string>;
  /** The final cleanup also deletes buckets that still have accounts. Earlier ones keep them for the revoke. */
  readonly last?: boolean;
}

/** Deletes the resources in the ledger and returns those that remain. */
export function cleanUpResources(context: Context, options: CleanupOptions): Promise<Leftover[]> {
  return new Cleanup(context, options).run();
}

/** Lists everything in the ledger as a leftover. */
export function listLeftovers(context: Context, reason: string): Leftover[] {
  const { ledger, contract } = context;
  return [
    ...ledger.storeBuckets.map(({ name }) => ({ kind: "bucket", id: null, name, reason })),
    ...ledger.accounts.map((account) => accountLeft(context, account, account.accountId, reason)),
    ...ledger.unconfirmedAccesses.map((request) => accountLeft(context, request, null, reason)),
    ...ledger.buckets.map(({ bucketId, name }) => ({ kind: contract.object, id: bucketId, name, reason })),
    ...ledger.unconfirmedBuckets.map(({ name }) => ({ kind: contract.object, id: null, name, reason })),
  ];
}

function accountLeft(
  { contract }: Context,
  { name, bucketId }: AccessRequest,
  id: string | null,
  reason: string,
): Leftover {
  const of = bucketId === "" ? {} : { [contract.objectIdProperty]: bucketId };
  return { kind: "account", id, name, ...of, reason };
}

class Cleanup {
  readonly #left: Leftover[] = [];
  readonly #done = new Set<object>();
  readonly #skip: ReadonlySet<string>;
  readonly #attempts: number;
  readonly #last: boolean;

  constructor(
    private readonly context: Context,
    { attempts, skip = new Set(), last = false }: CleanupOptions,
  ) {
    this.#attempts = attempts;
    this.#skip = skip;
    this.#last = last;
  }

  /** Confirmed resources go first: repeating an unconfirmed call may crash the driver again. */
  async run(): Promise<Leftover[]> {
    const { ledger, options } = this.context;
    if (this.#last) {
      const { parameters, accessParameters, authenticationType } = options;
      ledger.requeueRejected({ parameters }, { parameters: accessParameters, authenticationType });
    }
    for (const bucket of ledger.storeBuckets) await this.#removeStoreBucket(bucket);
    for (const account of ledger.accounts) await this.#revoke(account);
    for (const bucket of ledger.buckets) if (!this.#isInUse(bucket)) await this.#delete(bucket);
    for (const request of ledger.unconfirmedAccesses) await this.#repeatGrant(request);
    for (const account of ledger.accounts) await this.#revoke(account);
    for (const request of ledger.unconfirmedBuckets) await this.#repeatCreate(request);
    for (const bucket of ledger.buckets) {
      if (this.#last || !this.#isInUse(bucket)) await this.#delete(bucket);
    }
    return this.#left;
  }

  async #removeStoreBucket({ name, remove }: StoreBucket): Promise<void> {
    const { ledger, mask } = this.context;
    if (this.#skip.has(name)) return;
    const failure = await remove();
    if (failure === undefined) ledger.storeBucketRemoved(name);
    else {
      const reason = `a CreateBucket at the store may have created it: ${mask.apply(failure)}`;
      this.#left.push({ kind: "bucket", id: null, name, reason });
    }
  }

  async #revoke(account: CreatedAccount): Promise<void> {
    const { bucketId, accountId, name, parameters } = account;
    // Only this account's key can delete the bucket that it created.
    const isNeeded = this.context.ledger.storeBuckets.some(({ accountName }) => accountName === name);
    if ((isNeeded && !this.#last) || !this.#isNext(account, accountId)) return;
    const { exchange, text } = await attemptRemoval(this.context, this.#attempts, (withContext) =>
      this.context.revoke({
        bucketId,
        accountId,
        revokeAccessContext: new Map(withContext ? parameters : []),
      }),
    );
    if (exchange?.code !== status.OK) {
      if (exchange !== undefined) this.context.removalFailures.set("revoke", exchange);
      this.#left.push(accountLeft(this.context, account, accountId, text));
    }
  }

  async #delete(bucket: CreatedBucket): Promise<void> {
    const { ledger, contract } = this.context;
    const { bucketId, name, parameters } = bucket;
    if (!this.#isNext(bucket, bucketId)) return;
    const { exchange, text } = await attemptRemoval(this.context, this.#attempts, (withContext) =>
      this.context.delete(
        { bucketId, deleteContext: new Map(withContext ? parameters : []) },
        { force: this.#last },
      ),
    );
    if (exchange?.code === status.OK) return;
    if (exchange?.code === status.NOT_FOUND) ledger.bucketRemoved(bucketId);
    else {
      if (exchange !== undefined) this.context.removalFailures.set("delete", exchange);
      this.#left.push({ kind: contract.object, id: bucketId, name, reason: text });
    }
  }

  /** Repeats a grant to learn the account ID. */
  async #repeatGrant(request: AccessRequest): Promise<void> {
    const { ledger } = this.context;
    if (!this.#isNext(request, request.name)) return;
    const again = await withAttempts(this.context, this.#attempts, () =>
      this.context.grant({ ...request, parameters: new Map(request.parameters) }),
    );
    const isOpen = ledger.unconfirmedAccesses.some(
      ({ name, bucketId }) => name === request.name && bucketId === request.bucketId,
    );
    if (again.exchange?.reply?.accountId || (isFinalError(again) && !isOpen)) return;
    const reason = `a grant may have created it: ${again.text}`;
    this.#left.push(accountLeft(this.context, request, null, reason));
  }

  /** Repeats a create to learn the bucket ID. */
  async #repeatCreate(request: BucketRequest): Promise<void> {
    const { ledger, contract } = this.context;
    if (!this.#isNext(request, request.name)) return;
    const again = await withAttempts(this.context, this.#attempts, () =>
      this.context.create({ ...request, parameters: new Map(request.parameters) }),
    );
    const isOpen = ledger.unconfirmedBuckets.some(({ name }) => name === request.name);
    if (again.exchange?.reply?.bucketId || (isFinalError(again) && !isOpen)) return;
    const reason = `a create may have created it: ${again.text}`;
    this.#left.push({ kind: contract.object, id: null, name: request.name, reason });
  }

  /** True once for each entry of the ledger. */
  #isNext(entry: object, id: string): boolean {
    if (this.#done.has(entry) || this.#skip.has(id)) return false;
    this.#done.add(entry);
    return true;
  }

  #isInUse({ bucketId }: CreatedBucket): boolean {
    const { accounts, unconfirmedAccesses } = this.context.ledger;
    return [...accounts, ...unconfirmedAccesses].some((access) => access.bucketId === bucketId);
  }
}

interface Attempt<Reply = unknown> {
  /** `undefined` if there was no call. */
  readonly exchange: Exchange<Reply> | undefined;
  /** The reason shown for a leftover. */
  readonly text: string;
}

/** Sends a cleanup call with retries. Restarts a crashed driver first, but does not repeat a call that crashes it. */
async function withAttempts<Reply>(
  context: Context,
  attempts: number,
  call: () => Promise<Exchange<Reply>>,
): Promise<Attempt<Reply>> {
  for (let attempt = 1; ; attempt++) {
    const outcome = await once(context, call);
    const { exchange } = outcome;
    const isOpen = exchange !== undefined && isRetryable(exchange);
    if (attempt >= attempts || !isOpen || context.control?.hasCrashed === true) return outcome;
    await context.pause(pauseBeforeRetry(attempt, firstPause));
  }
}

/** Falls back to an empty context if the driver rejects the original parameters. */
async function attemptRemoval(
  context: Context,
  attempts: number,
  call: (withContext: boolean) => Promise<Exchange>,
): Promise<Attempt> {
  const first = await withAttempts(context, attempts, () => call(true));
  if (first.exchange?.code !== status.INVALID_ARGUMENT) return first;
  return withAttempts(context, attempts, () => call(false));
}

function isFinalError({ exchange }: Attempt): boolean {
  const code = exchange?.code;
  return code !== undefined && code !== status.OK && recoveryOf(code) === "final";
}

/** Excludes transient codes, which every call has already retried. */
function isRetryable(exchange: Exchange): boolean {
  const { code, lost } = exchange;
  if (lost !== undefined) return true;
  return code !== undefined && code !== status.OK && !isTransient(exchange) && recoveryOf(code) !== "final";
}

async function once<Reply>(context: Context, call: () => Promise<Exchange<Reply>>): Promise<Attempt<Reply>> {
  try {
    const hasCrashed = context.control?.hasCrashed === true;
    await context.ensureRunning();
    if (hasCrashed) context.forgetLostCalls();
    const exchange = await call();
    return { exchange, text: `${exchange.rpc}: ${exchange.answered}` };
  } catch (error) {
    if (!(error instanceof InconclusiveError)) throw error;
    return { exchange: undefined, text: error.message };
  }
}
