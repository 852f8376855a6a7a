import type { ExportedResource } from "../exported-state";

const referenceOf = ({ urn, id }: ExportedResource) => `${String(urn)}::${String(id)}`;
const awaitsDelete = (resource: ExportedResource) => resource["delete"] === true;

/**
 * Completes the replacement of a Kubernetes provider without deleting anything: each resource of the replaced provider
 * moves to its successor. That includes the copy of the provider that writes the components' objects, which is its child.
 *
 * @returns `undefined` if no such provider awaits its deletion.
 */
export function withoutReplacement(
  resources: readonly ExportedResource[],
  providerUrn: string,
): ExportedResource[] | undefined {
  const providers = resources.filter(
    ({ type, urn, parent }) => type === "pulumi:providers:kubernetes" && [urn, parent].includes(providerUrn),
  );
  const successors = new Map<unknown, string>();
  for (const replaced of providers.filter(awaitsDelete)) {
    const successor = providers.find((other) => other["urn"] === replaced["urn"] && !awaitsDelete(other));
    if (successor !== undefined) successors.set(referenceOf(replaced), referenceOf(successor));
  }
  if (successors.size === 0) return undefined;

  const isReplaced = (resource: ExportedResource) =>
    awaitsDelete(resource) && successors.has(resource["provider"]);
  // A resource with a generated name now has two objects. The oldest has the data, and is last in the state.
  const originals = new Map(resources.filter(isReplaced).map((resource) => [resource["urn"], resource]));
  return resources
    .filter((resource) => !isReplaced(resource) && !successors.has(referenceOf(resource)))
    .map((resource) => {
      const original = awaitsDelete(resource) ? undefined : originals.get(resource["urn"]);
      const { id, inputs, outputs } = original ?? resource;
      const provider = successors.get(resource["provider"]) ?? resource["provider"];
      return { ...resource, id, inputs, outputs, provider };
    });
}
