import assert from "node:assert/strict";
import { isRecord } from "../../../provider/util/values";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { Lifecycle, printed, wire, type Properties } from "../lifecycle";
import { beginRun, closeConnections } from "../run";

export interface ProgramResource {
  readonly name: string;
  /** The export of a `provider` module. */
  readonly provider: unknown;
  /** Computes the inputs. `outputs` and `id` look up an earlier resource. */
  readonly inputs: (outputs: (name: string) => Properties, id: (name: string) => string) => Properties;
}

/** A resource's state entry. */
export interface Entry {
  readonly id: string;
  readonly outputs: Properties;
  /** The last create or update failed, so the next `up` updates the resource regardless of `diff`. */
  readonly failed: boolean;
}

export interface RunResult {
  /** The resource that failed; `undefined` on success. */
  readonly stoppedAt: string | undefined;
  /** The error message; empty on success. */
  readonly message: string;
  readonly warnings: readonly string[];
  /** Start and end times, in epoch milliseconds. */
  readonly startedAt: number;
  readonly endedAt: number;
}

/**
 * Asserts that the run succeeded.
 *
 * @param what Context for the assertion message.
 */
export function assertSucceeded({ stoppedAt, message }: RunResult, what = ""): void {
  assert.deepEqual(
    { stoppedAt, message },
    { stoppedAt: undefined, message: "" },
    what === "" ? undefined : what,
  );
}

/**
 * Emulates the Pulumi engine and state for a linear program. Each run starts with a fresh context, processes
 * the resources in order, and stops at the first failure.
 */
export class SmallStack {
  /** The resource that the current run is processing. */
  running: string | undefined;
  readonly #resources: readonly (ProgramResource & { readonly lifecycle: Lifecycle })[];
  readonly #entries = new Map<string, Entry>();

  constructor(resources: readonly ProgramResource[]) {
    this.#resources = resources.map((resource) => ({
      ...resource,
      lifecycle: new Lifecycle(resource.provider),
    }));
  }

  /** The same state with a different program. */
  withProgram(resources: readonly ProgramResource[]): SmallStack {
    const edited = new SmallStack(resources);
    for (const [name, entry] of this.#entries) edited.#entries.set(name, entry);
    return edited;
  }

  resources(): readonly ProgramResource[] {
    return this.#resources;
  }

  /** State entries by name, in program order. */
  state(): ReadonlyMap<string, Entry> {
    return new Map(this.#entries);
  }

  /** @throws Error for a resource that is not in the state. */
  outputs(name: string): Properties {
    return this.#entry(name).outputs;
  }

  /** @throws Error for a resource that is not in the state. */
  id(name: string): string {
    return this.#entry(name).id;
  }

  #entry(name: string): Entry {
    const entry = this.#entries.get(name);
    if (entry === undefined) throw new Error(`${name} is not in the state`);
    return entry;
  }

  /**
   * Removes a resource from the state without deleting it, like `retainOnDelete` or `pulumi state delete`.
   */
  forget(name: string): Entry {
    const entry = this.#entry(name);
    this.#entries.delete(name);
    return entry;
  }

  /** Adds a state entry for an existing object that the program still declares. */
  remember(name: string, entry: Entry): void {
    this.#entries.set(name, entry);
  }

  up(): Promise<RunResult> {
    return this.#run(this.#resources, async ({ name, lifecycle, inputs }) => {
      const news = inputs(
        (of) => this.outputs(of),
        (of) => this.id(of),
      );
      const entry = this.#entries.get(name);
      const { id, outputs } =
        entry === undefined ? await lifecycle.create(news) : await updated(lifecycle, entry, news, name);
      this.#entries.set(name, { id, outputs, failed: false });
    });
  }

  /** Removes resources that no longer exist from the state. */
  refresh(): Promise<RunResult> {
    const known = this.#resources.filter(({ name }) => this.#entries.has(name));
    return this.#run(known, async ({ name, lifecycle, provider }) => {
      if (!isRecord(provider) || !("read" in provider)) return;
      const id = this.id(name);
      const { outputs } = await lifecycle.read(this.outputs(name), id);
      if (Object.keys(outputs).length === 0) this.#entries.delete(name);
      else this.#entries.set(name, { id, outputs, failed: false });
    });
  }

  destroy(): Promise<RunResult> {
    const known = this.#resources.filter(({ name }) => this.#entries.has(name));
    return this.#run(known.reverse(), async ({ name, lifecycle }) => {
      await lifecycle.delete(this.outputs(name), this.id(name));
      this.#entries.delete(name);
    });
  }

  async #run<T extends { readonly name: string }>(
    resources: readonly T[],
    step: (resource: T) => Promise<void>,
  ): Promise<RunResult> {
    await closeConnections();
    beginRun();
    const startedAt = Date.now();
    let stopped = { stoppedAt: undefined as string | undefined, message: "" };
    const warnings = await printed(async () => {
      for (const resource of resources) {
        this.running = resource.name;
        try {
          await step(resource);
        } catch (error) {
          if (error instanceof FailedResourceError) {
            const { id, properties } = error;
            this.#entries.set(resource.name, { id, outputs: wire(properties), failed: true });
          }
          stopped = {
            stoppedAt: resource.name,
            message: error instanceof Error ? error.message : String(error),
          };
          return;
        }
      }
    });
    return { ...stopped, warnings, startedAt, endedAt: Date.now() };
  }
}

async function updated(
  lifecycle: Lifecycle,
  { id, outputs, failed }: Entry,
  news: Properties,
  name: string,
): Promise<{ id: string; outputs: Properties }> {
  const { inputs, failures } = await lifecycle.check(outputs, news);
  if (failures.length > 0) throw new Error(failures.join("; "));
  const { changes, replaces = [] } = await lifecycle.diff(outputs, inputs, id);
  if (replaces.length > 0) {
    // Nothing depends on a failed resource, so it can be deleted and recreated.
    if (!failed) throw new Error(`${name} would be replaced because of ${replaces.join()}`);
    await lifecycle.delete(outputs, id);
    return lifecycle.create(news);
  }
  return { id, outputs: failed || changes === true ? await lifecycle.update(outputs, news, id) : outputs };
}
