import { createHash } from "node:crypto";
import type { RpcName } from "../../faults/rpc-proxy";
import type { Stack } from "../../stack";
import type { Subject } from "./subject";

/** Registers the keys and passwords in a response for the stack's leak detection. */
export function registerGrantedSecrets(
  stack: Pick<Stack, "registerSecret">,
  { secretsOfReply }: Pick<Subject, "secretsOfReply">,
  rpc: RpcName,
  reply: Uint8Array,
): void {
  for (const [name, value] of secretsOfReply(rpc, reply)) {
    const isKey = /key|token|password/i.test(name) && typeof value === "string" && value !== "";
    if (isKey) stack.registerSecret(`${name} of a ${rpc} (${digest(value)})`, value);
  }
}

/** Distinguishes keys from each other. */
function digest(value: string): string {
  return createHash("sha256").update(value).digest("hex").slice(0, 8);
}
