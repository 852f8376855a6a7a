// The stacks that use a class cannot see its edit, so the edit is a finding in the stack that makes it. It is translated
// to the same edit of a bucket or a key, and the rules for those apply.
import { inspectResource } from "../../policy/resources/inspected-resource";
import { typeName } from "../../provider/models/descriptors";
import { dynamicPrefix } from "../../provider/util/type-token";
import { readRecord } from "../../provider/util/values";
import { gainedOwnership, lostProtection } from "./databases";
import type { Effect, Finding } from "./finding";
import { parameterEffects } from "./parameters";
import { mayChange, type PlannedState, type PlannedStep } from "./preview";
import { loweredPolicy } from "./protection";
import { driverOf, subjectOf } from "./resources";
import { flagEffects } from "./settings";
import { hiddenOrValue, isHidden, isUnknown, readable } from "./values";
import { wideningFindings } from "./widening";

/** The step of a class, with the inputs of a core resource. */
type Edit = PlannedStep & { readonly before: PlannedState; readonly after: PlannedState };

const nextKeys = "new accounts and to the next rotation of existing ones";

/** What each kind of class decides. */
const effectsByKind = new Map<string, readonly ((edit: Edit) => Effect[])[]>([
  ["BucketClass", [bucketEffects]],
  ["BucketAccessClass", [keyEffects, newlyAllowedModes]],
  ["DeploymentClass", [deploymentEffects]],
  ["DeploymentAccessClass", [keyEffects]],
  ["StorageClass", [bucketEffects, keyEffects, otherExistingBucket]],
]);

/** Reports edits of classes that lower protection, expire objects or widen access. */
export function classFindings(steps: readonly PlannedStep[]): Finding[] {
  const classes = steps.filter(isClass);
  return classes.flatMap((step) => {
    const before = previousClass(step, classes);
    if (before === undefined || step.after === undefined) return [];
    const edit = { ...step, before: translate(step, before), after: translate(step, step.after) };
    const common = { ...subjectOf(step, edit.before), object: nameOf(before) ?? step.name };
    return (effectsByKind.get(typeName(step.type)) ?? [])
      .flatMap((effectsOf) => effectsOf(edit))
      .map((effect) => ({ ...effect, ...common }));
  });
}

