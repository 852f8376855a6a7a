import { fork, type ChildProcess } from "node:child_process";
import * as path from "node:path";
import { onShutdown } from "../../tools/setup/shutdown.mjs";

/** A control message for the driver process. */
export interface DriverRequest {
  readonly ask: "calls" | "forget";
}

export interface DriverCalls {
  /** Number of calls, by RPC. */
  readonly counts: Readonly<Record<string, number>>;
}

/** Runs the driver in a separate process, so that its resource usage is not measured. */
export class DriverProcess {
  private constructor(
    readonly endpoint: string,
    readonly stop: () => Promise<void>,
    private readonly child: ChildProcess,
  ) {}

  static async start(): Promise<DriverProcess> {
    const child = fork(path.join(__dirname, "driver-main.ts"), {
      execArgv: ["-r", "ts-node/register/transpile-only"],
    });
    const exited = new Promise<void>((resolve) =>
      child.once("exit", () => {
        resolve();
      }),
    );
    const stop = async (): Promise<void> => {
      child.kill("SIGTERM");
      await exited;
    };
    const unregister = onShutdown(stop);
    void exited.then(unregister);
    const { endpoint } = await answerOf<{ endpoint: string }>(child);
    return new DriverProcess(endpoint, stop, child);
  }

  /** The calls since the last `forget`. */
  async calls(): Promise<DriverCalls> {
    return this.#ask<DriverCalls>({ ask: "calls" });
  }

  /** Clears the recorded calls. */
  async forget(): Promise<void> {
    await this.#ask({ ask: "forget" });
  }

  #ask<Answer>(request: DriverRequest): Promise<Answer> {
    const answer = answerOf<Answer>(this.child);
    this.child.send(request);
    return answer;
  }
}

function answerOf<Answer>(child: ChildProcess): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const ended = (): void => {
      reject(new Error("the driver of the benchmark has ended"));
    };
    child.once("exit", ended);
    child.once("message", (message) => {
      child.off("exit", ended);
      resolve(message as Answer);
    });
  });
}
