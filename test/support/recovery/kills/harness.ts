import { errorText } from "../../../../provider/util/error-text";
import { Cluster } from "../../kubernetes/cluster";
import { commandNamed, pathTo, type Command } from "./commands";
import { differences } from "./difference";
import type { Dump } from "./dump";
import { Lane } from "./lane";
import type { ProxyEvent, Point } from "./point";
import { runWithKill } from "./run-with-kill";
import type { Subject } from "./subject";
import { customResourceDefinitionsProvider as definitions } from "../../providers";

/** The result and the traffic of an uninterrupted command. */
export interface Reference {
  readonly dump: Dump;
  readonly events: readonly ProxyEvent[];
}

/** The result of testing one kill point. */
export interface Outcome {
  readonly point: Point;
  /** The event at which the kill happened; `undefined` if the kill point was never reached. */
  readonly killedAt?: ProxyEvent;
  /** The CLI's exit code, or `null` if a signal terminated it. */
  readonly code?: number | null;
  /** The output of the killed command. */
  readonly text?: string;
  /** The URNs in the state after an interrupt. */
  readonly recorded?: readonly string[];
  /** Describes the failure to recover, if any. */
  readonly problem?: string;
}

/**
 * Kills a command at given points, reruns it, and compares the result with an uninterrupted run. Uses a real
 * store, API server, CLI and driver process. Up to two programs run at a time, because CI has two
 * processors.
 */
export class KillHarness {
  readonly #references = new Map<string, Deferred<Reference>>();
  #work: Promise<unknown>;

  private constructor(
    private readonly subject: Subject,
    private readonly cluster: Cluster,
    private readonly lanes: readonly [Lane, ...Lane[]],
    learned: readonly Command[],
  ) {
    for (const { name } of learned) this.#references.set(name, new Deferred());
    this.#work = this.#learn(lanes[0], learned);
  }

  /**
   * Starts the servers and the reference runs.
   *
   * @param names The commands to test. Defaults to all.
   * @param concurrency How many programs run at a time. Each has its own store and driver.
   */
  static async start(
    subject: Subject,
    names: readonly string[] = subject.commands.map(({ name }) => name),
    concurrency: 1 | 2 = 2,
  ): Promise<KillHarness> {
    const cluster = await Cluster.start({ controllerManager: false });
    const kubernetes = { kubeconfig: cluster.plane.kubeconfig };
    await definitions.create({ kubernetes, model: subject.model, owner: "organization/base/test" });
    const start = () => Lane.start(subject, cluster);
    const lanes = await Promise.all([start(), ...(concurrency === 2 ? [start()] : [])]);
    const learned = subject.commands.filter(({ name }) => names.includes(name));
    return new KillHarness(subject, cluster, lanes, learned);
  }

  /**
   * The uninterrupted run of a command.
   *
   * @throws Error if the harness was not started with the command.
   */
  reference(command: string): Promise<Reference> {
    const reference = this.#references.get(command);
    if (reference === undefined) throw new Error(`no undisturbed run of ${command} is made`);
    return reference.promise;
  }

