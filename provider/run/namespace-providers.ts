import { fieldAt, stringAt } from "../kubernetes/fields";
import { readRecord } from "../util/values";

/** An entry of a Kubernetes provider that manages a namespace. A replaced provider has several entries. */
export interface NamespaceProvider {
  readonly id: string | null;
  /** A secret is encrypted. */
  readonly inputs: Readonly<Record<string, unknown>>;
  /** Its entry of the namespace is already replaced. */
  readonly awaitsDelete: boolean;
}

/** The entries of a provider whose replacement would delete the namespace. */
export function providersOfNamespace(
  resources: readonly unknown[],
  urn: string,
  namespace: string,
): NamespaceProvider[] {
  const entries = resources.map(readRecord);
  const providers = entries.filter((entry) => entry["urn"] === urn);
  return entries
    .filter(({ type, id }) => type === "kubernetes:core/v1:Namespace" && id === namespace)
    .filter(({ retainOnDelete, external }) => retainOnDelete !== true && external !== true)
    .flatMap((entry) =>
      providers
        .filter(({ id }) => entry["provider"] === `${urn}::${String(id)}`)
        .map((provider) => ({
          id: stringAt(provider, "id"),
          inputs: readRecord(fieldAt(provider, "inputs")),
          awaitsDelete: entry["delete"] === true,
        })),
    );
}
