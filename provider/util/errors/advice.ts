// Advice as data. Code that depends on what a message advises reads its actions, never its words.
import { channel } from "node:diagnostics_channel";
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
export function repeat(text = "Then repeat the command."): Step {
  return step(text, { do: "repeat" });
}

/** A step that repeats the command with an environment variable. @param lead The sentence up to that variable. */
export function repeatWith(variable: string, value: string, lead: string): Step {
  return step(`${lead} ${variable}=${value}.`, { do: "repeatWith", variable, value });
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

/** Gets each step that is rendered. Pulumi passes on only the text, so the generated tests take the actions from here. */
const rendered = channel("pulumi-cosi:step");

/** The text that the user reads. */
export function render(message: Message): string {
  for (const each of stepsIn(message)) rendered.publish(each);
  return partsOf(message)
    .map((part) => (typeof part === "string" ? part : part.text))
    .filter((text) => text !== "")
    .join(" ");
}

/** Adds a sentence to a rendered message: before the first of these steps that starts a sentence, or else at the end. */
export function withSentence(message: string, sentence: string, before: readonly Step[] = []): string {
  const at = before.map(({ text }) => message.indexOf(`. ${text}`)).find((index) => index >= 0);
  if (at !== undefined) return `${message.slice(0, at)}. ${sentence}${message.slice(at + 1)}`;
  const [first = "", ...rest] = message.split("\n");
  // Pulumi's progress display shows only the first line. But a line that ends in a command or a variable must stay as it is.
  return (/ [^\s=]+\.$/.test(first) ? [`${first} ${sentence}`, ...rest] : [first, ...rest, sentence]).join(
    "\n",
  );
}
