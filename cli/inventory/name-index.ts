/** Lists of values by name. An undefined name has no values. */
export class Index<T> {
  readonly #byName = new Map<string, T[]>();

  add(name: string | undefined, value: T): void {
    if (name === undefined) return;
    this.#byName.getOrInsert(name, []).push(value);
  }

  get(name: string | undefined): readonly T[] {
    return (name === undefined ? undefined : this.#byName.get(name)) ?? [];
  }
}
