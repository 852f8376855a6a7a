import type { KubernetesClient } from "../../kubernetes/client";
import type { KubernetesKind } from "../../kubernetes/object";
import { UnservedVersionError } from "../../kubernetes/unserved-version";
import { apiVersion } from "./kinds";

/**
 * The kind in v1alpha2 if the cluster serves that version in place of the given one, and otherwise the given kind.
 * Needs no rights on the kind.
 */
export async function servedKind(client: KubernetesClient, kind: KubernetesKind): Promise<KubernetesKind> {
  try {
    await client.requireVersion(kind, { name: "*" });
    return kind;
  } catch (error) {
    if (!(error instanceof UnservedVersionError)) throw error;
    // For any other version, the first request fails with the name of its object.
    return error.served.includes(apiVersion) ? { ...kind, apiVersion } : kind;
  }
}
