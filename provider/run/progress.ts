/** What the calls of all providers show about the run as a whole. `Steps` follows single resources of some providers. */
export class RunProgress {
  #hasChecked = false;
  /** Resources that were checked without a state, and whose create has not begun. */
  #pendingCreates = 0;
  /** The Pulumi IDs of the entries that the engine deletes along with a dependency. */
  readonly #condemned = new Set<string>();

  /** Only an update or its preview checks resources. Its first `check` can come after other calls. */
  get hasChecked(): boolean {
    return this.#hasChecked;
  }

  recordCheck({ hasState }: { hasState: boolean }): void {
    this.#hasChecked = true;
    if (!hasState) this.#pendingCreates += 1;
  }

  recordCreate(): void {
    this.#pendingCreates -= 1;
  }

  recordCondemned(id: string): void {
    this.#condemned.add(id);
  }

  /** True if a create may follow the delete of this entry. The engine deletes removed resources after all creates. */
  mayPrecedeCreate(id: string): boolean {
    return this.#pendingCreates > 0 || this.#condemned.has(id);
  }
}
