import {
  parseRights,
  rightDefinitions,
  rightsParameters,
  type KeyRights,
} from "../../provider/contracts/extension/key-rights";
import { modeKeys, rightsOfMode, type WiderMode } from "./mode";
import type { PlannedStep } from "./preview";
import { isAccess, isAdopted } from "./resources";
import { hiddenOrValue, isHidden, isUnknown } from "./values";
import { writtenValue } from "./written-inputs";

/** Reports the rights that an access gains through the S3 driver's parameters. Hidden values count as the worst case. */
export function widerRights(step: PlannedStep): WiderMode[] {
  if (!isAccess(step) || (step.op !== "replace" && step.op !== "update")) return [];
  // Nothing enforces the parameters for an adopted key.
  const [previous, next] = [step.before, step.after].map((state) =>
    isAdopted(state) ? {} : state?.inputs["parameters"],
  );
  // `widerModes` reports these.
  if (isHidden(previous) || isHidden(next)) return [];
  return rightsParameters.flatMap((key) => {
    const { gain } = rightDefinitions[key];
    const possible = gain(rightsOf(previous, "narrowest"), rightsOf(next, "widest"));
    if (possible === undefined) return [];
    const [before, after] = [previous, next].map((parameters) => hiddenOrValue(parameters, key));
    if (!isHidden(before) && !isHidden(after)) {
      // An unchanged right gains only through another one. If that is hidden, it reports itself.
      if (before === after && possible !== gain(rightsOf(previous, "widest"), rightsOf(next, "narrowest")))
        return [];
      return [
        { what: `the account can ${possible}`, why: `${key} was ${writtenValue(step, key, textOf(before))}` },
      ];
    }
    if (!isUnknown(after) && !step.replaceReasons.includes("parameters")) return [];
    return [
      {
        what: `the account may get more access (the preview does not show ${isHidden(after) ? "" : "the previous "}${key})`,
        why: "parameters changed",
      },
    ];
  });
}

/** True if the preview shows that an access loses a right. A hidden value proves nothing. */
export function losesRights({ before, after }: PlannedStep): boolean {
  const [previous, next] = [before, after].map((state) => state?.inputs["parameters"]);
  if (isAdopted(before) || isAdopted(after) || isHidden(previous) || isHidden(next)) return false;
  const losesMode = modeKeys.some((key) => {
    const [had, has] = [previous, next]
      .map((parameters) => hiddenOrValue(parameters, key))
      .map((mode) => rightsOfMode(isHidden(mode) ? null : textOf(mode)));
    return has !== undefined && had?.some((right) => !has.includes(right)) === true;
  });
  const [widest, narrowest] = [rightsOf(next, "widest"), rightsOf(previous, "narrowest")];
  return (
    losesMode || rightsParameters.some((key) => rightDefinitions[key].gain(widest, narrowest) !== undefined)
  );
}

function rightsOf(parameters: unknown, whenHidden: "narrowest" | "widest"): KeyRights {
  return parseRights((name) => {
    const value = hiddenOrValue(parameters, name);
    return isHidden(value) ? rightDefinitions[name][whenHidden] : textOf(value);
  });
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}
