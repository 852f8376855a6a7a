import { hiddenName } from "../../provider/pulumi/internal-properties";
import { split } from "../../provider/util/select";
import { isDefaultKubernetesProvider, isSameKubernetesProvider } from "../../provider/util/type-token";
import { readRecord } from "../../provider/util/values";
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
  // A new version of the plugin has a default provider with another URN, and Pulumi does not mark the former one.
  const current = providers.find((provider) => provider["urn"] === providerUrn && !awaitsDelete(provider));
  const strandedBy = new Set(resources.filter(awaitsDelete).map(({ provider }) => provider));
  const formerVersions = resources.filter(
    (former) =>
      former["urn"] !== providerUrn &&
      isSameKubernetesProvider(former["urn"], providerUrn) &&
      strandedBy.has(referenceOf(former)),
  );
  if (current !== undefined)
    for (const former of formerVersions) successors.set(referenceOf(former), referenceOf(current));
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
      const kept = isOnRepairedDefault(resource) ? withoutStackServer(inputs) : inputs;
      return { ...resource, id, inputs: kept, outputs, provider };
    });

  /** With `@pulumi/kubernetes` 4.29 or later, the claims have a provider of their own, which still has the old address. */
  function isOnRepairedDefault({ type, urn }: ExportedResource): boolean {
    if (!isDefaultKubernetesProvider(providerUrn) || !String(type).endsWith(":CustomResourceDefinitions"))
      return false;
    const own = `pulumi:providers:kubernetes::${String(urn).split("::").slice(3).join("::")}-upsert`;
    return !resources.some((other) => String(other["urn"]).endsWith(own));
  }
}

/** The CRD resource would report the repaired provider's address as a change, and advise the former one. */
function withoutStackServer(inputs: unknown): object {
  return split(readRecord(inputs), (name) => name === hiddenName("stackServer"))[1];
}
