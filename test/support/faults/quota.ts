import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { requireCreatable } from "../../../provider/kubernetes/dry-run";
import { KubernetesError } from "../../../provider/kubernetes/kubernetes-error";
import { secretKind, type KubernetesKind } from "../../../provider/kubernetes/object";
import { untilInEffect } from "./policy-propagation";

const quotaKind: KubernetesKind = { apiVersion: "v1", kind: "ResourceQuota", plural: "resourcequotas" };

/**
 * Creates an exhausted Secret quota. Its usage is set directly because no quota controller runs.
 *
 * @returns A function that removes the quota.
 */
export async function fillQuota(client: KubernetesClient, namespace: string): Promise<() => Promise<void>> {
  const reference = { namespace, name: "full" };
  const hard = { "count/secrets": "1" };
  await client.create(quotaKind, { metadata: reference, spec: { hard } });
  await client.patchStatus(quotaKind, reference, { hard, used: hard });
  await untilInEffect(`the quota of ${namespace}`, () => isFull(client, namespace));
  return async () => {
    await client.delete(quotaKind, reference);
    await untilInEffect(`no quota of ${namespace}`, async () => !(await isFull(client, namespace)));
  };
}

async function isFull(client: KubernetesClient, namespace: string): Promise<boolean> {
  try {
    await requireCreatable(client, secretKind, { metadata: { namespace, name: "one-more" } });
    return false;
  } catch (error) {
    if (error instanceof KubernetesError && error.failure.detail.includes("exceeded quota: full"))
      return true;
    throw error;
  }
}
