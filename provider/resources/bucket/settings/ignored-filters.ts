// Programs load this file, so it imports nothing that calls a driver.

/** True if `ignoreChanges` makes Pulumi take the lifecycle rules, or their filters, from the state. */
export function ignoresFilters(ignoreChanges: readonly string[] = []): boolean {
  return ignoreChanges.some((path) =>
    /^(\*|settings(\.\*|\.lifecycleRules(\[[\d*]+\](\.(prefix|tags|objectSize\w+))?)?)?)$/.test(path),
  );
}
