import { AsyncLocalStorage } from "node:async_hooks";
import type { Metadata } from "@grpc/grpc-js";
import { storeMetadata } from "../../../provider/contracts/metadata";
import { readString, tryParseRecord } from "../../../provider/util/values";

const running = new AsyncLocalStorage<string>();

/** Runs a call with the `ExpectedStore.issuedKeys` in its metadata. */
export function withIssuedKey<T>(metadata: Metadata, call: () => T): T {
  const expected = tryParseRecord(metadata.get(storeMetadata)[0]?.toString());
  return running.run(readString(expected?.["issuedKeys"]), call);
}

/** The ID of the key that the running call's state has for an account. It identifies the key, but proves nothing. */
export function issuedKeyId(accountId: string): string | undefined {
  const pairs = (running.getStore() ?? "").split(",").map((pair) => pair.split(" "));
  return pairs.find(([, account]) => account === accountId)?.[0];
}
