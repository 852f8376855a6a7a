import { matchesAny } from "../globs";
import { read, textAt, type Properties } from "../resources/properties";
import { stringListSetting } from "../rule";

/** Settings of `cosi-credentials-in-named-namespaces` and `cosi-copied-credentials-in-named-namespaces`. */
export interface NamespacesConfig {
  /**
   * Namespaces allowed to hold credentials. `*` is a wildcard.
   *
   * @default any
   */
  readonly namespaces: readonly string[];
  /**
   * Denied namespaces. Takes precedence over `namespaces`.
   *
   * @default `default` and `kube-*`
   */
  readonly deniedNamespaces: readonly string[];
}

export const namespacesDefaults: NamespacesConfig = {
  namespaces: ["*"],
  deniedNamespaces: ["default", "kube-*"],
};

export const namespacesSettings = {
  namespaces: stringListSetting(
    "Namespaces allowed to hold credentials; * is a wildcard",
    namespacesDefaults.namespaces,
  ),
  deniedNamespaces: stringListSetting(
    "Denied namespaces; takes precedence over namespaces",
    namespacesDefaults.deniedNamespaces,
  ),
};

/** Returns the violation, or `undefined` if the namespace is allowed or unknown. */
export function namespaceProblem(
  { field, namespace, isMissing }: SecretNamespace,
  { namespaces, deniedNamespaces }: NamespacesConfig,
): string | undefined {
  if (isMissing) {
    return `${field} is missing, so the provider's default would apply. Set a namespace.`;
  }
  if (namespace === undefined) return undefined;
  const found = `${field} is ${JSON.stringify(namespace)}.`;
  if (matchesAny(namespace, deniedNamespaces)) {
    return `${found} Credentials are denied in ${quoted(deniedNamespaces)}. Use the application's namespace.`;
  }
  if (matchesAny(namespace, namespaces)) return undefined;
  return `${found} Use an allowed namespace: ${quoted(namespaces)}.`;
}

function quoted(patterns: readonly string[]): string {
  return patterns.map((pattern) => JSON.stringify(pattern)).join(", ");
}

/** The namespace that receives credentials. */
export interface SecretNamespace {
  readonly field: string;
  /** `undefined` if it is missing or unknown. */
  readonly namespace: string | undefined;
  readonly isMissing: boolean;
}

export function namespaceAt(properties: Properties, field: string): SecretNamespace {
  const namespace = textAt(properties, field);
  return { field, namespace, isMissing: namespace === undefined && read(properties, field).is !== "unknown" };
}
