import type { InspectedResource } from "./inspected-resource";
import { filled, textAt } from "./properties";

/** Components that pass their policy to a child Bucket under another name. Messages name the input that users can set. */
const claimInputs: ReadonlyMap<string, string> = new Map([
  ["cosi:objectbucket:ObjectBucketClaim", "reclaimPolicy"],
  ["cosi:cosi20200708:BucketRequest", "releasePolicy"],
  ["cosi:cosi20200227:Bucket", "releasePolicy"],
]);

/** What a resource says of the data when it goes. */
export interface DeletionWord {
  /** Where it says so. */
  readonly field: string;
  /** `undefined` where a preview does not know it. */
  readonly policy: string | undefined;
  /** The resource says nothing: `policy` is what this means. */
  readonly byDefault: boolean;
}

/**
 * What becomes of data by a resource: a bucket, a deployment, a class of them, or an object that the program writes by itself.
 * Where nothing is said, and that keeps the data, there is no word; `undefined` is for a resource that has no say in it.
 */
export function deletionPolicies({
  places,
  properties,
  parentType = "",
}: InspectedResource): readonly DeletionWord[] | undefined {
  if (places?.deletion === undefined) return undefined;
  const said = filled(properties, places.deletion);
  if (said.length === 0 && places.deletesWithout !== undefined) {
    return [{ field: places.deletesWithout.join("."), policy: "Delete", byDefault: true }];
  }
  return said.map((path) => ({
    field: claimInputs.get(parentType) ?? path.join("."),
    policy: textAt(properties, ...path),
    byDefault: false,
  }));
}

/** The word as a message quotes it: `deletionPolicy is "Delete"`. */
export function describePolicy({ field, policy = "", byDefault }: DeletionWord): string {
  return byDefault
    ? `${field} defaults to ${JSON.stringify(policy)}`
    : `${field} is ${JSON.stringify(policy)}`;
}
