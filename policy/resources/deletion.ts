import type { InspectedResource } from "./inspected-resource";
import { presentPaths, textAt } from "./properties";

export interface DeletionPolicy {
  /** The input that users set. */
  readonly field: string;
  /** `undefined` if it is unknown in the preview. */
  readonly policy: string | undefined;
  readonly byDefault: boolean;
}

/** The deletion policies of a resource, without a default of Retain. `undefined` if its type has none. */
export function deletionPolicies({
  fields,
  properties,
  component,
}: InspectedResource): readonly DeletionPolicy[] | undefined {
  if (fields.deletionPolicy === undefined) return undefined;
  const paths = presentPaths(properties, fields.deletionPolicy);
  if (paths.length === 0)
    return (fields.deletesByDefault ?? []).map((field) => ({ field, policy: "Delete", byDefault: true }));
  return paths.map((path) => ({
    field: component?.policyInput ?? path,
    policy: textAt(properties, path),
    byDefault: false,
  }));
}

/** For example `deletionPolicy is "Delete"`. */
export function describePolicy({ field, policy = "", byDefault }: DeletionPolicy): string {
  return `${field} ${byDefault ? "defaults to" : "is"} ${JSON.stringify(policy)}`;
}

/** The fields of a lifecycle rule that delete data after a number of days. */
export const expiryFields = ["expirationDays", "noncurrentVersionExpirationDays"] as const;
