import type { CallTarget, ContractWords, UnaryMethod } from "../../contracts/contract";
import type { Failure } from "./failure";
import { codeName, leavesOutcomeUnknown } from "./codes";
import { DriverError } from "./driver-error";
import { wholeSeconds } from "../progress";
import { AttemptCodes } from "./retry";
import { rpcName } from "./rpc-name";

export interface Ended {
  readonly failure: Failure;
  /** The driver as messages name it. */
  readonly driver: string;
  /** False if the driver was unreachable. */
  readonly sent: boolean;
}

type CourseMethod = Pick<UnaryMethod<never, unknown>, "verb" | "path">;

/** Default wait for an operation that the driver reports as in progress. */
const patienceSeconds = 600;

const mendReply =
  "have the driver fixed, or use another release of it, as its reply breaks the contract; then run the command again";

/** Tracks the attempts of one call, decides whether to retry, and builds the final error. */
export class Course {
  readonly #method: CourseMethod;
  readonly #target: CallTarget;
  readonly #budgetSeconds: number;
  readonly #words: ContractWords;
  #started: number | undefined;
  #attempts = 0;
  readonly #codes = new AttemptCodes();
  /** The last status code permits a retry. */
  #codeAllows = true;
  #last: Ended | undefined;
  #outcomeUnknown = false;
  /** The driver reported the operation as in progress. */
  #underWay = false;

  constructor(method: CourseMethod, target: CallTarget, budgetSeconds: number, words: ContractWords) {
    this.#method = method;
    this.#target = target;
    this.#budgetSeconds = budgetSeconds;
    this.#words = words;
  }

  get last(): Ended | undefined {
    return this.#last;
  }

  /** True if any attempt may have taken effect. */
  get outcomeUnknown(): boolean {
    return this.#outcomeUnknown;
  }

  /** Milliseconds since the first attempt. */
  get elapsed(): number {
    return this.#started === undefined ? 0 : Date.now() - this.#started;
  }

  /** Records the start of an attempt and returns its number, from 1. */
  begin(): number {
    this.#started ??= Date.now();
    this.#attempts += 1;
    return this.#attempts;
  }

  fail(ended: Ended): void {
    const { failure, sent } = ended;
    this.#last = ended;
    this.#codeAllows = this.#codes.allowAfter(failure.code);
    this.#underWay ||= failure.reading?.underWay === true;
    this.#outcomeUnknown ||= sent && (failure.undecodable || leavesOutcomeUnknown(failure.code));
  }

  /** True if the retry budget is exhausted after the given delay. */
  isSpent(inMilliseconds = 0): boolean {
    return this.elapsed + inMilliseconds > this.#limitSeconds * 1000;
  }

  get #limitSeconds(): number {
    return this.#underWay ? (this.#target.patienceSeconds ?? patienceSeconds) : this.#budgetSeconds;
  }

  /** @param pause Milliseconds until the retry. */
  goesOnAfter(failure: Failure, pause: number): boolean {
    if (this.isSpent(pause)) return false;
    // GRPC-079: a retry would issue another credential.
    return this.#codeAllows && failure.issued !== true && failure.final !== true;
  }

  /** A progress line. */
  describe({ code }: Failure): string {
    const time = `${wholeSeconds(this.elapsed)} of ${this.#limitSeconds} s`;
    return `${rpcName(this.#method)} for ${this.#target.subject}: ${codeName(code)}, attempt ${this.#attempts}, ${time}`;
  }

  error({ failure, driver }: Ended): DriverError {
    return new DriverError({
      rpc: rpcName(this.#method),
      ...(failure.wrongStore === true ? {} : { verb: this.#method.verb }),
      code: failure.code,
      errorName: failure.reading?.name,
      reason: failure.reason,
      next: failure.undecodable ? mendReply : (failure.next ?? failure.reading?.next),
      subject: this.#target.subject,
      words: this.#words,
      advice: this.#target.advice,
      driver,
      ...this.soFar(),
    });
  }

  soFar(): { attempts: number; seconds: number; outcomeUnknown: boolean } {
    return {
      attempts: this.#attempts,
      seconds: this.elapsed / 1000,
      outcomeUnknown: this.#outcomeUnknown,
    };
  }
}
