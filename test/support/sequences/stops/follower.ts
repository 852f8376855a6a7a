import { errorText } from "../../../../provider/util/error-text";
import type { Action } from "../../../../provider/util/errors";
import { runText, type Finding } from "../findings";
import { Violation } from "../invariant-checker";
import { withReverseAliases, type Program, type Slot } from "../model/program";
import { actionsIn, type ActionOf } from "../model/shown-advice";
import type { Command, Run } from "../model/world";
import type { Session } from "../session";
import type { Stop } from "./stop";

/** What a user does for one kind of action. */
export interface Advice {
  readonly kind: Action["do"];
  /** @returns False if the advice has a condition that does not hold. Nothing has been changed then. */
  readonly follow: (user: Follower, action: Action) => boolean | Promise<boolean>;
}

export function on<Kind extends Action["do"]>(
  kind: Kind,
  follow: (user: Follower, action: ActionOf<Kind>) => boolean | Promise<boolean>,
): Advice {
  return { kind, follow: (user, action) => follow(user, action as ActionOf<Kind>) };
}

/** Each bucket of a stack can stop an update several times, for different reasons. */
const maxRuns = 20;

class Impasse extends Error {
  constructor(
    readonly outcome: "dead end" | "unknown advice",
    message: string,
  ) {
    super(message);
  }
}

/** Classifies a stop by following its advice. The session cannot continue its sequence afterwards. */
export async function judgeStop(session: Session, stop: Stop, advice: readonly Advice[]): Promise<Finding[]> {
  const finding = await new Follower(session, stop, advice).judge();
  if (finding.class !== "safe stop" || stop.isForeseen || stop.isInRecovery) return [finding];
  const title = `nothing in the program or the stores explains ${stop.code}`;
  return [finding, { ...finding, class: "wording", title }];
}

/** A user who follows the advice of each error, and repeats the command until it succeeds. */
export class Follower {
  /** They apply to all later runs. */
  readonly variables: Record<string, string> = {};
  /** The options of the next run only. */
  options: Partial<Command> = {};
  /** While the user is still reverting a failed update, the invariants of a revert apply. */
  #reverts: Run["reverts"];
  readonly #transcript: string[] = [];
  #runs = 0;

  constructor(
    readonly session: Session,
    /** The error whose advice is being followed. */
    public stop: Stop,
    private readonly advice: readonly Advice[],
  ) {
    this.#reverts = stop.run.reverts;
  }

  /** Follows the advice to its end, and classifies the stop. Every run is checked like any other. */
  async judge(): Promise<Finding> {
    const { code, run } = this.stop;
    const { command, runProgram } = run.command;
    const finding = (kind: Finding["class"], title: string, ...lines: string[]): Finding => ({
      class: kind,
      title,
      stop: code,
      message: [runText(run), ...this.#transcript, ...lines].join("\n"),
    });
    try {
      await this.#overcome(this.stop, { command, runProgram });
      return finding("safe stop", code);
    } catch (error) {
      if (error instanceof Violation)
        return finding("dead end", `the advice of ${code} does harm: ${error.invariant}`, error.message);
      if (!(error instanceof Impasse))
        return finding("harm", "error", (error as Error).stack ?? errorText(error));
      return error.outcome === "dead end"
        ? finding("dead end", `the advice of ${this.stop.code} does not help`, error.message)
        : finding("harm", `the model cannot follow the advice of ${this.stop.code}`, error.message);
    }
  }

  /** Runs an update that the advice asks for first, and follows its errors too. */
  async update(program: Program = this.session.program): Promise<void> {
    this.session.model.program = program;
    this.giveUpRevert();
    const { error } = this.stop;
    const stop = await this.#run({ command: "up" });
    if (stop?.error === error)
      throw new Impasse("dead end", "The first step of the advice has the same error.");
    if (stop !== undefined) await this.#overcome(stop, { command: "up" });
  }

  /** Runs an update of one bucket that the advice asks for first. If it fails, the user goes on with the other advice. */
  async updateOnly(target: Slot, program: Program): Promise<void> {
    const { model } = this.session;
    const wanted = model.program;
    model.program = program;
    this.giveUpRevert();
    await this.#run({ command: "up", target });
    model.program = withReverseAliases(wanted, [program]);
  }

  /** Changes the program so that it asks for something else than before, and is no longer a revert. */
  changePlan(change: (program: Program) => void): boolean {
    const isChanged = this.session.edit(change);
    if (isChanged) this.giveUpRevert();
    return isChanged;
  }

  /** The user no longer expects the buckets and Secrets from before the failed update. */
  giveUpRevert(): void {
    this.#reverts = undefined;
  }

  async #overcome(first: Stop, command: Command): Promise<void> {
    /** The advice that has left the present error as it was. */
    const useless = new Set<Advice>();
    for (let stop: Stop | undefined = first; stop !== undefined;) {
      this.stop = stop;
      useless.add(await this.#followOne(stop, useless));
      if (this.#reverts) this.#reverts = { ...this.#reverts, failed: [...this.#reverts.failed, stop.run] };
      const next = await this.#run(command);
      // The buckets of two stores can have the same name, and so the same error.
      const hasDeletedBucket =
        next !== undefined && next.run.after.buckets.size < next.run.before.buckets.size;
      if (next?.error !== stop.error || hasDeletedBucket) useless.clear();
      stop = next;
    }
  }

  async #followOne({ steps }: Stop, useless: ReadonlySet<Advice>): Promise<Advice> {
    let isUnderstood = false;
    for (const advice of this.advice) {
      const offers = steps.flatMap((step) =>
        actionsIn([step], advice.kind).map((action) => ({ ...step, action })),
      );
      for (const { text, action } of offers) {
        isUnderstood = true;
        if (useless.has(advice)) break;
        const line = this.#transcript.push(`The user follows: ${text}`) - 1;
        if (await advice.follow(this, action)) return advice;
        this.#transcript.splice(line, 1);
      }
    }
    if (!isUnderstood)
      throw new Impasse("unknown advice", "The error has no action that stops/advice.ts knows.");
    throw new Impasse("dead end", "The rest of the advice does not apply, or has been followed already.");
  }

  async #run(command: Command): Promise<Stop | undefined> {
    this.#runs += 1;
    if (this.#runs > maxRuns)
      throw new Impasse("dead end", `The advice has not ended after ${maxRuns} runs.`);
    const options = { skipPreview: true, isAdvised: true, ...command, ...this.options };
    this.options = {};
    const history = options.command === "up" ? { reverts: this.#reverts } : {};
    const { run, stop } = await this.session.attempt(options, history, this.variables);
    this.#transcript.push(runText(run));
    return stop;
  }
}
