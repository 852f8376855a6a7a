import { AsyncLocalStorage } from "node:async_hooks";
import type { Metadata } from "@grpc/grpc-js";
import { formatOrigin, originMetadata, parseOrigin } from "../../../provider/contracts/origin";

const running = new AsyncLocalStorage<string>();

/** Runs a call with the origin in its metadata. Formatting it again keeps a caller's text out of policies. */
export function withOrigin<T>(metadata: Metadata, call: () => T): T {
  return running.run(formatOrigin(parseOrigin(metadata.get(originMetadata)[0]?.toString() ?? "")), call);
}

/** The formatted origin of the running call, or an empty string. */
export function currentOrigin(): string {
  return running.getStore() ?? "";
}
