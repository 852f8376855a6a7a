import type { ErrorReading } from "../../contracts/contract";

/** A failed attempt. */
export interface Failure {
  readonly code: number;
  /** Secrets masked. */
  readonly reason: string;
  /** The status was OK, but the response could not be decoded. */
  readonly undecodable: boolean;
  /** The deadline passed without a response. The connection may be dead. */
  readonly unanswered?: boolean;
  /** The undecodable response contained a new credential. */
  readonly issued?: boolean;
  /** A retry would fail in the same way, regardless of the code. */
  readonly final?: boolean;
  /** The driver rejected the call as meant for another store, without processing it. */
  readonly wrongStore?: boolean;
  /** Overrides the default advice for the code. */
  readonly next?: string;
  readonly reading?: ErrorReading;
}
