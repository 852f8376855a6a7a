import type { FailureReport } from "../../../provider/contracts/failure-report";
import { escapeControls } from "../../../provider/util/printable";
import type { ErrorKind } from "../driver-error";
import type { LogFields } from "../log";

/** The value of the trailer. Its cause has no attempt before it, so a leading pronoun becomes the object's name. */
export function encodeReport(report: FailureReport, kind: ErrorKind, subject: LogFields): Buffer {
  const object = objectOf(kind, subject);
  const cause =
    object === undefined
      ? report.cause
      : report.cause.replace(/^its? /, (pronoun) => (pronoun === "it " ? `${object} ` : `${object}: its `));
  return Buffer.from(JSON.stringify(escapeControls({ ...report, cause })));
}

/** A call for an account also names its bucket, which is the object that the call may not find. */
function objectOf(kind: ErrorKind, { account, bucket, deployment, id }: LogFields): string | undefined {
  const objects = Object.entries({ account, bucket, database: deployment, "": id }).flatMap(([noun, name]) =>
    name === undefined ? [] : `${noun} ${name}`.trim(),
  );
  return objects.at(kind === "not-found" ? -1 : 0);
}
