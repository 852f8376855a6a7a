import { AsyncLocalStorage } from "node:async_hooks";
import type { Metadata } from "@grpc/grpc-js";
import { formatOrigin, originMetadata, parseOrigin } from "../../../provider/contracts/origin";
import { quote } from "../text";

const running = new AsyncLocalStorage<string>();

/** Runs a call with the origin in its metadata. Formatting it again keeps a caller's text out of policies. */
export function withOrigin<T>(metadata: Metadata, call: () => T): T {
  return running.run(formatOrigin(parseOrigin(metadata.get(originMetadata)[0]?.toString() ?? "")), call);
}

/** The formatted origin of the running call, or an empty string. */
export function currentOrigin(): string {
  return running.getStore() ?? "";
}

/** Ends the error for a taken name with the stack that its record names. Empty if it names none. */
export function originClause(origin = "", policy?: string): string {
  const { project, stack } = parseOrigin(origin);
  if (project === undefined || stack === undefined) return "";
  const verb = policy === "Released" ? "released it and retained its data" : "declared it";
  return `; stack ${quote(`${project}/${stack}`)} ${verb}`;
}
