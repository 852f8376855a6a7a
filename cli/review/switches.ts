// Follows each Secret to the bucket or database that it names before and after the update.
import { canonical, readList } from "../../provider/util/values";
import { stepOutcome } from "./data";
import { deletedUrns, retainingOption } from "./deletion";
import type { Finding } from "./finding";
import { findPreviousOwners } from "./ownership";
import type { PlannedState, PlannedStep } from "./preview";
import {
  dataId,
  declaredUrn,
  grantsAtCreate,
  hasCredentials,
  isData,
  nounOf,
  reasonOf,
  subjectOf,
} from "./resources";
import { secretsIn } from "./secrets";
import { hiddenOrValue, isUnknown, readable } from "./values";

type Side = "before" | "after";

/** A key with its Secret and one of its buckets or its database, on one side of the update. */
interface Binding {
  readonly key: PlannedStep;
  readonly secret: string | undefined;
  readonly data: PlannedStep;
  /** It is one of the key's `additionalBuckets`. */
  readonly isAdditional: boolean;
}

/** Reports the buckets and databases that keep their data while a Secret switches to one that may be empty. */
export function switchFindings(steps: readonly PlannedStep[]): Finding[] {
  const mainOnly = (bindings: Binding[]) => bindings.filter(({ isAdditional }) => !isAdditional);
  const [olds, news] = [bindingsIn(steps, "before"), mainOnly(bindingsIn(steps, "after"))];
  const oldsBySecret = Map.groupBy(mainOnly(olds), ({ secret }) => secret);
  const newsBySecret = Map.groupBy(news, ({ secret }) => secret);
  const newsByKey = new Map(news.map((binding) => [binding.key, binding]));
  const previousOwners = findPreviousOwners(steps);
  const deleted = deletedUrns(steps);

  const switched = olds.filter(({ key, secret, data, isAdditional }) => {
    const main = (newsByKey.get(key) ?? newsBySecret.get(secret)?.[0])?.data;
    // An additional bucket has a successor only if it is replaced.
    if (isAdditional && (main === undefined || data.op !== "replace")) return false;
    const target = isAdditional ? data : main;
    if (secret === undefined || target === undefined || adoptsData(target, dataId(data))) return false;
    const owners = previousOwners(target);
    // After a failed update, the state has two keys for one Secret. Going on with either one is no switch.
    if (owners.includes(data) || oldsBySecret.get(secret)?.some((old) => owners.includes(old.data)))
      return false;
    // If both stay in the program, the user has had the time to copy the data.
    return isRemoved(data) ? isRetained(data, deleted) : owners.length === 0;
  });

  // An `AppDatabase` is reported for any other database, also under `Delete`.
  const moved = steps.filter((step) => isOtherDatabase(step, previousOwners(step)));
  const byData = Map.groupBy(switched, ({ data }) => data);
  for (const data of moved) byData.getOrInsert(data, []);
  return [...byData].map(([data, bindings]) => switchFinding(data, bindings));
}

/** @param bindings Those of the Secrets that may name an empty bucket afterwards. */
function switchFinding(data: PlannedStep, bindings: readonly Binding[]): Finding {
  const [object, noun] = [dataId(data), nounOf(data)];
  const cause = isRemoved(data) ? data : (bindings[0]?.key ?? data);
  const secrets = [...new Set(bindings.flatMap(({ secret }) => secret ?? []))];
  const [secret] = secrets;
  const risk =
    secret === undefined ? "" : `; the ${noun} in Secret ${secrets.join(" and ")} may then be empty`;
  return {
    category: "workload-disrupted",
    ...subjectOf(cause, data.before),
    object,
    what: `workloads move from ${noun} ${object} to another one, and its data is not copied${risk}`,
    why: reasonOf(cause),
    ...(secret === undefined ? {} : { secret }),
    leavesData: true,
  };
}

