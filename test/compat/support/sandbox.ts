import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { isRecord } from "../../../provider/util/values";
import { Stack, type ExportedResource } from "../../../tools/local/stack";
import type { StoreName } from "../../../tools/local/store";
import type { FakeKubelet } from "../../support/fake-kubelet";
import { quickProgram } from "../../support/programs/program";
import type { Checkout } from "./checkout";
import { Cluster, type ClusterSnapshot } from "./cluster";
import { startControllers, type Controllers } from "./controllers";
import { DatabaseServer, type DatabaseSnapshot } from "./database-server";
import { ObjectStore, type AccountKey, type StoreSnapshot } from "./object-store";
import { startServices } from "./services";
import { Vendor, type VendorSnapshot } from "./vendor";
import { withOverlapsSince } from "./waiting-keys";

/** The output of `pulumi stack export --show-secrets`. */
export interface State {
  readonly deployment: { readonly resources: readonly (ExportedResource & { readonly delete?: boolean })[] };
}

/** A program and everything that deploying it has stored. */
export interface StackSnapshot {
  readonly program: string;
  readonly state: State;
  readonly cluster: ClusterSnapshot;
  readonly store: StoreSnapshot;
  readonly databases: DatabaseSnapshot;
  readonly databaseIdentity?: Readonly<Record<string, string>>;
  readonly hasController?: boolean;
  readonly vendor?: VendorSnapshot | undefined;
}

const project = `name: program
runtime: { name: nodejs, options: { typescript: false } }
plugins: { providers: [{ name: cosi, path: plugins }] }
`;

/** Lends an API server without objects, which the sandbox does not stop. */
type SharedCluster = (issuesTokens: boolean) => Promise<Cluster>;

/** A stack that uses one checkout's package, plugin and drivers. Its servers are private, unless it borrows a cluster. */
export class Sandbox {
  private constructor(
    readonly program: string,
    readonly stack: Stack,
    readonly cluster: Cluster,
    readonly store: ObjectStore,
    private readonly databaseServer: DatabaseServer | undefined,
    private readonly kubelet: FakeKubelet | undefined,
    private readonly vendor: Vendor | undefined,
    private readonly ownsCluster: boolean,
  ) {}

  readonly #startedAt = new Date();
  #controllers: Controllers | undefined;

  get databases(): DatabaseServer {
    return this.databaseServer ?? assert.fail("This sandbox has no database server.");
  }

