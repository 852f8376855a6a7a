import type { ContractTerms, InputAdvice, Verb, InterpretedError } from "../../contracts/contract";
import type { FailureReport } from "../../contracts/failure-report";
import { CosiError, type ErrorCode, render, type Message } from "../../util/errors";
import { codeName, recoveryOf } from "./codes";
import { bucketObjectHint, withAdvice } from "./hints";

export interface DriverCallErrorDetails {
  /** @default "DriverCallFailed" */
  readonly errorCode?: ErrorCode | undefined;
  /** Such as `DriverCreateBucket`. */
  readonly rpc: string;
  /** Absent if the driver did not process the call. The code then says nothing about the resource. */
  readonly verb?: Verb;
  /** The gRPC status code, possibly an unrecognized one. */
  readonly code: number;
  /** The contract's name for the error. */
  readonly errorName?: string | undefined;
  readonly terms: ContractTerms;
  /** @default the inputs of the core resources */
  readonly advice?: InputAdvice | undefined;
  /** The driver's message, masked. */
  readonly reason: string;
  readonly report?: FailureReport | undefined;
  /** The resource as messages name it. */
  readonly subject: string;
  readonly driver: string;
  /** Overrides the default advice for the code. */
  readonly hint?: Message | undefined;
  /** See {@link Failure.unrecordedBucket}. */
  readonly unrecordedBucket?: string | undefined;
  /** See {@link Failure.storeOverride}. */
  readonly storeOverride?: string | undefined;
  readonly attempts: number;
  readonly seconds: number;
  /** True if any attempt may have taken effect. */
  readonly outcomeUnknown: boolean;
}

/** A driver call that failed after all retries. The first line has the cause and the remedy, and the last one the RPC and the resource. */
export class DriverCallError extends CosiError {
  override readonly name = "DriverCallError";
  readonly code: number;
  readonly outcomeUnknown: boolean;
  /** The last line, for an error that gives other advice for the same cause. */
  readonly call: string;

  constructor(readonly details: DriverCallErrorDetails) {
    const { rpc, verb, code, errorName, reason, subject, driver } = details;
    const [, ...rest] = reason.trim().split("\n");
    const summary = withAdvice(details);
    const named = errorName === undefined || render(summary).includes(errorName) ? "" : ` (${errorName})`;
    const call = `${rpc}: ${codeName(code)}${named}${describeAttempts(details)} [${subject}, ${driver}]`;
    super(details.errorCode ?? "DriverCallFailed", [summary, bucketObjectHint(verb, reason)], {
      diagnostics: [...rest, call].join("\n"),
    });
    this.call = call;
    this.code = code;
    this.outcomeUnknown = details.outcomeUnknown;
  }
}

/** Empty if there was one attempt and no retry was possible. */
function describeAttempts({ verb, code, attempts, seconds }: DriverCallErrorDetails): string {
  if (attempts <= 1 && (verb === undefined || recoveryOf(code) === "final")) return "";
  return ` (${attempts} ${attempts === 1 ? "attempt" : "attempts"} in ${seconds.toFixed(1)} s)`;
}

/** A failed attempt. */
export interface Failure {
  /** Set if reconnecting failed, or the driver's guard rejected the call. */
  readonly errorCode?: ErrorCode | undefined;
  readonly code: number;
  /** Secrets masked. */
  readonly reason: string;
  /** Only the bundled drivers send it. Secrets masked. */
  readonly report?: FailureReport | undefined;
  /** The status was OK, but the response could not be decoded. */
  readonly undecodable: boolean;
  /** The deadline passed without a response. The connection may be dead. */
  readonly timedOut?: boolean;
  /** The undecodable response contained a new credential. */
  readonly issued?: boolean;
  /** A retry would fail in the same way, regardless of the code. */
  readonly final?: boolean;
  /** The driver reported that the attempt changed nothing, regardless of the code. */
  readonly noEffect?: boolean;
  /** The driver's guard rejected the call, so the code says nothing about the resource. */
  readonly unprocessed?: boolean;
  /** Overrides the default advice for the code. */
  readonly hint?: Message | undefined;
  /** The driver rejected the call because this bucket has no ownership record. */
  readonly unrecordedBucket?: string;
  /** The driver has rejected the call as meant for another store, and would take it with this store accepted. */
  readonly storeOverride?: string | undefined;
  readonly reading?: InterpretedError;
}
