// With `Delete` and `protectData: false`, the option `replaceWith` deletes a bucket whenever Pulumi replaces the resource
// that the option names. `--replace`, a revert, a repeat and an edit can all cause that replacement. So a message that
// leads to another update first says to remove the option.
import { shellWord } from "../../gen/libraries";
import type { RunContext } from "../run/context";
import type { ExportedState } from "../run/stack-state";
import { asksFor, isExpected, render, step, stepsOf, withSentence, type Step } from "../util/errors";

/**
 * The error's message, with the advice to remove `replaceWith` before its own steps if they could delete data.
 *
 * @param state `undefined` if it is unknown.
 */
export function withReplaceWithFirst(error: Error, state: ExportedState | undefined): string {
  const steps = stepsOf(error);
  const precaution = precautionFor(steps, state);
  return precaution === undefined ? error.message : withSentence(error.message, render(precaution), steps);
}

/**
 * Applies {@link withReplaceWithFirst} to an error that leads to another update. Only such an error reads the state.
 *
 * @param isOperation A create, update or delete has failed. The user has to finish that update, whatever the error says.
 */
export async function withReplaceWithAdvice(
  ctx: RunContext,
  error: unknown,
  isOperation: boolean,
): Promise<unknown> {
  if (!(error instanceof Error) || !isExpected(error)) return error;
  if (!isOperation && stepsOf(error).length === 0) return error;
  const message = withReplaceWithFirst(error, await ctx.state.readUnconfirmed());
  // Concurrent calls can share one error object, so derive from it instead of changing it.
  return message === error.message ? error : Object.create(error, { message: { value: message } });
}

function precautionFor(steps: readonly Step[], state: ExportedState | undefined): Step | undefined {
  const unprotected = state?.unprotectedData();
  const linked = unprotected?.filter(({ hasReplaceWith }) => hasReplaceWith) ?? [];
  if (linked.length > 0) {
    // Pulumi also takes the option from the state, so its removal needs an update. `--target` keeps that update from
    // replacing the other resource, and from failing on it.
    const targets = linked.map(({ urn }) => urn);
    const options = targets.map((urn) => `--target ${shellWord(urn)}`).join(" ");
    return step(
      `The option replaceWith can delete the data of ${linked.map(({ id }) => id).join(" and ")} in the next update. ` +
        `To keep that data, first remove the option, and apply only that change with \`pulumi up ${options}\`.`,
      { do: "removeReplaceWith", targets },
    );
  }
  // The state lacks an option that the failed update has added. It takes effect only if something is replaced.
  const mayBeLinked = unprotected === undefined || unprotected.length > 0;
  if (!mayBeLinked || !steps.some((each) => asksFor(each, "replace"))) return undefined;
  return step(
    "If the program uses the option replaceWith, first remove it, because --replace also replaces the resources that have it.",
    { do: "removeReplaceWith" },
  );
}
