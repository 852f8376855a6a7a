// Advice as data. Code that depends on what a message advises reads its actions, never its words.
import type { Action } from "./actions";

/** One or more whole sentences of advice, and the actions that they ask for or offer. */
export interface Step {
  readonly text: string;
  readonly actions: readonly Action[];
}

/** The sentences of an error or a warning, in order. Empty ones are left out. */
export type Message = string | Step | readonly Message[];

export function step(text: string, ...actions: readonly Action[]): Step {
  return { text, actions };
}

/** A step that ends in another run of the command. */
export function repeat(text = "Then repeat the command.", ...before: readonly Action[]): Step {
  return step(text, ...before, { do: "repeat" });
}

/** A step that takes back a change of the program. */
export function revert(text = "Revert the change.", ...alternatives: readonly Action[]): Step {
  return step(text, { do: "revert" }, ...alternatives);
}

export function partsOf(message: Message): (string | Step)[] {
  return typeof message === "string" || "text" in message ? [message] : message.flatMap(partsOf);
}

export function stepsIn(message: Message): Step[] {
  return partsOf(message).filter((part) => typeof part !== "string");
}

/** True if the part is a step with one of these actions. */
export function asksFor(part: string | Step, ...kinds: readonly Action["do"][]): boolean {
  return typeof part !== "string" && part.actions.some((action) => kinds.includes(action.do));
}

/** The text that the user reads. */
export function render(message: Message): string {
  return partsOf(message)
    .map((part) => (typeof part === "string" ? part : part.text))
    .filter((text) => text !== "")
    .join(" ");
}
