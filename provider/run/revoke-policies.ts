/** How to treat NOT_FOUND in response to a revoke. */
export type RevokeNotFound = "fail" | "ignore";

/**
 * The program's current `revokeNotFound` settings. Pulumi never updates the state of a resource that is pending
 * deletion.
 */
export class RevokePolicies {
  readonly #policies = new Map<string, RevokeNotFound>();

  /** @param keys All keys under which the resource may be deleted. */
  set(keys: readonly string[], policy: RevokeNotFound = "fail"): void {
    for (const key of keys) this.#policies.set(key, policy);
  }

  /** Returns `undefined` if the program did not run or does not declare the resource. */
  get(key: string): RevokeNotFound | undefined {
    return this.#policies.get(key);
  }

  /** True if setting the input can help: the program declares the resource, or did not run, as in `destroy`. */
  isConfigurable(key: string): boolean {
    return this.#policies.size === 0 || this.#policies.has(key);
  }
}
