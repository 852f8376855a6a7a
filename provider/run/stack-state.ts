import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { fieldAt } from "../kubernetes/fields";
import { engineAddress } from "../util/host-process";

const exportTimeoutMs = 120_000;

/**
 * The stack's other resources, which the provider protocol does not carry. Reading them starts the CLI, so use this
 * only before a rare step that could lose data.
 */
export class StackState {
  /** The URNs, below the stack, that new or replaced resources of the program have as aliases. */
  readonly aliases = new Set<string>();
  #resources: Promise<unknown[] | undefined> | undefined;

  /** The resources as `pulumi stack export` prints them, with encrypted secrets. `undefined` if that command fails. */
  resources(stack: string): Promise<unknown[] | undefined> {
    if (engineAddress() === undefined) return Promise.resolve([]);
    return (this.#resources ??= exportResources(stack));
  }
}

async function exportResources(stack: string): Promise<unknown[] | undefined> {
  const args = ["stack", "export", "--non-interactive", `--stack=${stack}`];
  const env = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" };
  try {
    const options = { env, timeout: exportTimeoutMs, maxBuffer: Infinity };
    const { stdout } = await promisify(execFile)("pulumi", args, options);
    const resources = fieldAt(JSON.parse(stdout), "deployment", "resources");
    return Array.isArray(resources) ? (resources as unknown[]) : [];
  } catch {
    // The caller warns. The CLI's output is not shown, because it may quote the state.
    return undefined;
  }
}