/** Also true for an object that the program writes with `@pulumi/kubernetes`. The frozen models have other fields. */
function isClass(step: PlannedStep): boolean {
  const { type, op, urn, before, after } = step;
  if (!effectsByKind.has(typeName(type)) || /cosi:cosi2020|kubernetes:cosi\.io\//.test(urn)) return false;
  const { fields } = inspectResource({
    ...step,
    props: (after ?? before)?.inputs ?? {},
    stackTags: new Map(),
  });
  return ["create", "update", "replace", "delete"].includes(op) && Object.keys(fields).length > 0;
}

/** Claims know a class by its object's name, which another resource may have had until now. */
function previousClass(step: PlannedStep, classes: readonly PlannedStep[]): PlannedState | undefined {
  const name = nameOf(step.after);
  if (name === undefined || name === nameOf(step.before)) return step.before;
  // The type also changes with the API version.
  const kindOf = (type: string) => type.replace(/\/[^:]+:/, ":");
  return classes.find(({ type, before }) => kindOf(type) === kindOf(step.type) && nameOf(before) === name)
    ?.before;
}

function nameOf(state: PlannedState | undefined): string | undefined {
  return readable(hiddenOrValue(state?.inputs, "metadata.name"));
}

function translate(step: PlannedStep, state: PlannedState): PlannedState {
  // COSI v1alpha2 has the fields in `spec`.
  const field = (name: string) =>
    hiddenOrValue(state.inputs, name) ?? hiddenOrValue(state.inputs, `spec.${name}`);
  // An unchanged field is left out, because a secret one would count as the worst case.
  const edited = (name: string) => (mayChange(step, name, "spec") ? field(name) : undefined);
  const inputs = {
    driver: { driverName: field("driverName") ?? field("provisioner") },
    deletionPolicy:
      typeName(step.type) === "StorageClass"
        ? (edited("reclaimPolicy") ?? "Delete")
        : (edited("deletionPolicy") ?? "Retain"),
    // The rules pass over the unknown parameters of a new bucket. Those of an edited class are the worst case.
    parameters: isUnknown(edited("parameters")) ? "[secret]" : edited("parameters"),
    disallowedModes: edited("disallowedBucketAccessModes"),
  };
  return { ...state, inputs, outputs: {}, retainOnDelete: false };
}

function bucketEffects(edit: Edit): Effect[] {
  const { before, after } = edit;
  const subject = "a bucket of this class";
  const anonymous = widerAccess(edit, "Bucket");
  const isRook = driverOf(after).endsWith("ceph.rook.io/bucket");
  return [
    ...applyingTo(
      isRook ? "new buckets and, with Rook, to existing ones" : "new buckets",
      loweredPolicy(subject, before, after),
    ),
    ...applyingTo("new buckets", [
      ...flagEffects(subject, before, after),
      ...anonymous,
      ...parameterEffects(subject, edit, anonymous.length > 0),
    ]),
  ];
}

function deploymentEffects({ before, after }: Edit): Effect[] {
  const subject = "a deployment of this class";
  return applyingTo("new deployments", [
    ...loweredPolicy(subject, before, after),
    ...lostProtection(subject, before, after),
    ...gainedOwnership(subject, before, after),
  ]);
}

function keyEffects(edit: Edit): Effect[] {
  return applyingTo(nextKeys, widerAccess(edit, "BucketAccess"));
}

/** OS2-015: a class of v1alpha2 can forbid modes for each category, such as `objectData`. */
function newlyAllowedModes({ before, after }: Edit): Effect[] {
  const modesOf = ({ inputs }: PlannedState) =>
    Object.entries(readRecord(inputs["disallowedModes"])).flatMap(([category, modes]) =>
      [modes].flat().map((mode) => `${readable(mode) ?? "a hidden mode"} for ${category}`),
    );
  const stillForbidden = modesOf(after);
  const allowed = isHidden(before.inputs["disallowedModes"])
    ? ["more modes"]
    : modesOf(before).filter((mode) => !stillForbidden.includes(mode));
  if (allowed.length === 0) return [];
  const what = `an access of this class may ask for ${allowed.join(", ")}`;
  const why = "disallowedBucketAccessModes changed";
  return applyingTo(nextKeys, [{ category: "access-widening", what, why }]);
}

/** A StorageClass that names a bucket gives each of its claims a key for that bucket. */
function otherExistingBucket({ before, after }: Edit): Effect[] {
  const bucketOf = ({ inputs }: PlannedState) =>
    ["bucketID", "bucketName"].map((key) => hiddenOrValue(inputs, `parameters.${key}`)).find(Boolean);
  const [previous, next] = [bucketOf(before), bucketOf(after)];
  if (next === undefined || (previous === next && !isHidden(next))) return [];
  const name = readable(next);
  const what = `a claim of this class ${name === undefined ? "may get access to an existing bucket" : `gets access to bucket ${name}`}`;
  return applyingTo("new claims", [{ category: "access-widening", what, why: "parameters changed" }]);
}

function widerAccess(edit: Edit, kind: "Bucket" | "BucketAccess"): Effect[] {
  const type = `${dynamicPrefix}cosi:${kind}`;
  return wideningFindings([{ ...edit, type, op: "replace", replaceReasons: ["parameters"] }]);
}

function applyingTo(scope: string, effects: readonly Effect[]): Effect[] {
  return effects.map((effect) => ({
    ...effect,
    what: `${effect.what}; the edit applies to ${scope}, also in other stacks`,
  }));
}
