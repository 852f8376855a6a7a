import type {
  Answer,
  Caller,
  CallTarget,
  Contract,
  DriverClient,
  DriverIdentity,
  UnaryMethod,
} from "../contracts/contract";
import { contractOf } from "../contracts/registry";
import { attemptCall } from "./call/attempt";
import { recoveryOf } from "./call/codes";
import { ConnectFailure } from "./connect/connect-failure";
import { Course, type Ended } from "./call/retry-state";
import { DriverError } from "./call/driver-error";
import { requireRightDriver } from "./call/guard";
import { Progress } from "./progress";
import { withRequiredIds } from "./call/required-ids";
import { pauseBeforeRetry, sleep } from "./call/retry";
import { rpcName } from "./call/rpc-name";
import { storeScope } from "./call/store-scope";
import { openSession, type Session } from "./session";
import { commandOf, describeDriver, identifyMethod, type ConnectionSettings } from "./settings";
import { canonical } from "../util/values";
import type { DriverPool } from "./driver-pool";
import type { Logger } from "../util/logger";

/** Minimum deadline of an attempt, in milliseconds. */
const shortestAttempt = 100;

/** Returns the pool's connection for these settings. */
export function connectionTo(pool: DriverPool, settings: ConnectionSettings): Connection {
  const key = canonical(settings);
  const connection = pool.open.get(key) ?? new Connection(pool, settings);
  pool.open.set(key, connection);
  return connection;
}

/** Calls one driver with deadlines and retries. Connects lazily, reconnects, and verifies the driver's identity. */
export class Connection implements Caller {
  readonly client: DriverClient;
  readonly #settings: ConnectionSettings;
  readonly #contract: Contract;
  #session: Promise<Session> | undefined;
  /** The resolved value of `#session`. */
  #standing: Session | undefined;

