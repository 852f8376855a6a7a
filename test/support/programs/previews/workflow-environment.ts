import type { Rpc } from "../../models/storing-fake";
import type { RecordedWorkflow, RecordingDriver } from "../../models/recorded-workflow";
import type { PreviewEnvironment } from "./golden-previews";

/** A workflow's cluster and driver, for previews. */
export class WorkflowEnvironment<
  Flow extends RecordedWorkflow<RecordingDriver & { rpcs(): readonly Rpc[] }>,
> implements PreviewEnvironment {
  constructor(readonly flow: Flow) {}

  get names(): Readonly<Record<string, string>> {
    return { [this.flow.namespace]: "shop", [this.flow.kubeconfigPath]: "/etc/kubeconfig" };
  }

  stack(source: string): ReturnType<Flow["stack"]> {
    return this.flow.stack(source) as ReturnType<Flow["stack"]>;
  }

  calls(): readonly Rpc[] {
    return this.flow.driver.rpcs();
  }

  forget(): void {
    this.flow.driver.forget();
  }

  stop(): Promise<void> {
    return this.flow.stop();
  }
}
