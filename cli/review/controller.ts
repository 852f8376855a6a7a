import { resourceTypes } from "../../provider/models/descriptors";
import { decideDeletion, observedPolicy } from "../../provider/deletion/decision";
import { takeoverRisk } from "../../provider/util/takeover-risk";
import { canonical } from "../../provider/util/values";
import type { Finding } from "./finding";
import type { PlannedState, PlannedStep } from "./preview";
import { dataId, declaredUrn, subjectOf } from "./resources";
import { containsHidden, hiddenOrValue, isHidden } from "./values";

/** True for a controller-mode claim or access. */
export function isControlled({ type }: Pick<PlannedStep, "type">): boolean {
  return resourceTypes.get(type)?.controlled !== undefined;
}

/**
 * True if the step ends the claim of an AppBucket that changes to a driver. The provider plans that only for the claim's
 * own bucket, and deletes the claim only if that retains the bucket. `--replace` skips the first of those checks.
 */
export function isHandover({ type, op, before, replaceReasons }: PlannedStep): boolean {
  const wasClaim = !isControlled({ type }) && before?.inputs["mode"] === "controller";
  return wasClaim && (op === "delete" || replaceReasons.includes("driver"));
}

/** Translates controller-mode steps to the properties of `Bucket` and `BucketAccess`, so that the same rules apply. */
export function normalizeSteps(steps: readonly PlannedStep[]): PlannedStep[] {
  return mergeRenames(steps).map((step) => {
    if (!isControlled(step)) return step;
    const { type, before, after, order, replaceReasons } = step;
    // `--replace` finds the existing object and keeps it.
    const op =
      order === "createFirst" &&
      replaceReasons.length === 0 &&
      objectKey(step, before) === objectKey(step, after)
        ? "update"
        : step.op;
    return {
      ...step,
      op,
      before: before && normalizeState(type, before),
      after: after && normalizeState(type, after, op === "replace" ? {} : before?.outputs),
    };
  });
}

/** @param observed The values that the controller has produced. The program does not set the policy or the driver. */
export function normalizeState(type: string, state: PlannedState, observed = state.outputs): PlannedState {
  const controlled = resourceTypes.get(type)?.controlled;
  if (controlled === undefined) return state;
  const { inputs } = state;
  const first = (paths: readonly string[] = []): unknown =>
    paths.map((path) => hiddenOrValue(inputs, path)).find((value) => value !== undefined);
  return {
    ...state,
    inputs: {
      ...inputs,
      adopted: inputs["adopt"] === true || observed["adopted"] === true,
      deletionPolicy: observed["deletionPolicy"] ?? "[unknown]",
      driver: { driverName: observed["driverName"] ?? "(cluster controller)" },
      parameters: first(controlled.parameters),
      parametersChange: "resend",
      objects: { claim: { namespace: inputs["namespace"] }, secretName: first(controlled.secretName) },
    },
  };
}

/** Reports the ObjectBucketClaims that put existing data under the policy Delete. */
export function operatorFindings(steps: readonly PlannedStep[]): Finding[] {
  return steps.filter(isControlled).flatMap((step): Finding[] => {
    const { op, after } = step;
    if (after === undefined) return [];
    const found = op === "create" || op === "replace" ? takeover(step, after) : policyReset(step, after);
    return found === undefined
      ? []
      : [{ category: "protection-lowered", ...subjectOf(step, after), ...found }];
  });
}

type Risk = Pick<Finding, "object" | "what" | "why">;

function takeover({ name }: PlannedStep, { inputs }: PlannedState): Risk | undefined {
  const what = takeoverRisk(inputs, isHidden);
  if (what === undefined) return undefined;
  const bucketName = hiddenOrValue(inputs, "spec.bucketName");
  const object = typeof bucketName === "string" && !isHidden(bucketName) ? bucketName : name;
  return { object, what, why: "bucketName is set, and a bucket from outside Kubernetes cannot be detected" };
}

function policyReset(step: PlannedStep, { inputs }: PlannedState): Risk | undefined {
  const state = observedPolicy(inputs["deletionPolicy"]);
  const live = [state, ...(inputs["classPolicy"] === "Delete" ? (["Delete"] as const) : [])];
  const { reason } = decideDeletion({ byController: true, state, live, adopted: inputs["adopted"] === true });
  if (reason !== "liveDeletes") return undefined;
  const object = dataId(step);
  const what = `bucket ${object} will be deleted with its resource instead of retained`;
  return { object, what, why: "its class changes to Delete, which Rook applies to existing claims" };
}

/**
 * A resource that is renamed without an alias, but names the same object, never deletes that object. Its create and
 * delete are merged into an update, and so are those of its siblings. `missing-aliases.ts` says if that update fails.
 */
function mergeRenames(steps: readonly PlannedStep[]): PlannedStep[] {
  const deletes = steps.filter(({ op, deletesAtOnce }) => op === "delete" && !deletesAtOnce);
  const creates = steps.filter(({ op }) => op === "create");
  const byObject = new Map(deletes.filter(isControlled).map((step) => [objectKey(step, step.before), step]));
  const pairs = new Map(
    creates.filter(isControlled).map((step) => [step, byObject.get(objectKey(step, step.after))]),
  );
  const formerParents = new Map(
    [...pairs].flatMap(([step, old]) => (old ? [[declaredUrn(step), declaredUrn(old)] as const] : [])),
  );
  const byParent = new Map(deletes.map((step) => [`${step.type} ${declaredUrn(step)}`, step]));
  for (const step of creates.filter((each) => !isControlled(each) && declaredUrn(each) !== each.urn))
    pairs.set(step, byParent.get(`${step.type} ${formerParents.get(declaredUrn(step)) ?? ""}`));
  const merged = new Set(pairs.values());
  return steps
    .filter((step) => !merged.has(step))
    .map((step) => {
      const removed = pairs.get(step);
      return removed === undefined ? step : { ...step, op: "update", before: removed.before, removed };
    });
}

/** Identifies a Kubernetes object. An identity with hidden parts matches nothing. */
function objectKey({ type }: PlannedStep, state: PlannedState | undefined): string | symbol {
  const { kubernetes, namespace, name } = state?.inputs ?? {};
  const identity = [type, kubernetes, namespace, state?.outputs["objectName"] ?? name];
  return containsHidden(identity) ? Symbol() : canonical(identity);
}
