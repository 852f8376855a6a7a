import { isRecord } from "../../provider/util/values";
import type { PlannedState, PlannedStep } from "./preview";
import { isAccess } from "./resources";
import { isHidden } from "./values";

/** The access modes of this package and its bundled drivers. */
const rightsOf: Readonly<Record<string, readonly string[]>> = {
  private: [],
  ro: ["read"],
  wo: ["write"],
  rw: ["read", "write"],
  readonly: ["read"],
  readwrite: ["read", "write"],
  admin: ["read", "write", "administer"],
};

/** The default of the bundled drivers. */
const defaultMode = "rw";

/** Parameters that the bundled drivers read as the access mode. */
const modeKeys = ["accessMode", "mode"];

export interface WiderMode {
  readonly what: string;
  readonly why: string;
}

/** `null` if the mode is hidden. */
type Mode = string | null | undefined;

interface ModeField {
  /** The top-level input, as it appears in `replaceReasons`. */
  readonly input: string;
  readonly key: string;
  readonly read: (state: PlannedState | undefined) => Mode;
}

/** Reports a wider access mode. A mode change always replaces the account. */
export function widerModes(step: PlannedStep): WiderMode[] {
  if (step.op !== "replace") return [];
  const fields: readonly ModeField[] = [
    { input: "accessMode", key: "accessMode", read: (state) => readMode(state?.inputs["accessMode"]) },
    ...(isAccess(step) ? parameterFields(step) : []),
  ];
  return fields.flatMap((field) => widerBy(step, field) ?? []);
}

function parameterFields({ before, after }: PlannedStep): ModeField[] {
  const input = "parameters";
  if ([before, after].some((state) => isHidden(state?.inputs[input]))) {
    return [{ input, key: input, read: (state) => (isHidden(state?.inputs[input]) ? null : undefined) }];
  }
  return modeKeys.map((key) => ({
    input,
    key,
    read: (state) => {
      const parameters = state?.inputs[input];
      return isRecord(parameters) ? readMode(parameters[key]) : undefined;
    },
  }));
}

function widerBy(step: PlannedStep, { input, key, read }: ModeField): WiderMode | undefined {
  const [before, after] = [read(step.before), read(step.after)];
  if (before === null || after === null) {
    if (!step.replaceReasons.includes(input) || rights(after)?.length === 0) return undefined;
    return {
      what: `the account may get more access (the preview does not show ${after === null ? "" : "the previous "}${key})`,
      why: `${input} changed`,
    };
  }
  const [previous, next] = [rights(before), rights(after)];
  if (
    before === after ||
    previous === undefined ||
    next?.some((right) => !previous.includes(right)) !== true
  ) {
    return undefined;
  }
  return {
    what: `the account can ${next.join(" and ")} (${key} ${after ?? "is unset"})`,
    why: `${key} was ${before ?? "unset"}`,
  };
}

/** `undefined` for a hidden or driver-specific mode. */
function rights(mode: Mode): readonly string[] | undefined {
  return mode === null ? undefined : rightsOf[mode ?? defaultMode];
}

function readMode(value: unknown): Mode {
  if (isHidden(value)) return null;
  return typeof value === "string" ? value : undefined;
}
