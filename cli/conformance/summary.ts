import { status } from "@grpc/grpc-js";
import type { Context } from "./context";
import type { ReportLine } from "./report";

/** Result of one lifecycle step. */
export type StepResult = "works" | "fails" | "not implemented" | "not run";

/** Whether a program can use the driver, whatever its compliance. */
export interface Summary {
  readonly lifecycle: Readonly<Record<"create" | "grant" | "revoke" | "delete", StepResult>>;
  /** Granted credentials were tested against the backend. Otherwise the results rely on the driver's responses. */
  readonly credentialsTested: boolean;
  /** Inputs that work around the problems found, each with its reason. */
  readonly suggestedOptions: readonly string[];
}

/** Summarizes a run after its cleanup. */
export function summaryOf(context: Context, lines: readonly ReportLine[]): Summary {
  const { contract, exchanges, replies, backend } = context;
  const step = (verb: keyof Summary["lifecycle"], works: boolean): StepResult => {
    const last = exchanges
      .filter(({ rpc, neverSent }) => rpc === contract.rpcs[verb].name && !neverSent)
      .at(-1);
    if (last === undefined) return "not run";
    if (works) return "works";
    return last.code === status.UNIMPLEMENTED ? "not implemented" : "fails";
  };
  const revokeFailed = context.hasFailed({ cosi: "GRPC-026", deployment: "DEP-027" });
  return {
    lifecycle: {
      create: step(
        "create",
        replies.buckets.some(({ bucketId }) => bucketId !== ""),
      ),
      grant: step(
        "grant",
        replies.grants.some(({ accountId, credentials }) => accountId !== "" && credentials.size > 0),
      ),
      revoke: step("revoke", context.hasSucceeded("revoke") && !revokeFailed),
      delete: step("delete", context.hasSucceeded("delete")),
    },
    credentialsTested: backend.createProbe !== undefined,
    suggestedOptions: [
      ...new Set(lines.flatMap(({ problems }) => problems.flatMap(({ option }) => option ?? []))),
    ],
  };
}