  /**
   * If the program reads `TOKEN_ISSUER`, the store trusts the ServiceAccount tokens of the cluster. If a Driver has a
   * `service`, the servers are also behind Services. PostgreSQL trusts the program's `clientCertificate`. A Driver
   * named `vendor` reaches a fake through `COSI_ENDPOINT`.
   */
  static async start(
    checkout: Checkout,
    program: string,
    storeName?: StoreName,
    shared?: SharedCluster,
    hasDatabases = true,
  ): Promise<Sandbox> {
    const hasRoles = program.includes("env.TOKEN_ISSUER");
    const cluster = await (shared?.(hasRoles) ?? Cluster.start(hasRoles));
    // A machine may lack the store. The tests then skip, and must leave no server running.
    const store = await ObjectStore.start(storeName, cluster.issuer).catch(async (error: unknown) => {
      if (shared === undefined) await cluster.stop();
      throw error;
    });
    const databases = hasDatabases
      ? await DatabaseServer.start(/clientCertificate = `([^`]+)`/.exec(program)?.[1])
      : undefined;
    const kubelet =
      databases !== undefined && program.includes("service: {")
        ? await startServices(cluster, store, databases)
        : undefined;
    const vendor = program.includes('Driver("vendor"') ? await Vendor.start() : undefined;
    const stack = await Stack.create(
      { source: "" },
      {
        ...store.environment,
        ...store.programEnvironment,
        ...databases?.environment,
        ...vendor?.environment,
        ...quickProgram,
        KUBECONFIG: cluster.plane.kubeconfig,
        PULUMI_CONFIG_PASSPHRASE: "compatibility-test",
        // Write the state once per command, not after every step.
        PULUMI_SKIP_CHECKPOINTS: "true",
      },
    );
    const file = (name: string): string => path.join(stack.folder, name);
    fs.writeFileSync(file("Pulumi.yaml"), project);
    fs.writeFileSync(file("package.json"), '{ "main": "index.js" }');
    fs.writeFileSync(file("index.js"), program);
    fs.symlinkSync(cluster.plane.kubeconfig, file("kubeconfig.json"));
    fs.unlinkSync(file("node_modules"));
    fs.symlinkSync(path.join(checkout.root, "node_modules"), file("node_modules"));
    if (fs.realpathSync(file("node_modules/pulumi-cosi")) !== checkout.root) {
      throw new Error(`node_modules in ${checkout.root} belongs to another checkout. Run "npm ci" there.`);
    }
    fs.mkdirSync(file("plugins"));
    fs.symlinkSync(checkout.bin("pulumi-resource-cosi"), file("plugins/pulumi-resource-cosi"));
    return new Sandbox(program, stack, cluster, store, databases, kubelet, vendor, shared === undefined);
  }

  static async restore(
    checkout: Checkout,
    snapshot: StackSnapshot,
    shared?: SharedCluster,
  ): Promise<Sandbox> {
    const { program, store, databases } = snapshot;
    const hasDatabases = databases.length > 0 || program.includes("postgres");
    const sandbox = await Sandbox.start(checkout, program, store.name, shared, hasDatabases);
    await Promise.all([
      sandbox.cluster.restore(snapshot.cluster),
      sandbox.store.restore(store, keysIn(snapshot.state)),
      sandbox.databaseServer?.restore(databases),
      sandbox.importState(sandbox.stateOf(snapshot)),
    ]);
    if (snapshot.vendor !== undefined) sandbox.vendor?.restore(snapshot.vendor);
    if (snapshot.hasController) await sandbox.startController();
    return sandbox;
  }

  /** The recorded state, as if the release had just run against this sandbox's servers. */
  stateOf(snapshot: StackSnapshot): State {
    const { store, databaseIdentity } = snapshot;
    const state = withOverlapsSince(snapshot.state, this.#startedAt);
    const own = { ...this.store.identity, ...this.databaseServer?.identity };
    const recorded = Object.entries({ ...store.identity, ...databaseIdentity });
    const current = new Map(recorded.map(([key, text]) => [text, own[key]]));
    if (current.size === 0) return state;
    const pattern = new RegExp([...current.keys()].join("|"), "g");
    return JSON.parse(JSON.stringify(state).replace(pattern, (text) => current.get(text) ?? text)) as State;
  }

  /** The snapshot with a state that this sandbox has written, which names this sandbox's servers. */
  withState(snapshot: StackSnapshot, state: State): StackSnapshot {
    const store = { ...snapshot.store, identity: this.store.identity };
    return { ...snapshot, state, store, databaseIdentity: this.databaseServer?.identity ?? {} };
  }

  /** See {@link startControllers}. */
  async startController(): Promise<Controllers> {
    return (this.#controllers = await startControllers(this.cluster, this.store));
  }

  async capture(): Promise<StackSnapshot> {
    return {
      program: this.program,
      state: await this.exportState(),
      cluster: await this.cluster.capture(),
      store: await this.store.capture(),
      databases: await this.databases.capture(),
      databaseIdentity: this.databases.identity,
      hasController: this.#controllers !== undefined,
      vendor: this.vendor?.capture(),
    };
  }

  /** Exports the state without the engine's source positions, which contain local paths. */
  async exportState(): Promise<State> {
    const text = await this.stack.succeed(["stack", "export", "--show-secrets"]);
    return JSON.parse(text, (key, value: unknown) =>
      key === "sourcePosition" || key === "stackTrace" ? undefined : value,
    ) as State;
  }

  async importState(state: State): Promise<void> {
    const file = path.join(this.stack.folder, "state.json");
    fs.writeFileSync(file, JSON.stringify(state));
    await this.stack.succeed(["stack", "import", "--file", file]);
  }

  /** Lists the planned changes. */
  async preview(): Promise<string[]> {
    return (await this.stack.plannedSteps()).map(({ op, urn }) => `${op} ${urn}`).sort();
  }

  async refresh(): Promise<void> {
    await this.stack.succeed(["refresh", "--yes", "--skip-preview"]);
  }

  /** Lists what exists in the cluster, the store and the database server. */
  async inventory(): Promise<string[]> {
    return [
      ...Object.keys(await this.cluster.capture()).sort(),
      ...(await this.store.inventory()),
      ...((await this.databaseServer?.inventory()) ?? []),
      ...(this.vendor?.inventory() ?? []),
    ];
  }

  /** Lists the PostgreSQL roles that can log in. */
  async logins(): Promise<string[]> {
    return (await this.databaseServer?.contents.logins()) ?? [];
  }

  async stop(): Promise<void> {
    await this.#controllers?.stop();
    this.vendor?.stop();
    await this.kubelet?.stop();
    await Promise.all([this.stack.remove(), this.store.stop(), this.databaseServer?.stop()]);
    if (this.ownsCluster) await this.cluster.stop();
  }
}

/** The keys that a state has, by account ID. */
function keysIn({ deployment }: State): Map<string, AccountKey> {
  const keys = new Map<string, AccountKey>();
  for (const { outputs = {} } of deployment.resources) {
    const [accountId, accessKeyId, secretAccessKey] = ["accountId", "accessKeyId", "accessSecretKey"].map(
      (name) => {
        const value = outputs[name];
        return isRecord(value) ? (JSON.parse(String(value["plaintext"])) as unknown) : value;
      },
    );
    if (
      typeof accountId === "string" &&
      typeof accessKeyId === "string" &&
      typeof secretAccessKey === "string"
    )
      keys.set(accountId, { accessKeyId, secretAccessKey });
  }
  return keys;
}
