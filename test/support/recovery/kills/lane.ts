import { randomBytes } from "node:crypto";
import { makeFolders, type Folders } from "../../../drivers/common/support/folders";
import type { Cluster } from "../../kubernetes/cluster";
import { OwnTemporaryFolder } from "../../programs/leftovers";
import { quickProgram } from "../../programs/program";
import { ApiProxy } from "../../faults/api-proxy";
import { RpcProxy } from "../../faults/rpc-proxy";
import { Stack } from "../../stack";
import type { Backend, RunningDriver } from "./backend";
import type { Command, Condition } from "./commands";
import { takeDump, type Dump } from "./dump";
import { initialChoice, type ProgramChoice, type Subject } from "./subject";

interface Place {
  readonly stack: Stack;
  readonly namespace: string;
  /** `<organization>/<project>/<stack>`. */
  readonly owner: string;
}

/**
 * An isolated environment for one program: a backend, a driver process, a stack, a namespace in the shared
 * cluster, and fault proxies.
 */
export class Lane {
  condition: Condition = "empty";
  #choice = initialChoice;
  #driver: RunningDriver | undefined;
  #place: Place | undefined;

  private constructor(
    readonly subject: Subject,
    readonly temporary: OwnTemporaryFolder,
    readonly api: ApiProxy,
    readonly rpc: RpcProxy,
    private readonly cluster: Cluster,
    private readonly backend: Backend,
    private readonly folders: Folders,
  ) {}

  /** @param cluster Must have the CRDs installed. */
  static async start(subject: Subject, cluster: Cluster): Promise<Lane> {
    const [backend, temporary] = await Promise.all([subject.startBackend(), OwnTemporaryFolder.create()]);
    const folders = makeFolders();
    const api = await ApiProxy.start(cluster.plane, temporary.path);
    const rpc = await new RpcProxy(`unix://${folders.socket}`, subject.rpcPaths).start();
    const lane = new Lane(subject, temporary, api, rpc, cluster, backend, folders);
    await lane.startDriver();
    await lane.renew();
    return lane;
  }

  get stack(): Stack {
    return this.#where.stack;
  }

  /** Starts the driver if it is not running. */
  async startDriver(): Promise<void> {
    this.#driver ??= await this.backend.startDriver(this.folders);
  }

  async killDriver(): Promise<void> {
    const running = this.#driver;
    this.#driver = undefined;
    running?.client.close();
    await running?.driver.stop("SIGKILL");
  }

  /** Switches to a new stack in new namespaces, abandoning the previous ones. */
  async renew(): Promise<void> {
    const namespace = `kill-${randomBytes(4).toString("hex")}`;
    for (const name of this.subject.namespaces(namespace)) await this.cluster.createNamespace(name);
    await this.#begin(namespace, initialChoice);
    this.condition = "empty";
    await this.backend.ignorePresent();
  }

  /** Switches to an empty stack with the same name and program. */
  loseState(): Promise<void> {
    return this.#begin(this.#where.namespace, this.#choice);
  }

  async #begin(namespace: string, choice: ProgramChoice): Promise<void> {
    await this.#place?.stack.remove();
    const variables = { ...this.temporary.variables, ...quickProgram, KUBECONFIG: this.api.kubeconfig };
    const source = this.subject.programText(namespace, this.rpc.endpoint, choice);
    const stack = await Stack.create({ source }, variables);
    // Cluster-scoped objects are identified by the stack that wrote them.
    await stack.succeed(["stack", "init", namespace]);
    this.#place = { stack, namespace, owner: `organization/program/${namespace}` };
    this.#choice = choice;
  }

  /** Edits the program for a command. An empty stack starts from the initial program. */
  prepare({ change = (choice) => choice }: Pick<Command, "change">): void {
    this.#choice = change(this.condition === "empty" ? initialChoice : this.#choice);
    this.stack.write(this.subject.programText(this.#where.namespace, this.rpc.endpoint, this.#choice));
  }

  /** Removes all faults and ensures that the driver is running. */
  async clearFaults(): Promise<void> {
    this.rpc.at = () => undefined;
    this.api.at = () => undefined;
    this.api.atRead = () => undefined;
    await this.startDriver();
  }

  /** A snapshot with lane-specific names normalized. */
  dump(): Promise<Dump> {
    const own = {
      namespace: this.#where.namespace,
      cluster: this.api.address,
      driver: this.rpc.endpoint,
      store: this.backend.address,
    };
    const rename = (text: string): string =>
      Object.entries(own).reduce((renamed, [name, value]) => renamed.replaceAll(value, name), text);
    const { subject, cluster, backend } = this;
    return takeDump({ ...this.#where, subject, cluster, backend }, (text) =>
      subject.normalizeNames(rename(text), this.#choice),
    );
  }

  async stop(): Promise<void> {
    this.rpc.stop();
    await this.killDriver();
    this.folders.remove();
    await this.api.stop();
    await this.#place?.stack.remove();
    await this.backend.stop();
    await this.temporary.remove();
  }

  /** Stops everything immediately. */
  async abandon(): Promise<void> {
    for (const { pid } of this.temporary.processes()) process.kill(pid, "SIGKILL");
    await this.killDriver();
    await this.backend.stop();
  }

  get #where(): Place {
    if (this.#place === undefined) throw new Error("the lane has no stack");
    return this.#place;
  }
}
