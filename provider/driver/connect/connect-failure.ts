import { status } from "@grpc/grpc-js";
import { CosiError, type ErrorCode } from "../../util/errors";

/** The driver could not be started, reached or identified. */
export class ConnectFailure extends CosiError {
  /** The gRPC code that determines whether to retry. */
  readonly code: number;
  /** Overrides the default advice for the code. */
  readonly hint: string | undefined;

  constructor(
    errorCode: ErrorCode,
    reason: string,
    { code = status.UNAVAILABLE, hint }: { code?: number; hint?: string } = {},
  ) {
    super(errorCode, reason);
    this.code = code;
    this.hint = hint;
  }
}
