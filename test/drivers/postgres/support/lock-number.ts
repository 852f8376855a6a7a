import { createHash } from "node:crypto";

/** Computes the number of a driver lock, as any database user could. */
export function lockNumber(key: string): string {
  return createHash("sha256").update(`pulumi-cosi\n${key}`).digest().readBigInt64BE().toString();
}
