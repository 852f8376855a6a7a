import { isRecord, secretOutput } from "../../util/values";
import { secretsWithin } from "../../util/secrets/address-password";

/** Marks an output as secret if any address in it contains a password or a signature. */
export function addressOutput<T>(value: T): T {
  return embedsSecret(value) ? secretOutput(value) : value;
}

function embedsSecret(value: unknown): boolean {
  if (typeof value === "string") return secretsWithin(value).length > 0;
  if (Array.isArray(value)) return value.some(embedsSecret);
  return isRecord(value) && Object.values(value).some(embedsSecret);
}
