import assert from "node:assert/strict";
import type { Entry } from "../../support/sequences/executors/deployment";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { wire } from "../../support/lifecycle";
import { names, withSecretWrappers } from "../in-process/monitor";
import type { Extent } from "./extent";
import type { Sandbox, State } from "./sandbox";

/** Runs a command on a sandbox's servers, starting from the given state. @returns The resources that remain. */
type Engine = (
  sandbox: Sandbox,
  state: State,
  command: "up" | "destroy",
) => Promise<readonly { readonly outputs?: Readonly<Record<string, unknown>> }[]>;

export const engines: Readonly<Record<Extent["engine"], Engine>> = {
  async cli(sandbox, state, command) {
    await sandbox.importState(state);
    await sandbox.stack[command]();
    return command === "up"
      ? (await sandbox.exportState()).deployment.resources
      : (await sandbox.stack.state()).resources;
  },

  async simulated({ program: source, stack: { variables } }, state, command) {
    const executor = await simulatedExecutor({ sharesDrivers: false, initialState: entriesOf(state) });
    try {
      const stack = await executor.createStack(names.stack);
      const program = [{ type: "Script", name: "program", args: { source } }];
      const { status, output } = await stack.run({ command, program, variables, skipPreview: true });
      assert.equal(status, "succeeded", output);
      return await stack.state();
    } finally {
      await executor.stop();
    }
  },
};

/** An exported resource. Most of its fields have the same name in the simulated engine. */
interface Exported extends Partial<Entry> {
  readonly urn: string;
  readonly type: string;
  readonly custom?: boolean;
  readonly delete?: boolean;
  readonly initErrors?: readonly string[];
}

/** Converts an export. The simulated engine has no default providers, and keeps secrets as plain text. */
function entriesOf({ deployment }: State): Entry[] {
  const { resources } = wire(JSON.parse(JSON.stringify(deployment), withSecretWrappers));
  return (resources as Exported[])
    .filter(({ type }) => !type.startsWith("pulumi:providers:"))
    .map(({ custom = false, delete: isPendingDelete = false, initErrors, parent = "", ...resource }) => ({
      id: "",
      inputs: {},
      outputs: {},
      aliases: [],
      propertyDependencies: {},
      replaceWith: [],
      deleteBeforeReplace: undefined,
      ...resource,
      parent,
      dependencies: [parent, ...(resource.dependencies ?? [])],
      createdAs: resource.urn,
      isCustom: custom,
      isPendingDelete,
      hasInitErrors: initErrors !== undefined,
    }));
}
