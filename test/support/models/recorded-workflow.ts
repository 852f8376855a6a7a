import type { Cluster } from "../kubernetes/shared-cluster";
import type { CallStage } from "../call-script";
import { quickProgram } from "../programs/program";
import type { Answer, FakeDriver } from "../fake-driver";
import { Stack } from "../stack";
import type { Rpc } from "./storing-fake";
import type { Timeline } from "./timeline";

export interface RecordingDriver {
  readonly fake: FakeDriver;
  forget(): void;
  on(when: CallStage, moment: (call: { readonly rpc: Rpc }) => Promise<Answer | undefined>): () => void;
}

/** The fixture parts common to all API models. */
export interface WorkflowParts<Driver extends RecordingDriver> {
  readonly cluster: Cluster;
  readonly namespace: string;
  readonly driver: Driver;
  readonly timeline: Timeline;
  readonly kubeconfigPath: string;
}

/**
 * A real API server without a controller, a test namespace, a driver, and a timeline of API writes and RPCs.
 */
export abstract class RecordedWorkflow<Driver extends RecordingDriver> implements WorkflowParts<Driver> {
  readonly cluster: Cluster;
  readonly namespace: string;
  readonly driver: Driver;
  readonly timeline: Timeline;
  readonly kubeconfigPath: string;
  readonly #stacks: Stack[] = [];

  /** @param rpcNames RPC names in the timeline. */
  constructor(parts: WorkflowParts<Driver>, rpcNames: Readonly<Record<Rpc, string>>) {
    ({
      cluster: this.cluster,
      namespace: this.namespace,
      driver: this.driver,
      timeline: this.timeline,
      kubeconfigPath: this.kubeconfigPath,
    } = parts);
    for (const when of ["received", "done"] as const) {
      this.driver.on(when, async ({ rpc }) => {
        await this.timeline.mark(`${rpcNames[rpc]} ${when}`);
        return undefined;
      });
    }
  }

  /** Creates a stack for the real CLI. Cleanup removes it without running `destroy`. */
  async stack(source: string): Promise<Stack> {
    const stack = await Stack.create({ source }, { KUBECONFIG: this.kubeconfigPath, ...quickProgram });
    this.#stacks.push(stack);
    return stack;
  }

  /** Clears the recorded calls and events. Data in the driver and the API server is unchanged. */
  async restart(): Promise<void> {
    this.driver.forget();
    await this.timeline.restart();
  }

  async stop(): Promise<void> {
    for (const stack of this.#stacks) await stack.remove();
    this.driver.fake.stop();
  }
}
