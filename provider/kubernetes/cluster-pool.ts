import type { dynamic } from "@pulumi/pulumi";
import { CosiError } from "../util/errors";
import type { Logger } from "../util/logger";
import { canonical, nonEmpty } from "../util/values";
import { KubernetesClient } from "./client";
import { ClusterMoves, OtherClusterError } from "./cluster-move";
import { resolveTarget, type ResolvedTarget } from "./kubeconfig";
import type { KubernetesTarget } from "./target";
import { openTransport } from "./transport";

/** The stack's `kubernetes:*` configuration. Empty values are `undefined`. */
export interface StackConfig {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly clusterIdentifier?: string | undefined;
  readonly deleteUnreachable?: string | undefined;
}

/** Resolves targets to API clients, one per kubeconfig and context. */
export class ClusterPool {
  readonly moves = new ClusterMoves();
  readonly #clients = new Map<string, Promise<KubernetesClient>>();
  readonly #unreachable = new Set<string>();
  #config: StackConfig = {};

  constructor(private readonly log: Logger) {}

  /**
   * The `configure` method of every provider that uses a cluster. It must finish synchronously, because the host does
   * not await it. On `destroy`, Pulumi passes the configuration of the last update.
   */
  readonly configure = ({ config }: dynamic.ConfigureRequest): Promise<void> => {
    this.#config = {
      kubeconfig: nonEmpty(config.get("kubernetes:kubeconfig")),
      context: nonEmpty(config.get("kubernetes:context")),
      clusterIdentifier: nonEmpty(config.get("kubernetes:clusterIdentifier")),
      deleteUnreachable: nonEmpty(config.get("kubernetes:deleteUnreachable")),
    };
    return Promise.resolve();
  };

  stackConfig(): StackConfig {
    return this.#config;
  }

  /** Takes the configuration that another process received. */
  useStackConfig(config: StackConfig): void {
    this.#config = config;
  }

  resolve(target: KubernetesTarget): ResolvedTarget {
    return resolveTarget(target, this.#config);
  }

  /** @throws OtherClusterError if the server is not the cluster that the target records. */
  async connect(recordedTarget: KubernetesTarget): Promise<KubernetesClient> {
    const target = this.moves.follow(recordedTarget);
    const { kubeconfig, context } = this.resolve(target);
    const configuredBy = target.kubeconfig === kubeconfig ? "program" : "stack";
    const key = this.#keyOf(target);
    let opening = this.#clients.get(key);
    if (opening === undefined) {
      opening = openTransport(this.log, kubeconfig, context, { configuredBy }).then((transport) =>
        KubernetesClient.open(transport),
      );
      this.#clients.set(key, opening);
      opening.then(
        () => this.#unreachable.delete(key),
        (error: unknown) => {
          this.#clients.delete(key);
          if (suggestsDeletion(error)) this.#unreachable.add(key);
          else this.#unreachable.delete(key);
        },
      );
    }
    const client = await opening;
    const recorded = target.clusterUid ?? null;
    if (recorded !== null && client.clusterUid !== null && recorded !== client.clusterUid) {
      throw new OtherClusterError(client.server, client.clusterUid, recorded);
    }
    return client;
  }

  /** True if this run has tried to connect to the target, and has never reached its API server. */
  isUnreachable(target: KubernetesTarget): boolean {
    return this.#unreachable.has(this.#keyOf(this.moves.follow(target)));
  }

  /** True if the target's provider has `deleteUnreachable`. The stack's setting is that of the default provider. */
  deletesUnreachable(target: KubernetesTarget): boolean {
    const isDefault = nonEmpty(target.kubeconfig ?? target.context) === undefined;
    return (target.deleteUnreachable ?? (isDefault ? this.#config.deleteUnreachable : undefined)) === "true";
  }

  #keyOf(target: KubernetesTarget): string {
    return canonical([this.resolve(target), process.env["KUBECONFIG"]]);
  }
}

/** Tools that delete a cluster also remove it from the kubeconfig. A server that rejects credentials still exists. */
function suggestsDeletion(error: unknown): boolean {
  return (
    error instanceof CosiError && ["KubernetesUnavailable", "InvalidKubeconfig"].includes(error.errorCode)
  );
}
