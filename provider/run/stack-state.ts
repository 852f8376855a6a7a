import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { fieldAt, stringAt } from "../kubernetes/fields";
import { pathOf, type ObjectReference } from "../kubernetes/object";
import { engineAddress } from "../util/host-process";
import { findRunningCli } from "../util/running-cli";
import { isRecord } from "../util/values";

const exportTimeoutMs = 120_000;

/**
 * The stack's other resources, which the provider protocol does not carry. Reading them starts the CLI, so use this
 * only before a step that could lose data or a key, and never in a run that changes nothing.
 */
export class StackState {
  /** The URNs, below the stack, that new or replaced resources of the program have as aliases. */
  readonly aliases = new Set<string>();
  /** The program's resources, by URN below the stack. `namesNewData`: without its state, it would get a new bucket. */
  readonly declared = new Map<
    string,
    {
      readonly aliases: readonly string[];
      readonly parentAliases?: readonly string[];
      readonly namesNewData: boolean;
    }
  >();
  /** `<organization>/<project>/<stack>`, once a resource of the program has passed it. */
  name: string | undefined;
  /** The URN of any resource. For its own resources, the plugin learns nothing else about the stack. */
  sampleUrn: string | undefined;
  /** False for a context that Pulumi does not call, which has no stack. */
  exists = false;
  #resources: Promise<unknown[] | undefined> | undefined;
  #unconfirmed: Promise<unknown[] | undefined> | undefined;

  /**
   * The resources as `pulumi stack export` prints them, with encrypted secrets. `undefined` means unknown, not empty.
   *
   * Rely only on entries from before the update. The state is read once, and may lack any of this run's steps.
   */
  resources(): Promise<unknown[] | undefined> {
    if (!this.exists) return Promise.resolve([]);
    // The CLI's output is not shown, because it may quote the state.
    return (this.#resources ??= this.#export().catch(() => undefined));
  }

  /** A refresh runs no program, so nothing confirms that the CLI's stack is this one. Trust only a random id in it. */
  unconfirmedResources(): Promise<unknown[] | undefined> {
    if (!this.exists || (this.name ?? this.sampleUrn) !== undefined) return this.resources();
    return (this.#unconfirmed ??= this.#export(false).catch(() => undefined));
  }

  /** Says why the resources are unknown. */
  get failure(): string {
    return `\`pulumi stack export${this.name === undefined ? "" : ` --stack ${this.name}`}\` failed`;
  }

  async #export(confirms = true): Promise<unknown[] | undefined> {
    const { name, sampleUrn } = this;
    const cli = await findRunningCli();
    if (cli === undefined && engineAddress() === undefined) return undefined;
    // The name in a URN lacks the organization, and could select a stack of the user's default organization.
    const stack = name ?? cli?.stack;
    const args = ["stack", "export", "--non-interactive", ...(stack ? [`--stack=${stack}`] : [])];
    const env = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" };
    // A provider runs in the folder of `main`, but a relative backend URL starts at the CLI's.
    const options = { cwd: cli?.folder, env, timeout: exportTimeoutMs, maxBuffer: Infinity };
    const run = () => promisify(execFile)(cli?.command ?? "pulumi", args, options);
    // A file backend is unreadable for a moment while the update writes a checkpoint.
    const { stdout } = await run().catch(run);
    const deployment = fieldAt(JSON.parse(stdout), "deployment");
    const resources = isRecord(deployment) ? (deployment["resources"] ?? []) : undefined;
    if (!Array.isArray(resources)) return undefined;
    const isThisStack = (entry: unknown) =>
      stackOf(stringAt(entry, "urn") ?? "") === stackOf(sampleUrn ?? "");
    return !confirms || name !== undefined || resources.some(isThisStack)
      ? (resources as unknown[])
      : undefined;
  }
}

/** The entry of an app component's Secret. A Secret of the Kubernetes provider can have the same ID. */
export function secretEntryIn(entries: readonly unknown[], secret: ObjectReference): unknown {
  return entries.find(
    (entry) =>
      stringAt(entry, "type")?.endsWith("cosi/kubernetes:Secret") && stringAt(entry, "id") === pathOf(secret),
  );
}

function stackOf(urn: string): string {
  return urn.split("::", 2).join("::");
}
