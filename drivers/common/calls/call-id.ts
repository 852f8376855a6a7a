import { AsyncLocalStorage } from "node:async_hooks";
import type { Metadata } from "@grpc/grpc-js";
import { callMetadata } from "../../../provider/contracts/metadata";
import { nonEmpty } from "../../../provider/util/values";

const running = new AsyncLocalStorage<string | undefined>();

/** Runs a call with the ID in its metadata. */
export function withCallId<T>(metadata: Metadata, call: () => T): T {
  return running.run(nonEmpty(metadata.get(callMetadata)[0]?.toString()), call);
}

/** The ID that the running call shares with its retries. Other COSI systems send none. */
export function callId(): string | undefined {
  return running.getStore();
}
