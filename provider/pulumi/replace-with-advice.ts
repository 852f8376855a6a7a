// With `Delete` and `protectData: false`, the option `replaceWith` deletes a bucket whenever Pulumi replaces the resource
// that the option names. `--replace`, a revert, a repeat and the update that applies `Retain` can all cause that
// replacement. So wherever a message advises one of them, it first says to remove the option.
import { shellWord } from "../../gen/libraries";
import type { RunContext } from "../run/context";
import type { ExportedState } from "../run/stack-state";
import { isExpected } from "../util/errors";

/** The position before the first sentence with such advice. The message's first sentence is its cause. */
const beforeRiskyAdvice =
  /(?<=\. )(?=(?:(?!\. ).)*?(?:--replace|\b(?:Retain|[Rr]evert|[Uu]ndo|[Rr]epeat))\b)/;

/**
 * Inserts the advice to remove `replaceWith` into a message, if its other advice could otherwise delete data.
 *
 * @param state `undefined` if it is unknown.
 */
export function withReplaceWithFirst(message: string, state: ExportedState | undefined): string {
  return message.replace(beforeRiskyAdvice, () => firstStep(message, state));
}

/** Applies {@link withReplaceWithFirst} to an error. The state is read only if the error has such advice. */
export async function withReplaceWithAdvice(ctx: RunContext, error: unknown): Promise<unknown> {
  if (!(error instanceof Error) || !isExpected(error) || !beforeRiskyAdvice.test(error.message)) return error;
  const message = withReplaceWithFirst(error.message, await ctx.state.readUnconfirmed());
  // Concurrent calls can share one error object, so derive from it instead of changing it.
  return message === error.message ? error : Object.create(error, { message: { value: message } });
}

function firstStep(message: string, state: ExportedState | undefined): string {
  const unprotected = state?.unprotectedData();
  const linked = unprotected?.filter(({ hasReplaceWith }) => hasReplaceWith) ?? [];
  if (linked.length > 0) {
    // Pulumi also takes the option from the state, so its removal needs an update. `--target` keeps that update from
    // replacing the other resource, and from failing on it.
    const targets = linked.map(({ urn }) => `--target ${shellWord(urn)}`).join(" ");
    return (
      `The option replaceWith can delete the data of ${linked.map(({ id }) => id).join(" and ")} in the next update. ` +
      `To keep that data, first remove the option, and apply only that change with \`pulumi up ${targets}\`. `
    );
  }
  // The state lacks an option that the failed update has added. It takes effect only if something is replaced.
  const mayBeLinked = unprotected === undefined || unprotected.length > 0;
  return mayBeLinked && message.includes("pulumi up --replace ")
    ? "If the program uses the option replaceWith, first remove it, because --replace also replaces the resources that have it. "
    : "";
}
