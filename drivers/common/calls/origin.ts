import { AsyncLocalStorage } from "node:async_hooks";
import type { Metadata } from "@grpc/grpc-js";
import { adviceSeparator, ownerStackPrefix } from "../../../provider/contracts/driver-texts";
import { formatOrigin, isSameStack, originMetadata, parseOrigin } from "../../../provider/contracts/origin";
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

const retainedByThisStack = "an earlier deployment of this stack retained it";

/** A stack gets a new owner ID after `destroy`, so only the origin shows that the data was the caller's. */
function isRetainedByCaller(origin: string, policy: string | undefined): boolean {
  return policy === "Released" && isSameStack(parseOrigin(origin), parseOrigin(currentOrigin()));
}

/** The cause of the error for a name whose record has another owner. */
export function otherOwnerCause(origin = "", policy?: string): string {
  return isRetainedByCaller(origin, policy)
    ? `it already exists, because ${retainedByThisStack}`
    : `it belongs to another owner, such as another Pulumi stack${originClause(origin, policy)}`;
}

/** Ends the error for a taken name with the stack that its record names. Empty if it names none. */
export function originClause(origin = "", policy?: string): string {
  if (isRetainedByCaller(origin, policy)) return `, and ${retainedByThisStack}`;
  const { project, stack } = parseOrigin(origin);
  if (project === undefined || stack === undefined) return "";
  const verb = policy === "Released" ? "released it and retained its data" : "declared it";
  return `${adviceSeparator}${ownerStackPrefix}${quote(`${project}/${stack}`)} ${verb}`;
}
