import type { InterpretedError } from "../../contracts/contract";
import type { ErrorCode } from "../../util/errors";

/** A failed attempt. */
export interface Failure {
  /** Set if reconnecting failed. */
  readonly errorCode?: ErrorCode | undefined;
  readonly code: number;
  /** Secrets masked. */
  readonly reason: string;
  /** The status was OK, but the response could not be decoded. */
  readonly undecodable: boolean;
  /** The deadline passed without a response. The connection may be dead. */
  readonly timedOut?: boolean;
  /** The undecodable response contained a new credential. */
  readonly issued?: boolean;
  /** A retry would fail in the same way, regardless of the code. */
  readonly final?: boolean;
  /** The driver rejected the call as meant for another store, without processing it. */
  readonly wrongStore?: boolean;
  /** Overrides the default advice for the code. */
  readonly hint?: string | undefined;
  readonly reading?: InterpretedError;
}
