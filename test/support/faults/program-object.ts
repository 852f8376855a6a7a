import type { KubernetesKind } from "../../../provider/kubernetes/object";
import type { Cluster } from "../kubernetes/shared-cluster";
import { createOwned } from "../models/objectstorage/objects";
import type { Properties } from "../lifecycle";
import type { ProgramResource } from "./small-stack";

/**
 * Emulates a `@pulumi/kubernetes` custom resource. Deletion waits briefly for finalizers. The outputs are the
 * inputs plus the UID.
 *
 * @param name The resource name.
 * @param inputs `name`, `spec` and, if namespaced, `namespace`.
 */
export function programObject(
  cluster: Cluster,
  name: string,
  kind: KubernetesKind,
  inputs: ProgramResource["inputs"],
): ProgramResource {
  const { client } = cluster;
  const textOf = (properties: Properties, key: string): string => {
    const value = properties[key];
    if (typeof value !== "string") throw new Error(`the ${key} of ${name} is not known`);
    return value;
  };
  const referenceOf = (properties: Properties): { namespace?: string; name: string } => ({
    ...(properties["namespace"] === undefined ? {} : { namespace: textOf(properties, "namespace") }),
    name: textOf(properties, "name"),
  });
  const provider = {
    check: (_olds: Properties, news: Properties) => Promise.resolve({ inputs: news }),
    diff: () => Promise.resolve({ changes: false }),
    create: async (news: Properties) => {
      const created = await createOwned(cluster, kind, {
        ...referenceOf(news),
        spec: news["spec"] as object,
      });
      return { id: created.metadata.name, outs: { ...news, uid: created.metadata.uid } };
    },
    delete: async (_id: string, outputs: Properties) => {
      await client.delete(kind, referenceOf(outputs));
      const held = await client.get(kind, referenceOf(outputs));
      if (held === undefined) return;
      throw new Error(`${name} is held by ${(held.metadata.finalizers ?? []).join()}`);
    },
  };
  return { name, provider, inputs };
}
