import type { Answer } from "./fake-driver";

/** The stage of a call: before the driver does its work, or after the work but before the response. */
export type CallStage = "received" | "done";

/** A hook for one stage of a call. A returned value replaces the driver's response. */
export type CallHook<Call> = (call: Call) => Promise<Answer | undefined>;

/** Hooks and scripted responses for a stateful fake driver. */
export class CallScript<Call extends { readonly rpc: string }> {
  readonly #rejections = new Map<string, Answer[]>();
  readonly #hooks: Record<CallStage, CallHook<Call>[]> = { received: [], done: [] };

  /** Adds a hook to every call. Returns a function that removes it. */
  on(when: CallStage, moment: CallHook<Call>): () => void {
    this.#hooks[when].push(moment);
    return () => {
      this.#hooks[when] = this.#hooks[when].filter((known) => known !== moment);
    };
  }

  /** Queues responses for the next calls of an RPC. Those calls have no effect. */
  reject(rpc: Call["rpc"], ...given: readonly Answer[]): void {
    this.#rejections.set(rpc, [...(this.#rejections.get(rpc) ?? []), ...given]);
  }

  /**
   * Handles a call.
   *
   * @param work The driver's implementation. Skipped if the call is rejected.
   */
  async answer(call: Call, work: () => Answer): Promise<Answer> {
    const refusal = (await this.#reach("received", call)) ?? this.#rejections.get(call.rpc)?.shift();
    if (refusal !== undefined) return refusal;
    const answer = work();
    return (await this.#reach("done", call)) ?? answer;
  }

  /** Runs all hooks. The last response returned wins. */
  async #reach(when: CallStage, call: Call): Promise<Answer | undefined> {
    let answer: Answer | undefined;
    for (const moment of this.#hooks[when]) answer = (await moment(call)) ?? answer;
    return answer;
  }
}
