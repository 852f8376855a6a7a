import { FailedResourceError } from "../../provider/pulumi/failed";
import { Lifecycle, printed, wire, type Properties } from "./lifecycle";
import { beginRun, ctx } from "./run";

/** The state of one resource, with the replaced entries that a failed update leaves. Calls the provider as the engine does. */
export class ReplacedResource {
  readonly #provider: Lifecycle;
  outputs: Properties = {};
  pendingDeletes: Properties[] = [];

  constructor(provider: unknown) {
    this.#provider = new Lifecycle(provider);
  }

  /** Checks and diffs, as a preview does. */
  async plan(program: Properties) {
    const replaced = this.pendingDeletes.map((outputs) => ({ id: outputs["name"], delete: true, outputs }));
    if (replaced.length > 0) ctx.state.resources = () => Promise.resolve(replaced);
    const { inputs, failures } = await this.#provider.check(this.outputs, program);
    if (failures.length > 0) throw new Error(failures.join("\n"));
    return this.#provider.diff(this.outputs, inputs);
  }

  /** The steps of an update up to the point at which dependents are updated. */
  async register(program: Properties): Promise<void> {
    const old = this.outputs;
    const diff = "name" in old ? await this.plan(program) : undefined;
    if (diff?.replaces?.length === 0) {
      if (diff.changes === true) this.outputs = await this.#provider.update(old, program);
      return;
    }
    const deletesFirst = diff?.deleteBeforeReplace === true;
    if (deletesFirst) {
      await this.#provider.check({}, program);
      await this.#provider.delete(old);
      this.outputs = {};
    }
    const store = (outputs: Properties) => {
      if (diff !== undefined && !deletesFirst) this.pendingDeletes.push(old);
      this.outputs = outputs;
    };
    try {
      store((await this.#provider.create(program)).outputs);
    } catch (error) {
      if (error instanceof FailedResourceError) store(wire(error.properties));
      throw error;
    }
  }

  /** The last steps of an update. */
  async deleteReplaced(): Promise<void> {
    for (const entry of this.pendingDeletes.toReversed()) {
      await this.#provider.delete(entry);
      this.pendingDeletes.pop();
    }
  }

  /** @returns The warnings. */
  up(program: Properties): Promise<string[]> {
    beginRun();
    return printed(() => this.register(program).then(() => this.deleteReplaced()));
  }

  /** An update in which a dependent fails. */
  upUntilRollout(program: Properties): Promise<string[]> {
    beginRun();
    return printed(() => this.register(program));
  }

  async refresh(): Promise<void> {
    beginRun();
    this.outputs = (await this.#provider.read(this.outputs)).outputs;
  }

  destroy(): Promise<string[]> {
    beginRun();
    return printed(() => this.#provider.delete(this.outputs).then(() => this.deleteReplaced()));
  }
}
