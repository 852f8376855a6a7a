import type { ApiProxy } from "../faults/api-proxy";
import { ClusterProxy } from "../faults/cluster-proxy";
import type { FakeDriver } from "../fake-driver";
import { cluster, type Cluster } from "../kubernetes/shared-cluster";
import { ProgramStack } from "../program-stack";
import { simulatedExecutor, type SimulatedExecutor } from "../sequences/executors/simulated";
import { quickSettings } from "../settings";

interface StoringFakeDriver {
  readonly fake: FakeDriver;
  readonly buckets: Map<string, unknown>;
  readonly accounts: Map<string, unknown>;
  forget(): void;
}

interface Servers {
  readonly cluster: Cluster;
  readonly proxy: ClusterProxy;
  readonly executor: SimulatedExecutor;
}

/**
 * Runs an API model's components in the simulated engine, with a fake driver and a real API server behind a fault
 * proxy. The requests of the fake Kubernetes plugin bypass the proxy.
 */
export abstract class ModelFixture<Driver extends StoringFakeDriver> {
  constructor(
    private readonly servers: Servers,
    readonly driver: Driver,
  ) {}

  /** @param installCrds The stacks share the CRDs, so none of them has to wait for its own. */
  protected static async startServers(installCrds: (cluster: Cluster) => Promise<void>): Promise<Servers> {
    const real = await cluster();
    await installCrds(real);
    return { cluster: real, proxy: await ClusterProxy.start(real), executor: await simulatedExecutor() };
  }

  get cluster(): Cluster {
    return this.servers.cluster;
  }

  get api(): ApiProxy {
    return this.servers.proxy.api;
  }

  async stop(): Promise<void> {
    await this.servers.executor.stop();
    this.driver.fake.stop();
    await this.servers.proxy.stop();
  }

  /** Removes a test's hooks and leftovers. */
  reset(): void {
    this.api.at = () => undefined;
    this.api.atRead = () => undefined;
    this.driver.forget();
    this.driver.buckets.clear();
    this.driver.accounts.clear();
  }

  /** An empty stack. Its objects' owner is `organization/program/<name>`. */
  async stackOf(program: string, labels: Readonly<Record<string, string>> = {}, name = "test") {
    const variables = { KUBECONFIG: this.api.kubeconfig };
    const defaults = { variables, pluginKubeconfig: this.cluster.kubeconfig };
    return new ProgramStack(await this.servers.executor.createStack(name), program, defaults, labels);
  }

  /** The start of a program, which declares `namespace` and `driver`. @param args Other arguments of the Driver. */
  programHead(namespace: string, args: object = {}): string {
    return `
      const namespace = ${JSON.stringify(namespace)};
      const driver = new cosi.Driver("store", ${JSON.stringify({ ...quickSettings(this.driver.fake.endpoint), ...args })});`;
  }
}
