import { status } from "@grpc/grpc-js";
import type { ContractName, UnaryMethod } from "../../contracts/contract";
import { contractOf } from "../../contracts/registry";
import type { DriverOutput } from "../process/driver-output";
import type { Failure } from "./failure";
import { nextInOutput, nextStep } from "./next-step";

/** More lines would bury the cause under output about other calls. */
const shownLines = 5;

/** Appends a child driver's last output to a failure whose advice refers to the log (GRPC-062, GRPC-115). */
export async function withOutput(
  failure: Failure,
  { verb }: Pick<UnaryMethod<never, unknown>, "verb">,
  contract: ContractName,
  output?: DriverOutput,
): Promise<Failure> {
  const { code, reason, undecodable, reading } = failure;
  if (output === undefined || undecodable || reading?.done !== undefined) return failure;
  if (code === status.UNAUTHENTICATED && output.credentialsAdvice !== undefined) {
    return { ...failure, next: output.credentialsAdvice };
  }
  const step = failure.next ?? reading?.next ?? nextStep(code, contractOf(contract).words, verb);
  if (nextInOutput(step, []) === undefined) return failure;
  if (output.hidesLog) return { ...failure, next: "fix the reported problem, then run the command again" };
  const lines = (await output.lastLines()).slice(-shownLines);
  const next = nextInOutput(step, lines) ?? step;
  if (lines.length === 0) return { ...failure, next };
  const said = reason === "" ? "the driver gave no reason" : reason;
  return { ...failure, next, reason: [`${said}; it wrote last:`, ...lines].join("\n") };
}