  constructor(
    private readonly pool: DriverPool,
    settings: ConnectionSettings,
  ) {
    this.#settings = settings;
    this.#contract = contractOf(settings.contract);
    this.client = withRequiredIds(this.#contract.client(this));
  }

  /**
   * Returns `null` if the driver has no identity RPC.
   *
   * @throws DriverError if the driver is unreachable.
   */
  async identity(): Promise<DriverIdentity | null> {
    return (await this.#connected()).identity;
  }

  async call<Request, Reply>(
    method: UnaryMethod<Request, Reply>,
    request: Request,
    target: CallTarget,
  ): Promise<Answer<Reply>> {
    return this.pool.withBucketLock(this.#settings, target.bucket, () =>
      this.#attempts(method, request, target),
    );
  }

  /** Closes the channel. The next call reconnects. */
  async close(): Promise<void> {
    const session = await this.#session?.catch(() => undefined);
    this.#session = undefined;
    if (session !== undefined) this.#leave(session);
  }

  async #attempts<Request, Reply>(
    method: UnaryMethod<Request, Reply>,
    request: Request,
    target: CallTarget,
  ): Promise<Answer<Reply>> {
    const body = method.encode(request);
    const { retryBudgetSeconds } = this.#settings;
    const { limitSeconds = Infinity } = target;
    const course = new Course(
      method,
      target,
      Math.min(retryBudgetSeconds, limitSeconds),
      this.#contract.words,
    );
    const progress = new Progress(this.pool.log);
    for (let round = 1; ; round += 1) {
      const result = await this.pool.withCallSlot(this.#settings, () =>
        this.#inTurn(method, body, target, course),
      );
      if ("reply" in result) return { reply: result.reply, repeatedAfterUnknown: course.outcomeUnknown };
      course.fail(result);
      const done = result.failure.reading?.done;
      if (done !== undefined)
        return doneBefore(this.pool.log, method, target, course, `${done} [${result.driver}]`);
      const pause = pauseBeforeRetry(round, this.#settings.firstRetryDelayMilliseconds);
      if (!course.goesOnAfter(result.failure, pause)) throw course.error(result);
      const what = course.describe(result.failure);
      progress.report(course.elapsed, what);
      target.retrying?.(what);
      await sleep(pause);
    }
  }

  /** In milliseconds. */
  #deadlineOf({ limitSeconds = Infinity }: CallTarget, course: Course): number {
    const left = Math.max(limitSeconds * 1000 - course.elapsed, shortestAttempt);
    return Math.min(this.#settings.callTimeoutSeconds * 1000, left);
  }

  /** Gets the session for each attempt, because the driver may have restarted. */
  async #inTurn<Request, Reply>(
    method: UnaryMethod<Request, Reply>,
    body: Uint8Array,
    target: CallTarget,
    course: Course,
  ): Promise<{ reply: Reply } | Ended> {
    const { last } = course;
    let session: Session;
    try {
      session = await this.#connected(method, target.subject, course.outcomeUnknown);
      requireRightDriver(session, method, target, course.outcomeUnknown, this.#contract);
    } catch (error) {
      if (last === undefined || !(error instanceof DriverError)) throw error;
      const { code, reason } = error.details;
      // GRPC-078: a driver that was reachable may return within the retry budget.
      const mayComeBack = recoveryOf(code) === "retry" && commandOf(this.#settings) === undefined;
      if (mayComeBack) {
        return { failure: { code, reason, undecodable: false }, driver: last.driver, sent: false };
      }
      throw new DriverError({ ...error.details, ...course.soFar() });
    }
    // Waiting for the lock or the connection may have exhausted the budget.
    if (last !== undefined && course.isSpent()) throw course.error(last);
    const result = await attemptCall(
      this.pool.log,
      {
        ...session,
        driverName: target.driverName,
        contract: this.#settings.contract,
        attempt: course.begin(),
        owner: target.owner,
        request: target.request,
        store: storeScope.getStore(),
        timeoutMilliseconds: this.#deadlineOf(target, course),
      },
      method,
      body,
    );
    if ("reply" in result) return result;
    // GRPC-078: on a silently dropped connection, every retry would time out too.
    if (result.unanswered === true) this.#leave(session);
    const driver = `driver ${session.identity?.name ?? target.driverName} at ${session.endpoint.address}`;
    return { failure: result, driver, sent: true };
  }

  #connected(
    method: { path: string } = identifyMethod(this.#settings) ?? { path: "connecting" },
    subject = "the driver itself",
    outcomeUnknown = false,
  ): Promise<Session> {
    this.#session ??= this.#connect();
    return this.#session.catch((error: unknown) => {
      this.#session = undefined;
      if (!(error instanceof ConnectFailure)) throw error;
      throw new DriverError({
        rpc: rpcName(method),
        code: error.code,
        reason: this.pool.log.secrets.apply(error.message),
        next: error.next,
        subject,
        words: this.#contract.words,
        driver: `driver at ${describeDriver(this.#settings)}`,
        attempts: 1,
        seconds: 0,
        outcomeUnknown,
      });
    });
  }

  async #connect(): Promise<Session> {
    const session = await openSession(this.pool, this.#settings);
    this.#standing = session;
    session.channel.onDisconnect(() => {
      this.#leave(session);
    });
    return session;
  }

  /** Stops using a session and lets its calls finish. The next session identifies the driver again (GRPC-010). */
  #leave(session: Session): void {
    if (this.#standing === session) {
      this.#standing = undefined;
      this.#session = undefined;
    }
    session.channel.close();
  }
}

/** Warns and returns an empty response for an error that counts as success. */
function doneBefore<Request, Reply>(
  log: Logger,
  method: UnaryMethod<Request, Reply>,
  { subject }: CallTarget,
  { outcomeUnknown }: Course,
  text: string,
): Answer<Reply> {
  const [, kind = "driver", name = subject] = /^(\S+) (.+)$/s.exec(subject) ?? [];
  log.warn(kind, name, text);
  return { reply: method.decode(new Uint8Array()), repeatedAfterUnknown: outcomeUnknown };
}
