import { isRecord, readList, readRecord } from "../../provider/util/values";
import { moreAnonymousAccess } from "./anonymous";
import { actsAsRole, otherRole } from "./existing-role";
import type { Finding } from "./finding";
import { moreBuckets, otherClass, widerModes } from "./mode";
import type { PlannedState, PlannedStep } from "./preview";
import { isAccess, subjectOf } from "./resources";
import { otherServiceAccount } from "./service-account";
import { widerRights } from "./rights";
import { containsHidden, hiddenOrValue, isUnknown, readable, readableText } from "./values";

/** Reports more anonymous access, wider access modes and additional permitted namespaces. */
export function wideningFindings(steps: readonly PlannedStep[]): Finding[] {
  return steps.flatMap((step) => [
    ...anonymousFindings(step, steps),
    ...modeFindings(withoutClassLookup(step, steps)),
    ...namespaceFindings(step),
  ]);
}

function anonymousFindings(step: PlannedStep, steps: readonly PlannedStep[]): Finding[] {
  const more = moreAnonymousAccess(step, steps);
  if (more === undefined) return [];
  const previous = more.before.length === 0 ? "private" : `anyone could ${more.before.join(" and ")}`;
  return [
    {
      ...common(step),
      what: more.what,
      why: step.op === "create" ? "added to the program" : `previously ${previous}`,
    },
  ];
}

/**
 * Fills in what a preview hides while an access reads its class from the cluster again. The ServiceAccount is on the
 * access's object. A class of the same name counts as unchanged, because an edit is reviewed in the class's stack.
 */
function withoutClassLookup(step: PlannedStep, steps: readonly PlannedStep[]): PlannedStep {
  const { before, after } = step;
  if (!isAccess(step) || !before || !after || !isUnknown(after.inputs["authenticationType"])) return step;
  const [previous, next] = [before, after].map(({ inputs }) =>
    readable(inputs["bucketAccessClassName"] ?? inputs["deploymentAccessClassName"]),
  );
  if (next === undefined) return step;
  const { authenticationType, parameters } = (previous === next ? before : after).inputs;
  const object = steps.findLast(
    (other) => /^kubernetes:.*Access$/.test(other.type) && other.after?.links.parent === after.links.parent,
  );
  const serviceAccountName =
    object === undefined
      ? hiddenOrValue(before.inputs, "objects.serviceAccountName")
      : hiddenOrValue(object.after?.inputs, "spec.serviceAccountName");
  const objects = { ...readRecord(after.inputs["objects"]), serviceAccountName };
  return {
    ...step,
    after: { ...after, inputs: { ...after.inputs, authenticationType, parameters, objects } },
  };
}

function modeFindings(step: PlannedStep): Finding[] {
  return [
    ...(actsAsRole(step) ? otherRole(step) : widerModes(step)),
    ...widerRights(step),
    ...moreBuckets(step),
    ...otherClass(step),
    ...otherServiceAccount(step),
  ].map((wider) => ({
    ...common(step),
    ...wider,
  }));
}

function namespaceFindings(step: PlannedStep): Finding[] {
  if (step.op !== "update" && step.op !== "replace") return [];
  const [before, after] = [namespacesOf(step.before), namespacesOf(step.after)];
  if (after.isHidden) {
    const what = "more namespaces may be able to use it (the preview does not show all of them)";
    return [{ ...common(step), what, why: describePrevious(before) }];
  }
  const more = after.names.filter((name) => !before.names.includes(name));
  if (more.length === 0) return [];
  return [
    {
      ...common(step),
      what: `more namespaces can use it: ${more.join(", ")}`,
      why: describePrevious(before),
    },
  ];
}

function describePrevious({ names, isHidden: hidden }: Namespaces): string {
  if (hidden) return "the preview does not show the previous list";
  return `previously: ${names.length === 0 ? "none" : names.join(", ")}`;
}

const namespaceFields = ["permittedNamespaces", "additionalPermittedNamespaces"];

interface Namespaces {
  readonly names: readonly string[];
  readonly isHidden: boolean;
}

function namespacesOf(state: PlannedState | undefined): Namespaces {
  const { inputs = {} } = state ?? {};
  const { spec } = inputs;
  const given = namespaceFields.map((field) => inputs[field] ?? (isRecord(spec) ? spec[field] : undefined));
  const entries = given.flatMap(readList);
  const names = entries.map((entry) => readable(isRecord(entry) ? entry["name"] : entry));
  return {
    names: names.filter((name) => name !== undefined),
    isHidden: containsHidden(given),
  };
}

function common(step: PlannedStep): Omit<Finding, "what" | "why"> {
  const data = readableText(step.before, "bucketId", "deploymentId");
  return {
    category: "access-widening",
    ...subjectOf(step, step.after ?? step.before),
    object: data ?? readableText(step.before, "accountId", "name") ?? step.name,
    ...(data !== undefined && isAccess(step) && { access: step.name }),
  };
}
