import type { dynamic } from "@pulumi/pulumi";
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
}

/** Resolves targets to API clients, one per kubeconfig and context. */
export class ClusterPool {
  readonly moves = new ClusterMoves();
  readonly #clients = new Map<string, Promise<KubernetesClient>>();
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
    const key = canonical([kubeconfig, context, process.env["KUBECONFIG"]]);
    let opening = this.#clients.get(key);
    if (opening === undefined) {
      opening = openTransport(this.log, kubeconfig, context, { configuredBy }).then((transport) =>
        KubernetesClient.open(transport),
      );
      this.#clients.set(key, opening);
      opening.catch(() => this.#clients.delete(key));
    }
    const client = await opening;
    const recorded = target.clusterUid ?? null;
    if (recorded !== null && client.clusterUid !== null && recorded !== client.clusterUid) {
      throw new OtherClusterError(client.server, client.clusterUid, recorded);
    }
    return client;
  }
}
