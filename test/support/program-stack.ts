import assert from "node:assert/strict";
import type { Properties } from "./lifecycle";
import type { Entry } from "./sequences/executors/deployment";
import type { Invocation } from "./sequences/executors/executor";
import type { SimulatedStack } from "./sequences/executors/simulated";

export type RunOptions = Partial<Omit<Invocation, "command" | "program">>;

export interface RunResult {
  /** The label of the resource whose step was the last one of a failed run; `undefined` on success. */
  readonly stoppedAt: string | undefined;
  /** The error; empty on success. */
  readonly message: string;
  /** The lines that were printed before the end or the error. */
  readonly warnings: readonly string[];
  /** In epoch milliseconds. */
  readonly startedAt: number;
  readonly endedAt: number;
}

/** @param what Context for the assertion's message. */
export function assertSucceeded({ stoppedAt, message }: RunResult, what = ""): void {
  assert.ok(stoppedAt === undefined, `${what} failed at ${stoppedAt}: ${message}`.trimStart());
}

/**
 * A stack of the simulated engine that keeps its program, and tells which resource a run is at. Runs skip the preview
 * unless their options say otherwise.
 *
 * A resource's label is the end of its URN, such as `cosi:Bucket::photos`, unless `labels` has a shorter one for that end.
 */
export class ProgramStack {
  /** The label of the resource whose provider was called last. */
  running: string | undefined;

  /**
   * @param program JavaScript with `cosi` and `pulumi` in scope. Assign to it to edit the program.
   * @param defaults The options of every run.
   */
  constructor(
    private readonly engine: SimulatedStack,
    public program: string,
    public defaults: RunOptions = {},
    private readonly labels: Readonly<Record<string, string>> = {},
  ) {}

  up(options: RunOptions = {}): Promise<RunResult> {
    return this.#run("up", options);
  }

  preview(options: RunOptions = {}): Promise<RunResult> {
    return this.#run("up", { ...options, skipPreview: false, previewOnly: true });
  }

  refresh(options: RunOptions = {}): Promise<RunResult> {
    return this.#run("refresh", options);
  }

  destroy(options: RunOptions = {}): Promise<RunResult> {
    return this.#run("destroy", options);
  }

  /** The state's resources by label, without components. */
  state(): Map<string, Entry> {
    const resources = this.engine.entries.filter(({ isCustom }) => isCustom);
    return new Map(resources.map((entry) => [this.#labelOf(entry.urn), entry]));
  }

  outputs(label: string): Properties {
    return this.#entry(label).outputs;
  }

  id(label: string): string {
    return this.#entry(label).id;
  }

  /** Removes a resource from the state, as `pulumi state delete` does. */
  forget(label: string): void {
    const { urn } = this.#entry(label);
    this.engine.entries = this.engine.entries.filter((entry) => entry.urn !== urn);
  }

  /** Edits the state between runs. Unlike {@link state}, the list has every entry of a replaced resource. */
  editState(edit: (entries: Entry[]) => Entry[]): void {
    this.engine.entries = edit(this.engine.entries);
  }

  /** Exports the state, also in the middle of a run. @returns A function that imports it between runs. */
  backUp(): () => void {
    const { entries } = this.engine;
    return () => {
      this.engine.entries = entries;
    };
  }

  #entry(label: string): Entry {
    const state = this.state();
    return state.get(label) ?? assert.fail(`The state has no ${label}: ${[...state.keys()].join(", ")}`);
  }

  #labelOf(urn: string): string {
    const end = /[^:/]+:[^:]+::[^:]+$/.exec(urn)?.[0] ?? urn;
    return Object.keys(this.labels).find((label) => this.labels[label] === end) ?? end;
  }

  async #run(command: Invocation["command"], options: RunOptions): Promise<RunResult> {
    const source = `const cosi = require("pulumi-cosi"), pulumi = require("@pulumi/pulumi"); ${this.program}`;
    const startedAt = Date.now();
    let stoppedAt = "the program";
    const { status, output } = await this.engine.run({
      command,
      program: [{ type: "Script", name: "program", args: { source } }],
      skipPreview: true,
      ...this.defaults,
      ...options,
      variables: { ...this.defaults.variables, ...options.variables },
      onStep: (urn) => {
        stoppedAt = this.running = this.#labelOf(urn);
      },
    });
    const [printed = "", ...errors] = output.split(/^error: /m);
    return {
      stoppedAt: status === "succeeded" ? undefined : stoppedAt,
      message: errors.join(""),
      warnings: printed.split("\n").filter((line) => line !== ""),
      startedAt,
      endedAt: Date.now(),
    };
  }
}
