import { createHash } from "node:crypto";

/**
 * Opaque owner of a create or grant. `cosi-driver-s3` records it and rejects the same name from a second owner,
 * who would otherwise receive the first owner's bucket. Other drivers ignore it.
 */
export const ownerMetadata = "pulumi-cosi-owner";

/**
 * Idempotency key of a grant, for contracts that do not name accounts. `cosi-driver-s3` returns the same account
 * for the same key. Other drivers ignore it.
 */
export const requestMetadata = "pulumi-cosi-request";

/** The value for {@link requestMetadata}. */
export function requestOf(...parts: readonly string[]): string {
  return createHash("sha256")
    .update(JSON.stringify(["request", ...parts]))
    .digest("hex")
    .slice(0, 32);
}

/**
 * The value for {@link ownerMetadata}. It is derived from the stack id if there is one, because that id can be
 * recovered from the cluster after the state is lost. Otherwise it is derived from the original Driver's seed.
 */
export function ownerOf(
  { seed, ownerSeed = seed }: { seed: string; ownerSeed?: string },
  stackId?: string | null,
): string {
  return createHash("sha256")
    .update(`owner ${stackId ?? ownerSeed}`)
    .digest("hex")
    .slice(0, 32);
}
