import { isRecord } from "../../../../provider/util/values";
import { diagnostics } from "../../programs/output";

/** A driver call parsed from the trace. */
export interface TracedCall {
  readonly rpc: string;
  /** The status name, such as `OK`. */
  readonly code: string;
  /** Uses JSON field names. Secrets are redacted. */
  readonly request: Readonly<Record<string, unknown>>;
}

/** Parses the calls, in order, from the output of a command run with PULUMI_COSI_TRACE=1. */
export function tracedCalls(text: string): TracedCall[] {
  const lines = (diagnostics(text) || text).matchAll(
    /\brpc \/cosi\.v1\.CosiController\/(\w+) (\w+) .*? at .+? (\{.*?\})(?: → .*)?$/gm,
  );
  return [...lines].map(([, rpc = "", code = "", json = ""]) => {
    const request: unknown = JSON.parse(json);
    return { rpc, code, request: isRecord(request) ? request : {} };
  });
}

/** The RPC names of {@link tracedCalls}. */
export function rpcsOf(text: string): string[] {
  return tracedCalls(text).map(({ rpc }) => rpc);
}
