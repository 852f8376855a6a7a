import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { kindOf, type CustomResourceDefinition } from "../../../provider/kubernetes/crd";
import { customResourceDefinitionKind } from "../../../provider/kubernetes/object";
import { until } from "../../../tools/load/traffic";

/**
 * Makes CRDs serve only one of two versions, as an upgrade or its rollback does. Their objects stay.
 *
 * @param suffix The end of the CRDs' names, such as their group.
 */
export async function serveOnly(
  client: KubernetesClient,
  suffix: string,
  served: "v1alpha1" | "v1alpha2",
): Promise<void> {
  const all = (await client.list(customResourceDefinitionKind)) as CustomResourceDefinition[];
  const crds = all.filter(({ metadata }) => metadata.name.endsWith(suffix));
  await Promise.all(
    crds.map(async (crd) => {
      const versions = ["v1alpha1", "v1alpha2"].map((name, index) => ({
        ...crd.spec.versions[0],
        name,
        served: name === served,
        storage: index === 0,
      }));
      await client.patch(customResourceDefinitionKind, crd.metadata, { spec: { versions } });
      const other = versions.find(({ name }) => name !== served)?.name ?? "";
      const kind = { ...kindOf(crd), apiVersion: `${crd.spec.group}/${other}` };
      const fails = (request: Promise<unknown>) =>
        request.then(
          () => false,
          () => true,
        );
      // The server updates its discovery and its handlers separately.
      await until(
        `${crd.metadata.name} in ${served}`,
        async () => (await fails(client.requireVersion(kind, crd.metadata))) && fails(client.list(kind)),
      );
    }),
  );
}
