import { errorText } from "../../../provider/util/error-text";
import type { Executor } from "./executors/executor";
import { KeyHistory } from "./holders/key-history";
import { Timeline } from "./holders/timeline";
import { FakeApiServer } from "./memory/fake-api-server";
import { MemoryStore } from "./memory/memory-store";
import { wireInMemory } from "./memory/wiring";
import { holderOperations, operations } from "./operations";
import type { Sequence, Step } from "./sequence";
import { Session } from "./session";
import { TestCluster } from "./stores/test-cluster";
import { TestStore, type Backend } from "./stores/test-store";
import { Violation, InvariantChecker } from "./invariant-checker";

export interface Outcome {
  /** The steps that were performed, up to the one that failed. */
  readonly sequence: Sequence;
  readonly runs: InvariantChecker["runs"];
  /** The violated invariant, or "error" if the test itself could not continue. */
  readonly failure?: { readonly invariant: string; readonly message: string };
}

/** How each command ended, with the code of its error. */
export function endings({ runs }: Outcome): string[] {
  return runs.map(({ command, result }) => {
    const [code = ""] = result.status === "failed" ? (/\[[A-Z]\w+\] /.exec(result.output) ?? []) : [];
    return `${command.command} ${result.status} ${code}`.trim();
  });
}

/** Two stores of each kind and an API server, on which sequences run one after another. */
export class SequenceHarness {
  /** By position and kind. */
  readonly #stores = new Map<string, Promise<TestStore>>();
  readonly #fakeCluster = new FakeApiServer();
  #cluster: Promise<TestCluster> | undefined;

  /** @param stores `memory` uses fakes, which only the simulated engine can reach. */
  constructor(private readonly stores: "real" | "memory" = "real") {}

  /** Starts the stores now instead of in the first sequence that uses them. */
  async start(): Promise<void> {
    const backends = ["minio", "garage"] as const;
    await Promise.all(
      backends.flatMap((backend) => [this.#store("first", backend), this.#store("second", backend)]),
    );
  }

  /**
   * Runs a sequence on empty stores, then destroys both stacks.
   *
   * @param deadline After this time, in epoch milliseconds, only the destroys remain.
   */
  async run({ backends, steps }: Sequence, executor: Executor, deadline = Infinity): Promise<Outcome> {
    const [first, second] = await Promise.all([
      this.#store("first", backends[0]),
      this.#store("second", backends[1]),
    ]);
    const hasSecrets = steps.some(
      ({ operation, args }) => operation === "add-claim" || args["app"] !== undefined,
    );
    const isReal = this.stores === "real";
    const realCluster = isReal && hasSecrets ? await this.#realCluster() : undefined;
    const cluster = isReal ? realCluster : this.#fakeCluster;
    await Promise.all([first.clear(), second.clear(), cluster?.clear()]);
    const [staging, production] = await Promise.all([
      executor.createStack("staging"),
      executor.createStack("production"),
    ]);
    const hasPods = !isReal && steps.some(({ operation }) => operation in holderOperations);
    const fakes = [first, second].filter((store) => store instanceof MemoryStore);
    const timeline = hasPods ? new Timeline(this.#fakeCluster, fakes) : undefined;
    const checker = new InvariantChecker({ first, second }, cluster, timeline && new KeyHistory(timeline));
    const sessions = {
      staging: new Session("staging", staging, checker),
      production: new Session("production", production, checker),
    };
    const performed: Step[] = [];
    const outcome = { sequence: { backends, steps: performed }, runs: checker.runs };
    const ending = (["staging", "production"] as const).map((stack): Step => ({
      stack,
      operation: "destroy",
      args: {},
    }));
    const disconnect = isReal ? undefined : wireInMemory([first, second], this.#fakeCluster, timeline);
    try {
      for (const step of [...steps, ...ending]) {
        if (Date.now() > deadline && !ending.includes(step)) continue;
        performed.push(step);
        if (!(await operations[step.operation].perform(sessions[step.stack], step.args))) performed.pop();
      }
      return outcome;
    } catch (error) {
      const failure =
        error instanceof Violation
          ? { invariant: error.invariant, message: error.message }
          : { invariant: "error", message: (error as Error).stack ?? errorText(error) };
      return { ...outcome, failure };
    } finally {
      disconnect?.();
      timeline?.stop();
      await Promise.all([staging.remove(), production.remove()]);
    }
  }

  async stop(): Promise<void> {
    const started = await Promise.allSettled(this.#stores.values());
    for (const store of started) if (store.status === "fulfilled") await store.value.server.stop();
    await this.#cluster?.then(
      ({ issuer }) => issuer.plane.stop(),
      () => undefined,
    );
  }

  #realCluster(): Promise<TestCluster> {
    return (this.#cluster ??= TestCluster.start());
  }

  #store(position: string, backend: Backend): Promise<TestStore> {
    const key = `${position} ${backend}`;
    const issuer = async () => (await this.#realCluster()).issuer;
    const store =
      this.#stores.get(key) ?? (this.stores === "real" ? TestStore : MemoryStore).start(backend, issuer);
    this.#stores.set(key, store);
    return store;
  }
}
