import type { KubernetesKind } from "../../../provider/kubernetes/object";
import type { Cluster } from "../kubernetes/shared-cluster";
import { mutatingKinds } from "./admission-kinds";
import { untilInEffect } from "./policy-propagation";

/** A field that a policy removes from objects of one kind. */
export interface RemovedField {
  readonly kind: KubernetesKind;
  /** An expression that selects the objects. */
  readonly where: string;
  /** JSON pointer in the object. */
  readonly pointer: string;
  /** A CEL expression that tests whether the field exists. */
  readonly has: string;
}

/**
 * Runs `during` while a MutatingAdmissionPolicy removes a field from written objects.
 *
 * @param isInEffect Probes whether adding or removing the policy has taken effect, which is not immediate.
 */
export async function withPolicy(
  { client }: Cluster,
  { kind, where, pointer, has }: RemovedField,
  isInEffect: () => Promise<boolean>,
  during: () => Promise<void>,
): Promise<void> {
  const { mutatingPolicyKind, mutatingBindingKind } = await mutatingKinds();
  const name = `takes-off-${process.pid}-${Date.now()}`;
  const [apiGroup = "", version = ""] = kind.apiVersion.split("/");
  await client.create(mutatingPolicyKind, {
    metadata: { name },
    spec: {
      failurePolicy: "Fail",
      reinvocationPolicy: "Never",
      matchConstraints: {
        resourceRules: [
          {
            apiGroups: [apiGroup],
            apiVersions: [version],
            resources: [kind.plural],
            operations: ["CREATE", "UPDATE"],
          },
        ],
      },
      matchConditions: [
        { name: "where", expression: where },
        { name: "has", expression: has },
      ],
      mutations: [
        {
          patchType: "JSONPatch",
          jsonPatch: { expression: `[JSONPatch{op: "remove", path: "${pointer}"}]` },
        },
      ],
    },
  });
  try {
    await client.create(mutatingBindingKind, { metadata: { name }, spec: { policyName: name } });
    await untilInEffect(`the policy ${name} works`, isInEffect);
    await during();
  } finally {
    await client.delete(mutatingBindingKind, { name });
    await client.delete(mutatingPolicyKind, { name });
    await untilInEffect(`the policy ${name} is gone`, async () => !(await isInEffect()));
  }
}
