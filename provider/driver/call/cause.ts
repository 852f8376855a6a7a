import { reportText, type FailureReport } from "../../contracts/failure-report";
import type { Failure } from "./driver-call-error";

type Explained = Pick<Failure, "reason" | "report">;

/**
 * What the driver has said, without the attempt that a bundled driver puts before the cause. The last line of an error
 * names the call and the resource instead.
 */
export function causeIn({ reason, report }: Explained): string {
  return report === undefined ? reason : reportText(report);
}

/** The first line of {@link causeIn}, without a final period. */
export function causeOf(failure: Explained): string {
  const [line = ""] = causeIn(failure).trim().split("\n");
  return line.trim().replace(/\.$/, "") || "the driver gave no reason";
}

/** Changes every text that the driver has sent, for example to mask it. */
export function mapTexts<Of extends Explained>(failure: Of, change: (text: string) => string): Of {
  const { reason, report } = failure;
  return { ...failure, reason: change(reason), report: report && mapReport(report, change) };
}

export function mapReport(
  { reason, cause, advice }: FailureReport,
  change: (text: string) => string,
): FailureReport {
  return { reason, cause: change(cause), advice: advice && change(advice) };
}
