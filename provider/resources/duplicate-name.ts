import type { DriverReference } from "../driver/reference";
import { describeDriver } from "../driver/settings";
import { containsUnknown, isUnknown } from "../util/values";
import type { OwnershipIndex } from "../run/ownership";
import { modelName as objectBucketModel } from "../models/objectbucket/kinds";
import { describeResource } from "../util/type-token";

/** A resource of the program, and the name that it sends to a driver. */
export interface Sender {
  readonly driver: DriverReference;
  readonly name: string | undefined;
  /** What the program calls the resource now. */
  readonly resource: {
    readonly logicalName: string;
    readonly parent?: string;
    readonly objects?: { readonly model: string };
  };
}

/**
 * What is wrong with a name that another resource of the program sends to the same driver, or `undefined`: the driver
 * answers both with the same object, and each would think it its own.
 *
 * @param kind What the resources are, in words.
 */
export function duplicateNameProblem(
  ofRun: OwnershipIndex,
  kind: string,
  { driver, name, resource: { logicalName, parent, objects } }: Sender,
): string | undefined {
  if (name === undefined || containsUnknown([name, parent])) return undefined;
  const other = ofRun.reserveName({ driver, ids: [[name]] }, describeResource(logicalName, parent));
  if (other === undefined) return undefined;
  const to = isUnknown(driver.driverName)
    ? `the driver at ${describeDriver(driver)}`
    : `driver ${driver.driverName}`;
  // Other claims derive their bucket names from UIDs, which cannot collide.
  const input = objects?.model === objectBucketModel ? "bucketName" : "name";
  return `${JSON.stringify(name)} is sent to ${to} by the ${kind} ${other} too: give one of them another ${input} (where that one was renamed, the new one)`;
}
