// Finds the workloads that use a Secret while they have no Pod, such as a CronJob between its runs.
import type { Unknown } from "../../provider/keys/lineage";
import { usedSecretsOf } from "../../provider/keys/secret-users";
import { fieldAt } from "../../provider/kubernetes/fields";
import { KubernetesError } from "../../provider/kubernetes/kubernetes-error";
import { rollingKinds } from "../../provider/kubernetes/workloads";
import type { WorkloadSecret } from "../../provider/run/access-records";
import type { RunContext } from "../../provider/run/context";
import { CosiError } from "../../provider/util/errors";
import { canonical } from "../../provider/util/values";

const kinds = [...rollingKinds, { apiVersion: "batch/v1", kind: "CronJob", plural: "cronjobs" }];

interface Template {
  /** Such as `CronJob dump`. */
  readonly workload: string;
  readonly secrets: readonly string[];
}

/** Lists each namespace once. */
export class WorkloadIndex {
  readonly #namespaces = new Map<string, Promise<Template[] | Unknown>>();

  constructor(private readonly ctx: RunContext) {}

  async usersOf(secret: WorkloadSecret): Promise<string[] | Unknown> {
    const key = canonical([secret.kubernetes?.kubeconfig, secret.kubernetes?.context, secret.namespace]);
    const listing = this.#namespaces.getOrInsertComputed(key, () => this.#list(secret));
    const templates = await listing;
    if (!Array.isArray(templates)) return templates;
    return templates.filter(({ secrets }) => secrets.includes(secret.name)).map(({ workload }) => workload);
  }

  async #list({ kubernetes, namespace }: WorkloadSecret): Promise<Template[] | Unknown> {
    try {
      const client = await this.ctx.clusters.connect(kubernetes ?? {});
      const lists = kinds.map(async (kind) =>
        (await client.list(kind, { namespace })).map(({ metadata, spec: own }) => {
          const spec = fieldAt(fieldAt(own, "jobTemplate", "spec") ?? own, "template", "spec");
          return { workload: `${kind.kind} ${metadata.name}`, secrets: usedSecretsOf({ metadata, spec }) };
        }),
      );
      return (await Promise.all(lists)).flat();
    } catch (error) {
      if (!(error instanceof CosiError)) throw error;
      // No finding depends on these lists, so the right to read them is optional.
      return { reason: error.detail, isPermanent: error instanceof KubernetesError && error.forbidden };
    }
  }
}
