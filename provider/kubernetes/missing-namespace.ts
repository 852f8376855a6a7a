import type { KubernetesClient } from "./client";
import { namespaceKind, type ObjectReference } from "./object";
import type { Logger } from "../util/logger";

/**
 * Says at once, and once, that the namespace of objects is missing. `@pulumi/kubernetes` waits for it without a word, since
 * another resource of the program may be about to make it, and fails after more than a minute.
 */
export async function warnOfMissingNamespace(
  log: Logger,
  client: KubernetesClient,
  { namespace }: ObjectReference,
): Promise<void> {
  if (namespace === undefined || namespace === null || (await exists(client, namespace))) return;
  log.warn(
    namespaceKind.kind,
    namespace,
    "does not exist, and @pulumi/kubernetes waits a minute for it. Next: if this program makes it, give the output " +
      "metadata.name of that Namespace as namespace; else make it, or correct the name",
  );
}

function exists(client: KubernetesClient, namespace: string): Promise<boolean> {
  return client.once(`namespace ${namespace}`, () =>
    client.get(namespaceKind, { name: namespace }).then(
      (object) => object !== undefined,
      // Who may not read namespaces is told by the write.
      () => true,
    ),
  );
}
