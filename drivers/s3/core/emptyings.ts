import { pTimeout } from "../../../gen/libraries";
import type { Log } from "../../common/log";
import { DriverError } from "../../common/driver-error";
import { toDriverError } from "./store-error";
import { TAG, type Tags } from "./tags";
import { quote } from "../../common/text";

/** Shorter than the callers' one-minute deadline, so that they receive a progress report. */
const MAX_WAIT_MS = 45_000;

/** The tags that must not change while a bucket is emptied. */
const IDENTITY = [TAG.driver, TAG.parameters, TAG.owner, TAG.policy] as const;

/**
 * Verifies the identity of a bucket while it is emptied, which can take hours.
 *
 * @param now - its present record, or undefined if the bucket no longer exists.
 * @throws DriverError `failed-precondition` if another bucket now has its name.
 */
export function requireSameBucket(before: Tags, now: Tags | undefined): void {
  if (now === undefined || IDENTITY.every((key) => now[key] === before[key])) return;
  throw new DriverError(
    "failed-precondition",
    "the bucket was replaced or its ownership tags changed while it was being emptied",
    { advice: "emptying stopped" },
  );
}

/** A background job that empties one bucket. It can take hours and outlives the call that started it. */
export interface Emptying {
  /**
   * Waits for the job's result.
   *
   * @throws DriverError `aborted` on a timeout. The job continues.
   */
  finished(): Promise<void>;
  /** The error for calls that the job blocks. */
  busy(): DriverError;
}

/** The running jobs, at most one per bucket. They are not persisted, because repeating the delete resumes the work. */
export class Emptyings {
  readonly #underWay = new Map<string, { readonly emptying: Emptying; readonly outcome: Promise<void> }>();
  #stopping = false;

  /** @param maxWaitMs - how long a call waits for a job. */
  constructor(
    private readonly log: Log,
    private readonly maxWaitMs = MAX_WAIT_MS,
  ) {}

  /** Returns the bucket's running job. */
  find(bucket: string): Emptying | undefined {
    return this.#underWay.get(bucket)?.emptying;
  }

  /**
   * Starts a job. The bucket must not have one already.
   *
   * @param work - empties the bucket and reports the number of deleted items after each step.
   */
  start(bucket: string, work: (removed: (count: number) => void) => Promise<void>): Emptying {
    const start = performance.now();
    let total = 0;
    const removed = (count: number) => {
      total += count;
      if (this.#stopping) {
        throw new DriverError("unavailable", "the driver is being stopped", {
          advice: `${soFar()}; delete again to continue`,
        });
      }
    };
    const soFar = () => `${total} objects, versions and uploads removed so far`;
    const line = () => ({ bucket: quote(bucket), removed: total, ms: Math.round(performance.now() - start) });

    const outcome = work(removed).finally(() => this.#underWay.delete(bucket));
    outcome.then(
      () => {
        this.log.info("emptied and deleted", line());
      },
      (error: unknown) => {
        const { message } = toDriverError(error, `empty bucket ${quote(bucket)}`);
        this.log.error("emptying failed", { ...line(), reason: message });
      },
    );
    const busy = () =>
      new DriverError("aborted", `it is being emptied and deleted: ${soFar()}; call again later`);
    const finished = () =>
      pTimeout(outcome, {
        milliseconds: this.maxWaitMs,
        fallback: () => {
          throw busy();
        },
      });
    const emptying = { finished, busy };
    this.#underWay.set(bucket, { emptying, outcome });
    return emptying;
  }

  /** Stops every job after its current step and waits for all of them. */
  async stop(): Promise<void> {
    this.#stopping = true;
    await Promise.allSettled([...this.#underWay.values()].map(({ outcome }) => outcome));
  }
}
