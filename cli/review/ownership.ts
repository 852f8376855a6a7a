import { pluginPrefix, resourceTypes } from "../../provider/models/descriptors";
import { storedDriverLocation } from "../../provider/plugin/stored-state";
import { canonical, isRecord, withoutNulls } from "../../provider/util/values";
import { isControlled } from "./controller";
import type { PlannedState, PlannedStep } from "./preview";
import { isData, dataKindOf } from "./resources";
import { containsHidden, hiddenOrValue, isHidden, knownProperties } from "./values";

/** True if the bucket of a deleted or replaced resource is still managed afterwards. */
export type HasNewOwner = (step: PlannedStep, isDeletedAtDriver: boolean) => boolean;

/**
 * The provider skips a deletion if another resource adopts the ID, requests the name (GRPC-016) or already has it.
 */
export function findNewOwners(steps: readonly PlannedStep[]): HasNewOwner {
  const current = currentDrivers(steps);
  const all = steps.filter(isData);
  const index = (objectsOf: (step: PlannedStep) => BackendIds): ReadonlyMap<string, readonly Owner[]> =>
    Map.groupBy(
      all.flatMap((step) => keysOf(step, objectsOf(step), current).map((key) => ({ key, step }))),
      ({ key }) => key,
    );
  const [kept, requested] = [index(keptBy), index(requestedBy)];
  return (step, isDeletedAtDriver) => {
    return keysOf(step, ownedBy(step.before), current).some((key) => {
      const keepers = (kept.get(key) ?? []).map((owner) => owner.step);
      if (isDeletedAtDriver && step.deletesAtOnce) return keepers.includes(step);
      const requesters = (requested.get(key) ?? []).map((owner) => owner.step);
      // A replacement that requests its own name again gets the old bucket only if that is not deleted first.
      return (
        keepers.length > 0 || (requesters.length > 0 && !(step.deletesAtOnce && requesters.includes(step)))
      );
    });
  };
}

export type PreviousOwners = (step: PlannedStep) => readonly PlannedStep[];

/** Finds the resources that managed a step's bucket before this change. */
export function findPreviousOwners(steps: readonly PlannedStep[]): PreviousOwners {
  const current = currentDrivers(steps);
  const owners = Map.groupBy(
    steps
      .filter(isData)
      .flatMap((step) => keysOf(step, ownedBy(step.before), current).map((key) => ({ key, step }))),
    ({ key }) => key,
  );
  return (step) => {
    if (!isDeclared(step.op)) return [];
    const keys = [keptBy(step), requestedBy(step)].flatMap((objects) => keysOf(step, objects, current));
    const others = keys.flatMap((key) => owners.get(key) ?? []).map((entry) => entry.step);
    const isInPlace = step.op === "update" || step.op === "same";
    const found = isInPlace
      ? [step, ...others.filter(({ op }) => op === "delete" || op === "replace")]
      : others;
    return [...new Set(found)];
  };
}

/** The resources that manage one bucket before and after a change. */
export interface BucketUsers {
  readonly before: readonly PlannedStep[];
  readonly after: readonly PlannedStep[];
}

/** Finds all resources of the bucket that a step has before or after the change, including the step itself. */
export function findBucketUsers(
  steps: readonly PlannedStep[],
): (step: PlannedStep, side: keyof BucketUsers) => BucketUsers {
  const current = currentDrivers(steps);
  const keys = (step: PlannedStep, side: keyof BucketUsers): string[] =>
    (side === "before" ? [ownedBy(step.before)] : [keptBy(step), requestedBy(step)]).flatMap((objects) =>
      keysOf(step, objects, current),
    );
  const index = (side: keyof BucketUsers) =>
    Map.groupBy(
      steps.filter(isData).flatMap((step) => keys(step, side).map((key) => ({ key, step }))),
      ({ key }) => key,
    );
  const [before, after] = [index("before"), index("after")];
  return (step, side) => {
    const find = (users: typeof before) => [
      ...new Set(keys(step, side).flatMap((key) => (users.get(key) ?? []).map((user) => user.step))),
    ];
    return { before: find(before), after: find(after) };
  };
}

interface Owner {
  readonly key: string;
  readonly step: PlannedStep;
}

interface BackendIds {
  /** The provider process. Processes do not share ownership information. */
  readonly process: string | undefined;
  readonly driver: unknown;
  readonly ids: readonly unknown[];
}

const nothing: BackendIds = { process: undefined, driver: undefined, ids: [] };

function ownedBy(state: PlannedState | undefined): BackendIds {
  if (state === undefined) return nothing;
  const { driver, name, bucketId, deploymentId } = knownProperties(state);
  return {
    process: state.links.provider,
    driver,
    ids: [...new Set([name, bucketId, deploymentId, existingId(state)])],
  };
}