  /**
   * Tests kill points concurrently, in an order that needs few runs.
   *
   * @returns One promise per point, in the given order.
   */
  try(points: readonly Point[]): Promise<Outcome>[] {
    const waiting = points.map((point) => ({ point, outcome: new Deferred<Outcome>() }));
    const outcomes = waiting.map(({ outcome }) => outcome.promise);
    const work = async (lane: Lane): Promise<void> => {
      for (;;) {
        const fits = waiting.findIndex(({ point }) =>
          commandNamed(this.subject, point.command).from.includes(lane.condition),
        );
        const [task] = waiting.splice(Math.max(fits, 0), 1);
        if (task === undefined) return;
        const outcome = await this.#try(lane, task.point);
        try {
          if (outcome.problem !== undefined) await lane.renew();
        } finally {
          // Only now is the lane free for the caller's next point.
          task.outcome.resolve(outcome);
        }
      }
    };
    const [learning, ...free] = this.lanes;
    const learned = this.#work.then(() => work(learning));
    this.#work = Promise.allSettled([learned, ...free.map(work)]).then((ends) => {
      const problem = `no program is left to try it with: ${ends.map(reasonOf).join("; ")}`;
      for (const { point, outcome } of waiting) outcome.resolve({ point, problem });
    });
    return outcomes;
  }

  /** Waits for running work, then stops everything. */
  async stop(): Promise<void> {
    await this.#work;
    await Promise.all(this.lanes.map((lane) => lane.stop()));
    await this.cluster.stop();
  }

  /** Stops everything immediately. */
  async abandon(): Promise<void> {
    await Promise.all(this.lanes.map((lane) => lane.abandon()));
    await this.cluster.stop();
  }

  async #try(lane: Lane, point: Point): Promise<Outcome> {
    try {
      const command = commandNamed(this.subject, point.command);
      await bring(lane, command.from);
      lane.prepare(command);
      const { code, text, killedAt } = await runWithKill(lane, command, point);
      const happened = {
        point,
        code,
        text,
        ...(killedAt === undefined ? {} : { killedAt }),
        ...(point.victim === "interrupt" ? { recorded: await recordedUrns(lane) } : {}),
      };
      const problem = await this.#problem(lane, command);
      if (problem === undefined) return happened;
      return { ...happened, problem: `${problem}\nOutput of the killed run:\n${text}` };
    } catch (error) {
      return { point, problem: error instanceof Error ? (error.stack ?? error.message) : String(error) };
    }
  }

  /** Reruns the command and describes any difference from the reference run. */
  async #problem(lane: Lane, command: Command): Promise<string | undefined> {
    // A killed CLI leaves the file backend locked.
    await lane.stack.run(["cancel", "--yes"]);
    const { code, text } = await lane.stack.run(command.args);
    if (code !== 0) return `the same command again ended with ${code}:\n${text}`;
    lane.condition = command.to;
    const { dump } = await this.reference(command.name);
    const found = differences(await lane.dump(), dump);
    return found.length === 0 ? undefined : found.join("\n");
  }

  /** Records the reference runs sequentially. A failure in one does not affect the next. */
  async #learn(lane: Lane, learned: readonly Command[]): Promise<void> {
    try {
      for (const command of learned) {
        const reference = this.#references.get(command.name);
        try {
          reference?.resolve(await referenceOf(lane, command));
        } catch (error) {
          reference?.reject(error);
          await lane.renew();
        }
      }
    } catch (error) {
      for (const reference of this.#references.values()) reference.reject(error);
    }
  }
}

async function referenceOf(lane: Lane, command: Command): Promise<Reference> {
  await bring(lane, command.from);
  lane.prepare(command);
  const { code, text, events } = await runWithKill(lane, command);
  if (code !== 0) throw new Error(`an undisturbed ${command.name} ended with ${code}:\n${text}`);
  lane.condition = command.to;
  return { dump: await lane.dump(), events };
}

function reasonOf(end: PromiseSettledResult<void>): string {
  return end.status === "rejected" ? errorText(end.reason) : "it ended";
}

async function recordedUrns({ stack }: Lane): Promise<string[]> {
  const { resources } = await stack.state();
  return resources.map(({ urn }) => urn);
}

/** A promise that is settled externally. */
class Deferred<T> {
  resolve: (value: T) => void = () => undefined;
  reject: (reason: unknown) => void = () => undefined;
  readonly promise = new Promise<T>((resolve, reject) => {
    this.resolve = resolve;
    this.reject = reject;
  });

  constructor() {
    // The promise may never be awaited.
    this.promise.catch(() => undefined);
  }
}

/** Runs the commands needed to reach one of the conditions. An empty stack is brought to the first. */
async function bring(lane: Lane, conditions: Command["from"]): Promise<void> {
  if (conditions.includes(lane.condition)) return;
  const [first] = conditions;
  for (const command of pathTo(lane.subject, lane.condition, [first])) {
    lane.prepare(command);
    await lane.stack.succeed(command.args);
    lane.condition = command.to;
  }
}
