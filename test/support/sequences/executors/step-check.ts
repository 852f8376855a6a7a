import type { Identity } from "../../../../provider/run/resource-id";
import type { DeleteStep, DiffStep, Steps } from "../../../../provider/run/steps";

/** What the engine knows about its current `diff` or `delete`. */
export interface EngineCall {
  readonly entry: { readonly urn: string; readonly createdAs?: string | undefined };
  readonly step: DiffStep["reason"] | Exclude<DeleteStep["removal"], "unknown">;
  /** It replaces the entry, although `diff` has planned nothing. `replaceWith` makes no call before its delete. */
  readonly forcedBy?: "flag" | "option" | "replaceWith" | undefined;
}

/** Compares every answer of `Steps` with what the engine knows. @returns A list that receives the wrong answers. */
export function checkSteps(steps: Steps, currentCall: () => EngineCall): string[] {
  const wrong: string[] = [];
  const report = (answer: string) => {
    const { entry, step, forcedBy } = currentCall();
    wrong.push(
      `${entry.urn} is ${step}${forcedBy ? `, forced by ${forcedBy}` : ""}, but Steps says ${answer}`,
    );
  };
  const [diff, remove] = [steps.diff.bind(steps), steps.delete.bind(steps)];
  steps.diff = <Inputs, Outputs>(entry: Identity, news: readonly [Identity, Inputs]) => {
    const answer = diff<Inputs, Outputs>(entry, news);
    if (answer.reason !== currentCall().step) report(answer.reason);
    return answer;
  };
  steps.delete = <Inputs, Outputs>(identity: Identity) => {
    const answer = remove<Inputs, Outputs>(identity);
    const isUnconnected =
      answer.removal === "removed" &&
      (hasUnrelatedSuccessor(steps, identity) || hasRenamedSuccessor(steps, identity));
    if (
      !isCorrect(answer, identity, currentCall()) &&
      !(isUnconnected && currentCall().step === "superseded")
    )
      report(`${answer.removal}${answer.isForced ? ", forced" : ""}`);
    return answer;
  };
  return wrong;
}

/**
 * True after a failed `--replace` that has given an access another first account. The calls then do not connect the two
 * entries, so `AccessRecords.ofDeleted` does, and the invariants of the keys check its result.
 */
function hasUnrelatedSuccessor(steps: Steps, { type, id, lineage }: Identity): boolean {
  const firstAccount = lineage?.[0]?.[1];
  return steps.all(type).some(({ entry }) => entry?.id === id && entry.lineage?.[0]?.[1] !== firstAccount);
}

/**
 * True if a resource that was created under another name now has the entry's first name. The calls are then the same as
 * if the entry belonged to a resource that was renamed earlier and is removed now.
 */
function hasRenamedSuccessor(steps: Steps, { type, id }: Identity): boolean {
  return steps.all(type).some((other) => other.id === id && (other.entry?.id ?? id) !== id);
}

function isCorrect(answer: DeleteStep, { id }: Identity, { entry, step, forcedBy }: EngineCall): boolean {
  const { removal, isForced, history } = answer;
  if (removal === step && isForced === (forcedBy !== undefined)) return true;
  // `--replace` hides which entry it replaces, so one that a failed update has left behind looks forced too.
  if (removal === step && step === "superseded" && isForced && history.entry === undefined) return true;
  // The state keeps the name of the create, so only a `check` with the state connects a renamed entry to its resource.
  const isRenamed = entry.createdAs !== entry.urn;
  if (removal === "unknown") return isRenamed || forcedBy === "flag" || forcedBy === "replaceWith";
  // After all creates, a rename without an alias makes the same calls as `--replace` after one with an alias.
  const isLate = [removal, step].every((each) => each === "removed" || each === "superseded");
  return isLate && (isRenamed || history.id !== id);
}