/** The IDs that a resource adopts or continues to manage. */
function keptBy({ op, before, after }: PlannedStep): BackendIds {
  if (after === undefined || !isDeclared(op)) return nothing;
  const process = after.links.provider;
  const given = existingId(after);
  if (given !== undefined) return { process, driver: after.inputs["driver"], ids: [given] };
  return op === "update" || op === "same" ? { ...ownedBy(before), process } : nothing;
}

function requestedBy({ op, after }: PlannedStep): BackendIds {
  if (after === undefined || !isDeclared(op) || existingId(after) !== undefined) return nothing;
  const { driver, name } = after.inputs;
  return { process: after.links.provider, driver, ids: [name] };
}

export function existingId({ inputs }: PlannedState): unknown {
  return inputs["existingBucketId"] ?? inputs["existingDeploymentId"] ?? undefined;
}

/** Excludes `refresh`: the same preview may also delete the refreshed resource. */
function isDeclared(op: string): boolean {
  return ["create", "update", "replace", "same"].includes(op);
}

function keysOf(
  step: PlannedStep,
  { process = step.type.split(":")[0], driver, ids }: BackendIds,
  current: CurrentDrivers,
): string[] {
  // Controller-mode renames are merged beforehand.
  if (isControlled(step)) return [];
  const keys = ids.flatMap((id) => backendKeys(driver, id, current));
  const shared = process?.includes("pulumi:providers:pulumi-nodejs::") ? current.plugin : undefined;
  return keys.map((key) => canonical([shared ?? process, dataKindOf(step), key]));
}

interface CurrentDrivers {
  /** The new inputs of each Driver. */
  readonly bySeed: ReadonlyMap<string, Readonly<Record<string, unknown>>>;
  /** The provider of all Drivers, if that is the plugin. It then also runs the calls of dynamic resources. */
  readonly plugin: string | undefined;
}

/** The state of a deleted bucket may have an outdated copy of its driver's endpoint. */
function currentDrivers(steps: readonly PlannedStep[]): CurrentDrivers {
  const found = new Map<string, Readonly<Record<string, unknown>>>();
  for (const { type, before, after } of steps) {
    if (after === undefined) continue;
    const seed = before === undefined ? undefined : knownProperties(before)["seed"];
    const driver =
      resourceTypes.get(type)?.node?.role === "driver" ? { ...after.inputs, seed } : after.inputs["driver"];
    if (isRecord(driver) && isReadable(driver["seed"])) found.set(driver["seed"], driver);
  }
  const [plugin, ...others] = new Set(
    steps
      .filter(({ type, op }) => resourceTypes.get(type)?.node?.role === "driver" && isDeclared(op))
      .map(({ type, after }) => (type.startsWith(pluginPrefix) ? after?.links.provider : undefined)),
  );
  return { bySeed: found, plugin: others.length === 0 ? plugin : undefined };
}

/**
 * Identifies a backend object by Driver seed and by endpoint, as the provider does. One shared key means the same
 * object. Hidden values yield no key.
 */
function backendKeys(driver: unknown, id: unknown, current: CurrentDrivers): string[] {
  if (!isRecord(driver) || isHidden(driver) || !isReadable(id)) return [];
  const { seed } = driver;
  const moved = isReadable(seed) ? current.bySeed.get(seed) : undefined;
  const locations = [driver, ...(moved === undefined ? [] : [moved])].flatMap(driverLocations);
  const identities = [
    ...(isReadable(seed) ? [["seed", seed]] : []),
    ...locations.map((location) => ["place", location]),
  ];
  return identities.map((identity) => canonical([identity, id]));
}

function driverLocations(driver: Readonly<Record<string, unknown>>): string[] {
  const { endpoint, command, environment, contract, s3, postgres, clusterUid } = withoutNulls(driver);
  const settings = s3 ?? postgres;
  const store = ["endpoint", "region", "host", "port"].map((key) => hiddenOrValue(settings, key));
  // The cluster's UID replaces a Service's kubeconfig, which is always hidden.
  const service = ["namespace", "name"].map((key) => hiddenOrValue(settings, `service.${key}`));
  const cluster = settings === undefined ? undefined : (clusterUid ?? hiddenOrValue(settings, "service"));
  if (containsHidden([endpoint, command, environment, store, service, cluster])) return [];
  return [storedDriverLocation({ endpoint, command, environment, contract, s3, postgres, clusterUid })];
}

function isReadable(text: unknown): text is string {
  return typeof text === "string" && text !== "" && !isHidden(text);
}
