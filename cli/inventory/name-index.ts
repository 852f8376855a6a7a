/** Lists of values by name. An undefined name has no values. */
export class Index<T> {
  readonly #byName = new Map<string, T[]>();

  add(name: string | undefined, value: T): void {
    if (name === undefined) return;
    const values = this.#byName.get(name) ?? [];
    values.push(value);
    this.#byName.set(name, values);
  }

  get(name: string | undefined): readonly T[] {
    return (name === undefined ? undefined : this.#byName.get(name)) ?? [];
  }
}
