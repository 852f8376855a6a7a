import assert from "node:assert/strict";
import { Lifecycle, printed, type Properties } from "./lifecycle";
import { bucketAccessProvider } from "./providers";
import { beginRun } from "./run";

/** Drives one `BucketAccess` through the provider in the engine's order, with a new run per command. */
export class AccessStack {
  readonly #access = new Lifecycle(bucketAccessProvider);
  outputs: Properties = {};
  /** The warnings of the last successful command. */
  warnings: string[] = [];

  constructor(private program: Properties) {}

  /** Whether the program, with the changes, differs from the state. */
  async hasChanges(changes: Properties = {}): Promise<boolean | undefined> {
    beginRun();
    return (await this.#diff({ ...this.program, ...changes })).changes;
  }

  /** Edits the program and applies it. Only rotations may replace the access. */
  up(changes: Properties = {}): Promise<void> {
    this.program = { ...this.program, ...changes };
    return this.#run(async () => {
      const old = this.outputs;
      const diff = "name" in old ? await this.#diff(this.program) : undefined;
      if (diff?.replaces?.length === 0) {
        if (diff.changes === true) this.outputs = await this.#access.update(old, this.program);
        return;
      }
      if (diff !== undefined) assert.deepEqual(diff.replaces, ["rotation"]);
      this.outputs = (await this.#access.create(this.program)).outputs;
      if (diff !== undefined) await this.#access.delete(old);
    });
  }

  refresh(): Promise<void> {
    return this.#run(async () => {
      this.outputs = (await this.#access.read(this.outputs)).outputs;
    });
  }

  destroy(): Promise<void> {
    return this.#run(() => this.#access.delete(this.outputs));
  }

  async #diff(program: Properties) {
    const { inputs, failures } = await this.#access.check(this.outputs, program);
    if (failures.length > 0) throw new Error(failures.join("\n"));
    return this.#access.diff(this.outputs, inputs);
  }

  async #run(command: () => Promise<void>): Promise<void> {
    beginRun();
    this.warnings = await printed(command);
  }
}
