import type { KubernetesClient } from "./client";
import { namespaceKind, type ObjectReference } from "./object";
import type { Logger } from "../util/logger";

/** @pulumi/kubernetes silently waits more than a minute for a missing namespace, so warn early. */
export async function warnOfMissingNamespace(
  log: Logger,
  client: KubernetesClient,
  { namespace }: ObjectReference,
): Promise<void> {
  if (namespace === undefined || namespace === null || (await exists(client, namespace))) return;
  log.warn(
    namespaceKind.kind,
    namespace,
    "does not exist. @pulumi/kubernetes waits a minute for it. If this program creates it, pass its " +
      "metadata.name output as namespace. Otherwise create it or correct the name.",
  );
}

function exists(client: KubernetesClient, namespace: string): Promise<boolean> {
  return client.once(`namespace ${namespace}`, () =>
    client.get(namespaceKind, { name: namespace }).then(
      (object) => object !== undefined,
      // If the namespace cannot be read, let the write report the problem.
      () => true,
    ),
  );
}
