/** Separates new names from pre-existing ones. */
export class NewNameTracker {
  #before: ReadonlySet<string> = new Set();

  /** Records names as pre-existing. */
  ignore(names: Iterable<string>): void {
    this.#before = new Set(names);
  }

  /** The new names, sorted. */
  newNames(names: readonly string[]): string[] {
    return names.filter((name) => !this.#before.has(name)).sort();
  }
}
