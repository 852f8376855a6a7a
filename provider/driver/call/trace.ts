import type { ContractName } from "../../contracts/contract";
import { codeName } from "./codes";
import { redact } from "../secrets/redaction";
import type { Logger } from "../../util/logger";

const variable = "PULUMI_COSI_TRACE";

export interface TracedAttempt {
  readonly contract: ContractName;
  readonly method: {
    readonly path: string;
    readonly requestType: string;
    readonly replyType: string;
  };
  readonly endpoint: string;
  /** From 1. */
  readonly attempt: number;
  readonly request: Uint8Array;
  readonly reply: Uint8Array | undefined;
  readonly code: number;
  /** The driver's error message. */
  readonly reason: string | undefined;
  readonly milliseconds: number;
  /** Masks the secrets that were passed to a child driver. */
  readonly mask?: ((text: string) => string) | undefined;
}

/** Prints one redacted line per attempt if PULUMI_COSI_TRACE is 1. */
export function traceCall(log: Logger, attempt: TracedAttempt): void {
  if (process.env[variable] !== "1") return;
  const { contract, method, code, reason, request, reply, mask = (text: string) => text } = attempt;
  const line = [
    `rpc ${method.path} ${codeName(code)} ${attempt.milliseconds} ms attempt ${attempt.attempt}`,
    `at ${attempt.endpoint}`,
    mask(show(contract, method.requestType, request)),
    ...(reply === undefined ? [] : ["→", mask(show(contract, method.replyType, reply))]),
    ...(reason === undefined ? [] : ["→", mask(JSON.stringify(reason))]),
  ].join(" ");
  log.info(line);
}

function show(contract: ContractName, type: string, bytes: Uint8Array): string {
  try {
    return JSON.stringify(redact(contract, type, bytes).json);
  } catch {
    return `(${bytes.length} bytes that are not a valid ${type})`;
  }
}
