import type { DriverReference } from "../driver/reference";
import { isRecord } from "../util/values";
import type { ResourceKind } from "./kind";
import type { Properties } from "./properties";
import type { RunContext } from "../run/context";
import { CosiError } from "../util/errors";
import type { ValueType } from "../pulumi/inputs/described";
import { isMap } from "../pulumi/inputs/value-kinds";
import { pathTo, unwrapSecret } from "../pulumi/inputs/value-problems";

/** Warns when an update restores a driver environment that an earlier version dropped from the state. */
export function warnOfLostEnvironment(
  ctx: RunContext,
  { type }: ResourceKind,
  name: string,
  olds: Properties,
  news: Properties,
): void {
  const { driver } = news;
  if (!hasLostEnvironment(olds["driver"]) || !isRecord(driver)) return;
  const { environment } = driver;
  if (!isRecord(environment) || isEmptyMap(environment)) return;
  ctx.log.warn(
    type,
    name,
    "an earlier version of pulumi-cosi lost the environment of its Driver, so it may have been created in another store. " +
      "This update restores the environment. If the resource is not in the Driver's store, run pulumi state delete for it. " +
      "Otherwise a destroy could delete an unrelated resource of the same name.",
  );
}

/** Rejects a delete without the driver's environment, because it could reach another store. */
export function rejectLostEnvironment(
  ctx: RunContext,
  kind: ResourceKind,
  id: string,
  outputs: Properties,
): void {
  const { driver } = outputs;
  if (!hasLostEnvironment(driver) || kind.describeDeleted(outputs) === undefined) return;
  const { environment } = ctx.drivers.current(driver);
  if (!isEmptyMap(environment)) return;
  throw new CosiError(
    "IncompleteReference",
    `Cannot delete cosi:${kind.type} ${id}: its state has lost the environment of its Driver, so the call could reach ` +
      "another store. Run pulumi up with the resource still in the program, then try again.",
  );
}

/** A Driver's reference never has an empty environment. */
function hasLostEnvironment(driver: unknown): driver is DriverReference {
  return isRecord(driver) && isEmptyMap(driver["environment"]);
}

/**
 * The paths at which Pulumi YAML has replaced a nested secret with `{}`. Object types and untyped values can
 * legitimately be empty.
 */
export function lostSecretPaths(path: string, given: unknown, type: ValueType): string[] {
  const value = unwrapSecret(given);
  const { items, additionalProperties, properties } = type;
  if (isEmptyMap(value)) return properties === undefined && Object.keys(type).length > 0 ? [path] : [];
  if (Array.isArray(value)) {
    return items === undefined
      ? []
      : value.flatMap((entry, index) => lostSecretPaths(`${path}[${index}]`, entry, items));
  }
  if (!isMap(value)) return [];
  return Object.entries(value).flatMap(([key, entry]) => {
    const inner = properties?.[key] ?? additionalProperties;
    return inner === undefined ? [] : lostSecretPaths(pathTo(path, key), entry, inner);
  });
}

/** True for `{}`, secret or not. */
export function isEmptyMap(given: unknown): boolean {
  const value = unwrapSecret(given);
  return isMap(value) && Object.keys(value).length === 0;
}
