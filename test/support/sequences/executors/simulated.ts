import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { createRequire } from "node:module";
import { format } from "node:util";
import type * as stackStatus from "../../../../cli/status/stack-status";
import type * as supervised from "../../../../provider/driver/process/supervised-driver";
import type { CompleteProvider } from "../../../../provider/pulumi/hosted";
import type * as context from "../../../../provider/run/context";
import { errorText } from "../../../../provider/util/error-text";
import type { Step } from "../../../../provider/util/errors";
import { createRunFolder } from "../../../../tools/local/run-folder";
import { withEnvironment } from "../../environment";
import { Lifecycle, wire, type Properties } from "../../lifecycle";
import { built } from "../memory/built";
import { Deployment, type Entry, type ProviderOf } from "./deployment";
import type { Executor, Invocation, Result, StackExecutor } from "./executor";
import { fakeKubernetes } from "./fake-kubernetes";
import { faultVariables } from "./faults";
import { untilKillPoint } from "./kill-point";
import { ProgramRun } from "./program-run";
import { checkSteps } from "./step-check";

// The built package, which the program and the stored provider paths resolve to.
const load = createRequire(__filename);
const { RunContext } = load("pulumi-cosi/provider/run/context") as typeof context;
const { DriverProcesses } = load(
  "pulumi-cosi/provider/driver/process/supervised-driver",
) as typeof supervised;
const { withStepFaults } = load("./step-faults.cjs") as {
  withStepFaults: <Provider>(provider: Provider, source: string) => Provider;
};

const storeVariables = [
  "S3_DRIVER_CLIENT_ENDPOINT",
  "S3_DRIVER_S3_ENDPOINT",
  "S3_DRIVER_ADMIN_TOKEN",
  "PGPORT",
  "AWS_SECRET_ACCESS_KEY",
  "PGPASSWORD",
];

export interface SimulatedStack extends StackExecutor {
  /** The state. During a run, it has the steps that have finished. */
  entries: Entry[];
}

export interface SimulatedExecutor extends Executor {
  createStack(name: string): Promise<SimulatedStack>;
}

/**
 * Runs the real program and providers in this process, under a fake engine. Driver processes outlive a run, as they do
 * in a Pod, because starting one takes longer than most runs.
 *
 * @param sharesDrivers False starts the drivers for each run, as the CLI does.
 * @param initialState The state that each new stack starts with.
 */
export async function simulatedExecutor({
  sharesDrivers = true,
  initialState = [] as Entry[],
} = {}): Promise<SimulatedExecutor> {
  const folder = await createRunFolder("sequences");
  /** By the store in the shell's variables, which a driver inherits. */
  const drivers = new Map<string, supervised.DriverProcesses>();

  function contextFor({ variables }: Invocation, log: (line: string) => void): context.RunContext {
    const shell = storeVariables.map((name) => variables[name]).join();
    const processes = drivers.get(shell) ?? new DriverProcesses();
    drivers.set(shell, processes);
    const ctx = new RunContext();
    ctx.log.redirect(log);
    const shared = { start: processes.start.bind(processes), stopAll: () => Promise.resolve() };
    if (sharesDrivers) Object.assign(ctx.connections, { processes: shared });
    return ctx;
  }

  async function withStatus(
    state: readonly Entry[],
    invocation: Invocation,
    result: Result,
  ): Promise<Result> {
    if (invocation.asksStatus !== true || result.status !== "succeeded") return result;
    const { statusOf } = built("cli/status/stack-status") as typeof stackStatus;
    const ctx = contextFor(invocation, () => undefined);
    const accesses = await withEnvironment(invocation.variables, () =>
      statusOf(
        state.map((entry) => ({ ...entry })),
        { ctx, now: Date.now() },
      ).finally(() => ctx.connections.close()),
    );
    return { ...result, reported: accesses.flatMap(({ keys }) => keys) };
  }

  async function deploy(
    stack: { readonly name: string; state: Entry[]; updating?: Deployment | undefined },
    invocation: Invocation,
    isPreview: boolean,
    log: (line: string) => void,
    killed: Promise<"killed">,
  ): Promise<Result["status"]> {
    const ctx = contextFor(invocation, log);
    invocation.cancelled?.addEventListener("abort", () => {
      ctx.connections.cancel();
    });
    const deployment = new Deployment(
      stack.state.map((entry) => ({ ...entry })),
      providers(ctx, invocation),
      {
        ...invocation,
        isPreview,
      },
    );
    if (!isPreview) stack.updating = deployment;
    const wrongSteps = checkSteps(ctx.steps, () => deployment.call);
    // As without checkpoints, an export has none of this run's steps.
    const exported =
      invocation.exportFails === true
        ? undefined
        : stack.state.map((entry) => ({
            ...entry,
            delete: entry.isPendingDelete,
            pendingReplacement: entry.isPendingReplacement,
          }));
    ctx.state.resources = () => {
      invocation.onExport?.();
      return Promise.resolve(exported);
    };
    ctx.choices.configured = JSON.stringify(invocation.resumeData);
    ctx.state.mayFollowPlan = () => Promise.resolve(false);
    ctx.state.skippingOption = () => Promise.resolve(invocation.targets && "--target");
    ctx.state.isDestroy = () => Promise.resolve(invocation.command === "destroy");
    let running: ProgramRun | undefined;
    const restoreListeners = onUnhandledRejection((error) => {
      if (running === undefined) throw error;
      running.fail(error);
    });
    const run = async (): Promise<"succeeded"> => {
      const { command, refresh, runProgram } = invocation;
      const start = () => (running = new ProgramRun(stack.name, invocation, isPreview));
      if (command === "refresh" || refresh) await deployment.refresh();
      if (command === "up") await deployment.update(start());
      if (command === "destroy") await deployment.destroy(runProgram ? start() : undefined);
      if (isPreview)
        invocation.onPreview?.(
          JSON.stringify({
            config: { "cosi:leaveData": JSON.stringify(invocation.leaveData) },
            steps: deployment.steps,
          }),
        );
      return "succeeded";
    };
    try {
      return await Promise.race([run(), killed]);
    } catch (error) {
      log(`error: ${errorText(error)}`);
      return "failed";
    } finally {
      if (!isPreview) stack.state = deployment.state;
      stack.updating = undefined;
      await ctx.connections.close();
      restoreListeners();
      assert.deepEqual(wrongSteps, []);
    }
  }

  function createStack(name: string): Promise<SimulatedStack> {
    const stack: Parameters<typeof deploy>[0] = { name, state: initialState };
    return Promise.resolve({
      get entries() {
        return (stack.updating?.state ?? stack.state).map((entry) => ({ ...entry }));
      },
      set entries(entries) {
        stack.state = entries;
      },
      run: (invocation) =>
        untilKillPoint(folder.path, invocation.killAfter, (variables, killed) =>
          withEnvironment({ ...invocation.variables, ...faultVariables(invocation), ...variables }, () =>
            collectingOutput(async (log) => {
              const preview =
                invocation.skipPreview === true || (await deploy(stack, invocation, true, log, killed));
              if (preview !== true && invocation.previewOnly === true) return preview;
              return preview === "failed" ? preview : deploy(stack, invocation, false, log, killed);
            }),
          ),
        ).then((result) => withStatus(stack.state, invocation, result)),
      state: () =>
        Promise.resolve(
          stack.state.map(({ urn, outputs, ...entry }) => ({
            urn,
            outputs,
            isComplete: !entry.hasInitErrors && !entry.isPendingReplacement && !entry.isPendingDelete,
          })),
        ),
      backUp() {
        const { state } = stack;
        return () => {
          stack.state = state;
          return Promise.resolve();
        };
      },
      deleteFromState(urnEnd, id) {
        stack.state = stack.state.filter(
          (entry) => !(entry.urn.endsWith(urnEnd) && (id === undefined || entry.id === id)),
        );
      },
      remove: () => Promise.resolve(),
    });
  }

  return {
    createStack,
    async stop() {
      await Promise.all([...drivers.values()].map((processes) => processes.stopAll()));
      await folder.remove();
    },
  };
}

