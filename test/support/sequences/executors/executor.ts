import type { KeyStatus } from "../../../../cli/status/report";
import type { Step } from "../../../../provider/util/errors";

/** Stands for another declaration, or for one of its outputs. */
export interface Reference {
  readonly $resource: string;
  readonly output?: string;
}

/**
 * A resource of the program, as JSON. Arguments and options can contain references, `{ $output: value }`, and
 * `{ $late: value }` for an output that a preview does not know. A member `{ $unset: true }` is present, but `undefined`.
 */
export interface Declaration {
  /** The path of a class that `pulumi-cosi` exports, `FakeWorkload`, `Parent` or `Script`. */
  readonly type: string;
  /** What references call it. @default its name */
  readonly id?: string;
  readonly name: string;
  readonly args: object;
  readonly options?: object;
}

/** One run of `pulumi`. */
export interface Invocation {
  readonly command: "up" | "refresh" | "destroy";
  readonly program: readonly Declaration[];
  readonly variables: Readonly<Record<string, string>>;
  /** The stack's configuration `cosi:leaveData`. */
  readonly leaveData?: Readonly<Record<string, string>> | undefined;
  /** The stack's configuration `cosi:resumeData`. */
  readonly resumeData?: Readonly<Record<string, string>> | undefined;
  /** The stack's configuration `cosi:startEmpty`. Only the simulated engine has it. */
  readonly startEmpty?: string | undefined;
  readonly skipPreview?: boolean;
  readonly refresh?: boolean;
  /** Makes `pulumi stack export` fail for the providers. Only the simulated engine can. */
  readonly exportFails?: boolean;
  /** Called whenever a provider asks for the state. Only the simulated engine calls it. */
  readonly onExport?: () => void;
  /** Runs `pulumi-cosi status` after a success. Only the simulated engine can. */
  readonly asksStatus?: boolean;
  /** Receives the preview as JSON. Only the simulated engine calls it. */
  readonly onPreview?: (json: string) => void;
  /** Receives the URN of each resource before its provider is called. Only the simulated engine calls it. */
  readonly onStep?: (urn: string) => void;
  /** The kubeconfig of the fake Kubernetes plugin, so that its requests can bypass a fault proxy. @default the shell's */
  readonly pluginKubeconfig?: string | undefined;
  /** Ends after the preview. Only the simulated engine can. */
  readonly previewOnly?: boolean;
  /** For `destroy`. */
  readonly runProgram?: boolean;
  /** The ends of the URNs for `--target`, which is used with `--target-dependents`. */
  readonly targets?: readonly string[] | undefined;
  /** The end of the URN for `--replace`. */
  readonly replace?: string | undefined;
  /** Kills the run when the driver has completed this many changes, before the provider sees the last reply. */
  readonly killAfter?: number | undefined;
  /** Acts as Ctrl-C does for the providers. Only the simulated engine can. */
  readonly cancelled?: AbortSignal;
  /** Fails a step before it has any effect. Only the steps of the provider in `file`, and those of the kind `on`, count. */
  readonly stepFault?: {
    readonly at: number;
    readonly file?: string | undefined;
    readonly on?: string | undefined;
  };
  /** Fails the calls to the driver from this change onward. With `losesReply`, the driver performs that change. */
  readonly outage?: { readonly at: number; readonly losesReply: boolean };
}

export interface Result {
  readonly status: "succeeded" | "failed" | "killed";
  /** Warnings and errors. */
  readonly output: string;
  /** The advice that the package has rendered during the run. The output may not show all of it. */
  readonly steps: readonly Step[];
  /** What `pulumi-cosi status` reports, with `asksStatus`. */
  readonly reported?: readonly KeyStatus[];
}

export interface StateResource {
  readonly urn: string;
  /** With secrets in plain text. */
  readonly outputs: Readonly<Record<string, unknown>>;
  /** False if its last operation failed, or if it is waiting for its deletion or replacement. */
  readonly isComplete: boolean;
}

export interface StackExecutor {
  run(invocation: Invocation): Promise<Result>;
  state(): Promise<readonly StateResource[]>;
  /** Returns a function that imports the state that {@link state} last returned. */
  backUp(): () => Promise<void>;
  /** As `pulumi state delete`, for the end of a URN. Only the simulated engine can. */
  deleteFromState?(urnEnd: string, id?: string): void;
  /** Discards the state. */
  remove(): Promise<void>;
}

/** Runs Pulumi commands. */
export interface Executor {
  createStack(name: string): Promise<StackExecutor>;
  stop(): Promise<void>;
}
