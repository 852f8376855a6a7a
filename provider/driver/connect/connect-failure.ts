import { status } from "@grpc/grpc-js";
import type { FailureReport } from "../../contracts/failure-report";
import { CosiError, type ErrorCode, type Message } from "../../util/errors";

/** The driver could not be started, reached or identified. */
export class ConnectFailure extends CosiError {
  /** The gRPC code that determines whether to retry. */
  readonly code: number;
  /** Overrides the default advice for the code. */
  readonly hint: Message | undefined;
  /** Set if a bundled driver has failed to report its name. */
  readonly report: FailureReport | undefined;

  constructor(
    errorCode: ErrorCode,
    reason: string,
    {
      code = status.UNAVAILABLE,
      hint,
      report,
    }: { code?: number; hint?: Message | undefined; report?: FailureReport | undefined } = {},
  ) {
    super(errorCode, reason);
    this.code = code;
    this.hint = hint;
    this.report = report;
  }
}
