// The advice that a run has shown. The model reads its actions, so that a message can be reworded.
import type { Action, Step } from "../../../../provider/util/errors";
import type { Result } from "../executors/executor";

export type ActionOf<Kind extends Action["do"]> = Extract<Action, { do: Kind }>;

/** The steps whose text is in this output, in its order. Advice that the package has rendered and dropped is not. */
export function shownSteps(steps: readonly Step[], output: string): Step[] {
  const position = ({ text }: Step) => output.indexOf(text);
  return steps.filter((step) => position(step) >= 0).sort((one, other) => position(one) - position(other));
}

export function actionsIn<Kind extends Action["do"]>(steps: readonly Step[], kind: Kind): ActionOf<Kind>[] {
  return steps
    .flatMap(({ actions }) => actions)
    .filter((action): action is ActionOf<Kind> => action.do === kind);
}

export function shownActions<Kind extends Action["do"]>(
  { steps, output }: Result,
  kind: Kind,
): ActionOf<Kind>[] {
  return actionsIn(shownSteps(steps, output), kind);
}
