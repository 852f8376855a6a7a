import { errorText } from "../../../provider/util/error-text";
import type { Executor } from "./executors/executor";
import { isFailure, runText, type Finding } from "./findings";
import { KeyHistory } from "./holders/key-history";
import { Timeline } from "./holders/timeline";
import { FakeApiServer } from "./memory/fake-api-server";
import { MemoryStore } from "./memory/memory-store";
import { wireInMemory } from "./memory/wiring";
import { holderOperations, operations } from "./operations";
import type { Sequence, Step } from "./sequence";
import { Session } from "./session";
import { advice } from "./stops/advice";
import { judgeStop } from "./stops/follower";
import type { Stop } from "./stops/stop";
import { TestCluster } from "./stores/test-cluster";
import { TestStore, type Backend } from "./stores/test-store";
import { Violation, InvariantChecker } from "./invariant-checker";

export interface Outcome {
  /** The steps that were performed, up to the one that failed. */
  readonly sequence: Sequence;
  readonly runs: InvariantChecker["runs"];
  /** The stops of the sequence's own commands, without their repeats. */
  readonly stops: readonly Stop[];
  /** The harm or the dead end that the sequence has met. */
  readonly failure?: Finding | undefined;
  /** Its safe stops and wrong messages. */
  readonly notes: readonly Finding[];
}

export interface RunOptions {
  /** After this time, in epoch milliseconds, only the destroys remain. */
  readonly deadline?: number;
  /** Selects the stops whose advice is followed. Each costs a replay of the steps before it. @default all */
  readonly follows?: (stop: Stop) => boolean;
}

/** Ends a step at a stop, before the sequence reacts to it. */
class Interruption extends Error {
  constructor(readonly stop: Stop) {
    super(stop.code);
  }
}

const closingSteps = (["staging", "production"] as const).map((stack): Step => ({
  stack,
  operation: "destroy",
  args: {},
}));

/** How each command ended, with the code of its error. */
export function endings({ runs }: Outcome): string[] {
  return runs.map(({ command, result }) => {
    // The CLI repeats warnings after an error, and their codes do not say why the command failed.
    const output = result.output.replaceAll(/^.*\bwarning: .*$/gm, "");
    const [code = ""] = result.status === "failed" ? (/(?<=error: .*)\[[A-Z]\w+\] /s.exec(output) ?? []) : [];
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
   * Runs a sequence on empty stores, then destroys both stacks. The sequence reacts to a stop as its steps say, mostly
   * with a revert. So each stop is then reached once more in a replay, in which the user follows its advice instead.
   */
  async run(sequence: Sequence, executor: Executor, options: RunOptions = {}): Promise<Outcome> {
    const { outcome, unproven } = await this.#play(sequence, executor, options);
    const notes = [...outcome.notes];
    for (const { stop, steps, index } of outcome.failure ? [] : unproven) {
      const replay = await this.#play({ ...sequence, steps }, executor, options, index);
      const { failure, notes: found } = replay.outcome;
      if (failure !== undefined) return { ...outcome, sequence: { ...sequence, steps }, failure, notes };
      const proof = found.filter((finding) => finding.stop === stop.code);
      if (proof.length === 0) {
        const title = "a replay reaches the same stop";
        return { ...outcome, failure: { class: "harm", title, message: runText(stop.run) }, notes };
      }
      notes.push(...found.filter((finding) => finding.stop !== undefined));
    }
    return { ...outcome, notes };
  }

  /** @param branchesAt For a replay: the index of the stop whose advice is followed. The replay ends there. */
  async #play(
    { backends, steps }: Sequence,
    executor: Executor,
    { deadline = Infinity, follows = () => true }: RunOptions,
    branchesAt?: number,
  ): Promise<{ outcome: Outcome; unproven: { stop: Stop; steps: Step[]; index: number }[] }> {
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
    const performed: Step[] = [];
    const stops: Stop[] = [];
    const unproven: { stop: Stop; steps: Step[]; index: number }[] = [];
    const onStop = (stop: Stop) => {
      if (isRepeat(stop, stops.at(-1), checker.runs)) return;
      const index = stops.push(stop) - 1;
      // Nothing comes after a closing destroy, so its advice can be followed at once.
      const isClosing = closingSteps.some((step) => step === performed.at(-1));
      if (index === branchesAt || (isClosing && follows(stop))) throw new Interruption(stop);
      if (follows(stop)) unproven.push({ stop, steps: [...performed], index });
    };
    const sessions = {
      staging: new Session("staging", staging, checker, onStop),
      production: new Session("production", production, checker, onStop),
    };
    const findings: Finding[] = [];
    const result = () => ({
      unproven,
      outcome: {
        sequence: { backends, steps: performed },
        runs: checker.runs,
        stops,
        failure: findings.find(isFailure),
        notes: [...findings.filter((each) => !isFailure(each)), ...checker.wrongMessages.map(wrongMessage)],
      },
    });
    const disconnect = isReal ? undefined : wireInMemory([first, second], this.#fakeCluster, timeline);
    try {
      for (const step of branchesAt === undefined ? [...steps, ...closingSteps] : steps) {
        if (Date.now() > deadline && branchesAt === undefined && !closingSteps.includes(step)) continue;
        performed.push(step);
        const session = sessions[step.stack];
        try {
          if (!(await operations[step.operation].perform(session, step.args))) performed.pop();
        } catch (error) {
          if (error instanceof Interruption) findings.push(...(await judgeStop(session, error.stop, advice)));
          else findings.push(harm(error));
        }
        if (findings.some(isFailure)) break;
      }
      return result();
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

/** A retry that has failed like the run just before it. */
function isRepeat({ run, error }: Stop, previous: Stop | undefined, runs: Outcome["runs"]): boolean {
  const isRetry = run.retries !== undefined && previous?.run.result === runs.at(-2)?.result;
  return isRetry && previous?.error === error;
}

/** Whatever else ends a sequence counts as harm, also an error of the test itself. */
function harm(error: unknown): Finding {
  return error instanceof Violation
    ? { class: "harm", title: error.invariant, message: error.message }
    : { class: "harm", title: "error", message: (error as Error).stack ?? errorText(error) };
}

function wrongMessage({ invariant, message }: Violation): Finding {
  return { class: "wording", title: invariant, message };
}
