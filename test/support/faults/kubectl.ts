import type { KubernetesClient } from "../../../provider/kubernetes/client";
import type { KubernetesKind } from "../../../provider/kubernetes/object";

/** Extracts the kubectl commands from a message. */
export function kubectlCommands(message: string): string[] {
  return [...message.matchAll(/kubectl [^&;]*?(?='?(?: &&| ,|$))'?/g)].map(([command]) => command);
}

/** Emulates the few kubectl commands that error messages suggest. */
export async function emulateKubectl(
  client: KubernetesClient,
  kinds: readonly KubernetesKind[],
  command: string,
): Promise<void> {
  const form =
    /^kubectl (patch|delete|annotate)(?: -n (\S+))? (\S+) (\S+)(?: --type=merge -p '(.*)'| --ignore-not-found --wait=false| ([^\s=-]\S*)=(\S+))?$/.exec(
      command,
    );
  if (form === null) throw new Error(`not understood: ${command}`);
  const [, verb, namespace, resource, name = "", patch = "", key = "", value = ""] = form;
  const kind = kinds.find(
    ({ plural, apiVersion }) => resource === [plural, ...apiVersion.split("/").slice(0, -1)].join("."),
  );
  if (kind === undefined) throw new Error(`not understood: ${String(resource)}`);
  const reference = { namespace, name };
  if (verb === "delete") await client.delete(kind, reference);
  else {
    const annotated = { metadata: { annotations: { [key]: value } } };
    await client.patch(kind, reference, verb === "patch" ? JSON.parse(patch) : annotated);
  }
}
