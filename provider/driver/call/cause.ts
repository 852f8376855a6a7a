import { attemptPrefix } from "../../contracts/driver-texts";

const object = `(?:bucket|database|account|user|driver|policy of) "[^"]*"`;

/** The bundled drivers write `cannot <attempt>: <cause>`, after the error's name if the contract has one. */
const preface = new RegExp(
  `^(?:[A-Z_]+: )?${attemptPrefix}((?:[^":]|"[^"]*")*?${object}|determine the capabilities of the store|list the accounts): `,
);

/**
 * A driver's message without the attempt that a bundled driver puts before the cause. The last line of an error names
 * the call and the resource instead.
 *
 * @param isAboutBucket The cause concerns the bucket, even if the call is for an account.
 */
export function causeIn(message: string, isAboutBucket = false): string {
  const [start, attempt = ""] = preface.exec(message) ?? [];
  if (start === undefined) return message;
  const cause = message.slice(start.length);
  const objects = attempt.match(new RegExp(object, "g")) ?? [];
  const subject = objects.at(isAboutBucket ? -1 : 0)?.replace("policy of ", "");
  if (subject === undefined) return cause;
  if (cause.startsWith("it ")) return `${subject} ${cause.slice("it ".length)}`;
  return cause.startsWith("its ") ? `${subject}: ${cause}` : cause;
}
