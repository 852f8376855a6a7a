import type { ExportedResource } from "../../tools/local/stack";

/** The number of resources of each kind per claim and access. */
export interface Shape {
  readonly components: number;
  readonly dynamic: number;
  readonly customResources: number;
  readonly secrets: number;
}

/** The matching kind in the baseline. The package's Secrets count as `@pulumi/kubernetes` Secrets. */
function kindOf({ type, id }: ExportedResource): keyof Shape {
  if (type.endsWith(":Secret")) return "secrets";
  if (type.startsWith("kubernetes:")) return "customResources";
  return id === undefined ? "components" : "dynamic";
}

/** Counts the resources that a second claim and access add. */
export function shapeOf(one: readonly ExportedResource[], two: readonly ExportedResource[]): Shape {
  const shape = { components: 0, dynamic: 0, customResources: 0, secrets: 0 };
  for (const resource of two) shape[kindOf(resource)] += 1;
  for (const resource of one) shape[kindOf(resource)] -= 1;
  return shape;
}

/** The total number of resources. */
export function sizeOf({ components, dynamic, customResources, secrets }: Shape): number {
  return components + dynamic + customResources + secrets;
}
