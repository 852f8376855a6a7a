import { kindsOf, modelNameOf } from "../../../../provider/models/cosi-2020-02/kinds";
import type { Cluster } from "../../kubernetes/shared-cluster";
import { owner } from "../objectstorage/objects";
import { customResourceDefinitionsProvider as definitions } from "../../providers";

/** A separate group, because the test server has the 2020-07-08 CRDs in the group that both proposals use. */
export const group = "february.cosi.io";

export const kinds = kindsOf(group);

/** Installs the three kinds, once per cluster. */
export async function installCrds202002({ target }: Cluster, apiGroup = group): Promise<void> {
  await definitions.create({ kubernetes: target, model: modelNameOf(apiGroup), owner });
}
