import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { requireCreatable } from "../../../provider/kubernetes/dry-run";
import { KubernetesError } from "../../../provider/kubernetes/kubernetes-error";
import type { KubernetesKind, KubernetesObject, ObjectReference } from "../../../provider/kubernetes/object";
import { validatingBindingKind, validatingPolicyKind } from "./admission-kinds";
import { untilInEffect } from "./policy-propagation";

/** The policy's denial message. */
export const deniedText = "not in production";

type Operation = "CREATE" | "DELETE";

let policies = 0;

/**
 * Installs a policy that denies the creation or deletion of one object, and waits until it takes effect.
 *
 * @returns A function that removes the policy.
 */
export async function deny(
  client: KubernetesClient,
  operation: Operation,
  kind: KubernetesKind,
  reference: ObjectReference,
): Promise<() => Promise<void>> {
  const { namespace = null, name } = reference;
  const policy = {
    kind,
    namespace,
    operations: [operation],
    expression: `request.name != ${JSON.stringify(name)}`,
  };
  return install(client, policy, () => isDenied(client, operation, kind, reference));
}

/**
 * Like {@link deny}, for every create and update of a kind in the namespace whose result lacks the entry `owner`.
 *
 * @param violator A valid object that lacks the entry.
 */
export function requireOwnerEntry(
  client: KubernetesClient,
  kind: KubernetesKind,
  violator: KubernetesObject,
  part: "labels" | "annotations" = "labels",
): Promise<() => Promise<void>> {
  const { namespace = "" } = violator.metadata;
  const expression = `has(object.metadata.${part}) && "owner" in object.metadata.${part}`;
  return install(client, { kind, namespace, operations: ["CREATE", "UPDATE"], expression }, () =>
    requireCreatable(client, kind, violator).then(() => false, isOurDenial),
  );
}

interface Policy {
  readonly kind: KubernetesKind;
  readonly namespace: string | null;
  readonly operations: readonly string[];
  /** True for an allowed request. */
  readonly expression: string;
}

async function install(
  client: KubernetesClient,
  { kind, namespace, operations, expression }: Policy,
  isInEffect: () => Promise<boolean>,
): Promise<() => Promise<void>> {
  policies += 1;
  const name = `denied-${process.pid}-${policies}`;
  const [group = ""] = kind.apiVersion.includes("/") ? kind.apiVersion.split("/") : [];
  const rule = { apiGroups: [group], apiVersions: ["*"], resources: [kind.plural], operations };
  const place = namespace === null ? {} : { namespaceSelector: labelled(namespace) };
  await client.create(validatingPolicyKind, {
    metadata: { name },
    spec: {
      failurePolicy: "Fail",
      matchConstraints: { resourceRules: [rule], ...place },
      validations: [{ expression, message: deniedText, reason: "Forbidden" }],
    },
  });
  await client.create(validatingBindingKind, {
    metadata: { name },
    spec: { policyName: name, validationActions: ["Deny"] },
  });
  const until = (denied: boolean): Promise<void> =>
    untilInEffect(
      `the policy ${name} ${denied ? "works" : "is gone"}`,
      async () => (await isInEffect()) === denied,
    );
  await until(true);
  return async () => {
    await client.delete(validatingBindingKind, { name });
    await client.delete(validatingPolicyKind, { name });
    await until(false);
  };
}

function labelled(namespace: string): object {
  return { matchLabels: { "kubernetes.io/metadata.name": namespace } };
}

async function isDenied(
  client: KubernetesClient,
  operation: Operation,
  kind: KubernetesKind,
  reference: ObjectReference,
): Promise<boolean> {
  try {
    if (operation === "DELETE") await client.dryRunDelete(kind, reference);
    else
      await requireCreatable(client, kind, {
        metadata: { namespace: reference.namespace ?? "", name: reference.name },
      });
    return false;
  } catch (error) {
    return isOurDenial(error);
  }
}

function isOurDenial(error: unknown): true {
  if (error instanceof KubernetesError && error.failure.detail.includes(deniedText)) return true;
  throw error;
}
