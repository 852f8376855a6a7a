// Which resource may return to a released bucket or database. The providers and the bundled drivers share these rules.
import { sha256 } from "../util/values";
import { isSameStack, parseOrigin } from "./origin";

/** Stands for a resource's complete URN in the record of the data that it has released. This is a stored format. */
export function resourceDigest(urn: string): string {
  return sha256(`resource ${urn}`, 32);
}

/** What a record says about the resource that has released the data. */
export interface Release {
  /** Its {@link resourceDigest}. Absent if the release could not read the state, and in records up to 0.12.0. */
  readonly resource?: string | undefined;
  /** The formatted origin of the create. */
  readonly origin?: string | undefined;
}

/**
 * True if the record shows that a resource has released the data. A record without a digest shows only the stack.
 *
 * @param resources The digests of the resource's URN and aliases.
 * @param ownOrigin The formatted origin of the resource.
 */
export function isReleasedBy(
  // Equivalent mutant: `""` to `"Stryker was here!"`, because a text that is no origin names no stack.
  { resource = "", origin = "" }: Release,
  resources: readonly string[],
  ownOrigin: string,
): boolean {
  return resource === ""
    ? isSameStack(parseOrigin(origin), parseOrigin(ownOrigin))
    : resources.includes(resource);
}
