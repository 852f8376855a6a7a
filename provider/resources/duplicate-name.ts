import type { DriverReference } from "../driver/reference";
import { describeDriver } from "../driver/settings";
import { containsUnknown, isUnknown } from "../util/values";
import type { OwnershipIndex } from "../run/ownership";
import { modelName as objectBucketModel } from "../models/objectbucket/kinds";
import { describeResource } from "../util/type-token";

export interface Sender {
  readonly driver: DriverReference;
  readonly name: string | undefined;
  /** The resource as the program declares it. */
  readonly resource: {
    readonly logicalName: string;
    readonly parent?: string;
    readonly objects?: { readonly model: string };
  };
}

/**
 * Reports a name that another resource sends to the same driver. The driver would return the same object to
 * both.
 */
export function duplicateNameProblem(
  ownership: OwnershipIndex,
  kind: string,
  { driver, name, resource: { logicalName, parent, objects } }: Sender,
): string | undefined {
  if (name === undefined || containsUnknown([name, parent])) return undefined;
  const other = ownership.reserveName({ driver, ids: [[name]] }, describeResource(logicalName, parent));
  if (other === undefined) return undefined;
  const to = isUnknown(driver.driverName)
    ? `the driver at ${describeDriver(driver)}`
    : `driver ${driver.driverName}`;
  // Other claims derive their bucket names from UIDs, which cannot collide.
  const input = objects?.model === objectBucketModel ? "bucketName" : "name";
  return (
    `${JSON.stringify(name)} is also sent to ${to} by the ${kind} ${other}. Give one of them another ` +
    `${input}. After a rename, change the new resource.`
  );
}
