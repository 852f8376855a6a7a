import type { RightsParameter } from "../../provider/contracts/extension/key-rights";
import type { WiderMode } from "./mode";
import type { PlannedStep } from "./preview";
import { isAccess, isAdopted } from "./resources";
import { hiddenOrValue, isHidden, isUnknown } from "./values";

interface Right {
  readonly key: RightsParameter;
  /** Values that stand for a hidden one. An empty string means unset. */
  readonly narrowest: string;
  readonly widest: string;
  readonly isWider: (before: string, after: string) => boolean;
  readonly effect: (after: string) => string;
}

const rights: readonly Right[] = [
  {
    key: "prefix",
    narrowest: "?",
    widest: "",
    isWider: (before, after) => !after.startsWith(before),
    effect: (after) => (after === "" ? "access the whole bucket" : `access the objects below ${after}`),
  },
  {
    key: "allowDelete",
    narrowest: "false",
    widest: "",
    isWider: (before, after) => before === "false" && after !== "false",
    effect: () => "delete objects",
  },
  {
    key: "allowRetention",
    narrowest: "",
    widest: "true",
    isWider: (before, after) => before !== "true" && after === "true",
    effect: () => "set the retention of objects",
  },
];

/** Reports the rights that an access gains through the S3 driver's parameters. Hidden values count as the worst case. */
export function widerRights(step: PlannedStep): WiderMode[] {
  if (!isAccess(step) || (step.op !== "replace" && step.op !== "update")) return [];
  // Nothing enforces the parameters for an adopted key.
  const [previous, next] = [step.before, step.after].map((state) =>
    isAdopted(state) ? {} : state?.inputs["parameters"],
  );
  // `widerModes` reports these.
  if (isHidden(previous) || isHidden(next)) return [];
  return rights.flatMap(({ key, narrowest, widest, isWider, effect }) => {
    const [before, after] = [previous, next].map((parameters) => hiddenOrValue(parameters, key));
    if (!isWider(textOr(before, narrowest), textOr(after, widest))) return [];
    if (!isHidden(before) && !isHidden(after)) {
      const was = textOr(before, "") || "unset";
      return [{ what: `the account can ${effect(textOr(after, ""))}`, why: `${key} was ${was}` }];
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

function textOr(value: unknown, hidden: string): string {
  if (isHidden(value)) return hidden;
  return typeof value === "string" ? value : "";
}
