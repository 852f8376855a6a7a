import { rightsOfModes } from "../../provider/contracts/extension/key-rights";
import { resourceTypes } from "../../provider/models/descriptors";
import { isRecord, toList } from "../../provider/util/values";
import type { PlannedState, PlannedStep } from "./preview";
import { isAccess } from "./resources";
import { hiddenOrValue, isHidden, isUnknown, knownProperties, readable } from "./values";
import { defaultMode, writtenName, writtenValue } from "./written-inputs";

/** Parameters that the bundled drivers read as the access mode. */
export const modeKeys = ["accessMode", "mode"];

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

/** Reports a wider access mode. A change always replaces the account, but the preview of an unknown one shows an update. */
export function widerModes(step: PlannedStep): WiderMode[] {
  if (step.op !== "replace" && !(step.op === "update" && hasUnknownMode(step))) return [];
  // `moreBuckets` compares the mode of each bucket.
  if (isReordered(step)) return [];
  const fields: readonly ModeField[] = [
    { input: "accessMode", key: "accessMode", read: (state) => readMode(state?.inputs["accessMode"]) },
    ...(isAccess(step) ? parameterFields(step) : []),
  ];
  return fields.flatMap((field) => widerBy(step, field) ?? []);
}

function hasUnknownMode(step: PlannedStep): boolean {
  return (
    isAccess(step) &&
    modeKeys.some((key) => isUnknown(hiddenOrValue(step.after?.inputs, `parameters.${key}`)))
  );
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
    const mayChange = step.replaceReasons.includes(input) || (input === "parameters" && hasUnknownMode(step));
    if (!mayChange || rightsOfMode(after)?.length === 0) return undefined;
    return {
      what: `the account may get more access (the preview does not show ${after === null ? "" : "the previous "}${key})`,
      why: `${input} changed`,
    };
  }
  const [previous, next] = [rightsOfMode(before), rightsOfMode(after)];
  if (
    before === after ||
    previous === undefined ||
    next?.some((right) => !previous.includes(right)) !== true
  ) {
    return undefined;
  }
  const [name, value] = [writtenName(step, key), writtenValue(step, key, after)];
  return {
    what: `the account can ${next.join(" and ")} (${name} ${value === "unset" ? "is unset" : value})`,
    why: `${name} was ${writtenValue(step, key, before)}`,
  };
}

/** `undefined` for a hidden or driver-specific mode. */
export function rightsOfMode(mode: Mode): readonly string[] | undefined {
  return mode === null ? undefined : rightsOfModes.get(mode ?? defaultMode);
}

function readMode(value: unknown): Mode {
  if (isHidden(value)) return null;
  return typeof value === "string" ? value : undefined;
}

/** Reports buckets that an existing access gains, and wider modes on them. Their order does not matter. */
export function moreBuckets(step: PlannedStep): WiderMode[] {
  const { op, before, after } = step;
  if (op !== "update" && op !== "replace") return [];
  const previous = bucketsOf(before);
  const [first, ...additional] = bucketsOf(after);
  return (isReordered(step) ? [first, ...additional] : additional).flatMap((listed) => {
    const { name, id, mode } = listed;
    const old = previous.find((entry) => isSameBucket(entry, listed));
    const isCovered =
      rightsOfMode(mode)?.every((right) => rightsOfMode(old?.mode)?.includes(right) === true) === true;
    if (old !== undefined && isCovered) return [];
    const bucket = name === undefined ? "buckets that the preview does not show" : `bucket ${id ?? name}`;
    return [
      {
        what: `the account can ${rightsOfMode(mode)?.join(" and ") ?? "access"} ${bucket}`,
        why: listed === first ? "its first bucket changed" : "additionalBuckets changed",
      },
    ];
  });
}

interface ListedBucket {
  readonly name: string | undefined;
  readonly id: string | undefined;
  readonly mode: Mode;
}

/** True if a bucket moves between the first place and `additionalBuckets`. */
function isReordered({ before, after }: PlannedStep): boolean {
  const [[oldFirst, ...oldOthers], [first, ...others]] = [bucketsOf(before), bucketsOf(after)];
  return (
    oldOthers.some((old) => isSameBucket(old, first)) || others.some((other) => isSameBucket(oldFirst, other))
  );
}

function isSameBucket(old: ListedBucket, { name, id }: ListedBucket): boolean {
  return name !== undefined && old.name === name && (id === undefined || old.id === id);
}

function bucketsOf(state: PlannedState | undefined): [first: ListedBucket, ...additional: ListedBucket[]] {
  const properties = state && knownProperties(state);
  const ownMode = hiddenOrValue(properties, "parameters.accessMode");
  const read = (entry: unknown): ListedBucket => ({
    name: readable(hiddenOrValue(entry, "bucketName")),
    id: readable(hiddenOrValue(entry, "bucketId")),
    mode: readMode(hiddenOrValue(entry, "accessMode") ?? ownMode),
  });
  return [read(properties), ...toList(hiddenOrValue(properties, "additionalBuckets")).map(read)];
}

/** In controller mode, the permissions are in a class that the preview cannot read. */
export function otherClass(step: PlannedStep): WiderMode[] {
  const path = resourceTypes.get(step.type)?.fields?.className?.[0];
  if (step.op !== "replace" || !isAccess(step) || path === undefined) return [];
  const [previous, next] = [step.before, step.after].map((state) =>
    readable(hiddenOrValue(state?.inputs, path)),
  );
  if (next !== undefined && previous === next) return [];
  const values = previous === undefined || next === undefined ? "" : ` (${previous} → ${next})`;
  return [
    {
      what: `the account may get more access from class ${next ?? "(unknown)"}`,
      why: `${path} changed${values}`,
    },
  ];
}