function isOtherDatabase(step: PlannedStep, [owner]: readonly PlannedStep[]): boolean {
  const { op, before, after } = step;
  if (op !== "replace" || !isData(step) || nounOf(step) !== "database" || owner === step) return false;
  return after?.inputs["existingDeploymentId"] !== dataId(step) && before?.outputs["deploymentId"] !== null;
}

function bindingsIn(steps: readonly PlannedStep[], side: Side): Binding[] {
  const present = steps.filter((step) => step[side] !== undefined && step.op !== "refresh");
  const secretOf = secretsIn(steps);
  const dataOf = findData(present.filter(isData), side);
  return present
    .filter((step) => hasCredentials(step.type) || (isData(step) && grantsAtCreate(step[side])))
    .flatMap((key) => {
      const { inputs = {} } = key[side] ?? {};
      const main =
        inputs["bucketName"] ?? inputs["deploymentName"] ?? hiddenOrValue(inputs, "spec.bucketClaimName");
      const additional = readList(inputs["additionalBuckets"]).map((entry) =>
        hiddenOrValue(entry, "bucketName"),
      );
      return [main, ...additional].flatMap((name, index) => {
        const data = isData(key) ? key : dataOf(key, readable(name));
        return data === undefined
          ? []
          : [{ key, secret: secretOf(key[side]), data, isAdditional: index > 0 }];
      });
    });
}

/** Finds a bucket of an access by its name, because an old state's dependencies do not follow an alias. */
function findData(all: readonly PlannedStep[], side: Side) {
  // Only the claims and accesses of controller mode have a namespace.
  const place = (state: PlannedState | undefined, name: unknown) =>
    canonical([state?.inputs["namespace"] ?? null, name ?? null]);
  const byName = Map.groupBy(all, (data) => place(data[side], nameOf(data, side)));
  const newByUrn = new Map(all.filter(isNew).map((data) => [data.urn, data]));
  return (access: PlannedStep, name: string | undefined): PlannedStep | undefined => {
    const state = access[side];
    const dependsOn = state?.links.dependsOn ?? [];
    if (name !== undefined) {
      const named = byName.get(place(state, name)) ?? [];
      return named.find(({ urn }) => dependsOn.includes(urn)) ?? named[0];
    }
    // A preview does not know the name of a new bucket.
    const used = dependsOn.flatMap((urn) => newByUrn.get(urn) ?? []);
    return used.find((data) => declaredUrn(data) === declaredUrn(access)) ?? used[0];
  };
}

function nameOf(data: PlannedStep, side: Side): unknown {
  const stored = side === "before" || !isNew(data) ? data.before : undefined;
  return stored?.outputs["objectName"] ?? stored?.inputs["name"] ?? data[side]?.inputs["name"];
}

function isNew({ op }: PlannedStep): boolean {
  return op === "create" || op === "replace";
}

function isRemoved({ op }: PlannedStep): boolean {
  return op === "delete" || op === "replace";
}

/** A hidden policy may be `Retain`. A bucket that was never ready, or that the store has lost, has no data to leave. */
function isRetained(data: PlannedStep, deleted: ReadonlySet<string>): boolean {
  const { before } = data;
  // Equivalent mutant: `before === undefined` to `false`, because a removed resource always has a state.
  if (before === undefined || before.outputs["bucketMissing"] === true || before.outputs["ready"] === false)
    return false;
  return retainingOption(before, deleted) !== undefined || stepOutcome(data, before) !== "deleted";
}

/** True if the resource names data that exists already. An unknown ID may turn out to be absent. */
function adoptsData({ after }: PlannedStep, formerId: string): boolean {
  const input = (path: string) => hiddenOrValue(after?.inputs, path);
  return (
    ["existingBucketId", "existingDeploymentId", "spec.existingBucketName"]
      .map(input)
      .some((id) => (id ?? "") !== "" && !isUnknown(id)) ||
    ["adopted", "nameAsId"].some((flag) => input(flag) === true) ||
    input("spec.bucketName") === formerId
  );
}