/** Replaces the listeners of the test runner, and returns a function that restores them. */
function onUnhandledRejection(listener: (error: unknown) => void): () => void {
  const listeners = process.listeners("unhandledRejection");
  process.removeAllListeners("unhandledRejection").on("unhandledRejection", listener);
  return () => {
    process.off("unhandledRejection", listener);
    for (const each of listeners) process.on("unhandledRejection", each);
  };
}

/** Without an engine, the SDK writes a program's warnings to the console. */
async function collectingOutput(
  run: (log: (line: string) => void) => Promise<Result["status"]>,
): Promise<Result> {
  const lines: string[] = [];
  const steps: Step[] = [];
  const record = (step: unknown) => void steps.push(step as Step);
  subscribe("pulumi-cosi:step", record);
  const { warn } = console;
  console.warn = (...parts: unknown[]) => lines.push(format(...parts));
  try {
    return { status: await run((line) => lines.push(line)), output: lines.join("\n"), steps };
  } finally {
    console.warn = warn;
    unsubscribe("pulumi-cosi:step", record);
  }
}

/** Loads providers from their stored path, and calls them as Pulumi's host does. */
function providers(ctx: context.RunContext, { pluginKubeconfig }: Invocation): ProviderOf {
  // It runs in another process, so it shares no cache with the dynamic providers.
  const kubernetes = fakeKubernetes(new RunContext().clusters, pluginKubeconfig);
  return ({ __provider }) => {
    if (typeof __provider !== "string") return kubernetes;
    const [, file = ""] = /require\("(.+)"\)/.exec(__provider) ?? [];
    const { createProvider } = load(file) as {
      createProvider: (ctx: context.RunContext) => CompleteProvider<Properties, Properties>;
    };
    const provider = withStepFaults(createProvider(ctx), file);
    const lifecycle = new Lifecycle(provider);
    const stored = (properties: unknown) => ({ ...wire(properties), __provider });
    return {
      check: (olds, news) => lifecycle.check(olds, news),
      diff: (olds, news, id) => lifecycle.diff(olds, news, id),
      delete: (outputs, id) => lifecycle.delete(outputs, id),
      async create(inputs) {
        const { id, outs } = await provider.create(wire(inputs));
        return { id, outputs: stored(outs) };
      },
      update: async (id, olds, news) => stored((await provider.update(id, wire(olds), wire(news))).outs),
      async read(id, olds) {
        const read = await provider.read(id, wire(olds));
        return read.id
          ? { id: read.id, outputs: stored(read.props), inputs: read.inputs ? stored(read.inputs) : {} }
          : undefined;
      },
    };
  };
}
