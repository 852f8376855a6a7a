import { createHash } from "node:crypto";
import { canonical } from "./values";

/** A short map key for a possibly large value. Independent of property order. */
export function digest(value: unknown): string {
  return createHash("sha256").update(canonical(value)).digest("base64url");
}
