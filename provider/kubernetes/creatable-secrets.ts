import type { KubernetesClient } from "./client";
import { requireCreatable } from "./dry-run";
import { KubernetesError, RefusedError } from "./kubernetes-error";
import { secretKind, type ObjectReference } from "./object";
import { isDenied } from "./server-words";

/**
 * Checks, before an account is granted, that Secrets can be created in the namespace. Costs one request per namespace.
 * Admission denials are ignored, because they may depend on labels and data that only the real Secret has.
 *
 * @throws RefusedError if permission or quota is missing, or the namespace is terminating.
 */
export async function requireSecretCreatable(client: KubernetesClient, { namespace = null, name }: ObjectReference): Promise<void> {
  if (namespace !== null) await client.once(`secrets in ${namespace}`, () => ask(client, namespace, name));
}

async function ask(client: KubernetesClient, namespace: string, name: string): Promise<void> {
  try {
    await requireCreatable(client, secretKind, { metadata: { namespace, name }, type: "Opaque" });
  } catch (error) {
    if (!(error instanceof KubernetesError && error.refused)) throw error;
    if (!error.forbidden || isDenied(error.failure.detail)) return;
    throw new RefusedError(
      "nothing was granted, as the Secret with the credentials could not be created, by a dry run of it: " +
        error.message,
      { cause: error },
    );
  }
}
