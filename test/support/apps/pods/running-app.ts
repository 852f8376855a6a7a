import assert from "node:assert/strict";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import { programHeader } from "../../../../tools/load/load-node";
import { until, type Request, type Traffic } from "../../../../tools/load/traffic";
import { ApiServer } from "../../../../tools/local/api-server";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { s3Client } from "../../../../tools/local/stores/clients";
import { OwnTemporaryFolder } from "../../programs/leftovers";
import { quickProgram } from "../../programs/program";
import { KillableCommand } from "../../recovery/kills/killable-command";
import { Stack } from "../../stack";
import type { PodCluster } from "./pod-cluster";

type SecretData = Readonly<Record<string, string>>;

/** A stack in a namespace of its own, whose Pods use their bucket continuously. */
export class RunningApp {
  readonly traffic: Traffic;
  #workloads: Record<string, string | undefined> = {};

  private constructor(
    private readonly cluster: PodCluster,
    readonly namespace: string,
    readonly stack: Stack,
    private readonly temporary: OwnTemporaryFolder,
    private readonly otherAccounts: readonly string[],
  ) {
    this.traffic = cluster.node.traffic;
  }

  static async create(cluster: PodCluster, namespace: string, environment = {}): Promise<RunningApp> {
    const temporary = await OwnTemporaryFolder.create();
    const variables = {
      ...quickProgram,
      ...cluster.node.variables,
      ...temporary.variables,
      PULUMI_EXPERIMENTAL: "true",
      ...environment,
    };
    const stack = await Stack.create({ source: "" }, variables);
    // The tests share a store, where a stack of the same name would find the buckets that an earlier test has retained.
    await stack.succeed(["stack", "rename", namespace]);
    return new RunningApp(cluster, namespace, stack, temporary, await administratorOf(cluster.store).users());
  }

  /** Sets the program, which may use the declarations of {@link programHeader}. */
  write(program: string): void {
    this.stack.write(programHeader(this.namespace) + program);
  }

  /** Runs the first update. From then on, each of `services` must always have a running Pod. */
  async deploy(program: string, services = ["web"]): Promise<void> {
    await this.up(program);
    await this.watch(services);
  }

  /** Waits for `services`, which must then always have a running Pod. */
  async watch(services: readonly string[]): Promise<void> {
    await until(services.join(", "), () => services.every((name) => this.running(name).length > 0));
    this.traffic.expectRunning(this.namespace, services);
    this.#workloads = await this.#uids();
    await this.assertUndisturbed();
  }

  up(program: string): Promise<string> {
    this.write(program);
    return this.stack.up();
  }

  failingUp(program: string): Promise<string> {
    this.write(program);
    return this.stack.fail(["up", "--yes", "--skip-preview"]);
  }

  killableUp(program: string): KillableCommand {
    this.write(program);
    return new KillableCommand(this.stack, ["up", "--yes", "--skip-preview"], this.temporary);
  }

  /** Runs an update that must move all Pods to a new key and revoke the old one, without a failed request. */
  async rollOut(program: string): Promise<string> {
    const old = await this.secret();
    const output = await this.up(program);
    await this.assertUndisturbed(output);
    await this.assertMovedFrom(old);
    return output;
  }

  /** Asserts that no request has failed so far, and that no workload was deleted. */
  async assertUndisturbed(output = ""): Promise<void> {
    await this.traffic.settle(this.namespace);
    const failures = this.traffic.failures(this.namespace);
    assert.deepEqual(failures, {}, `Failed requests: ${JSON.stringify(failures, undefined, 2)}\n${output}`);
    assert.notDeepEqual(this.running(), []);
    await this.assertSameWorkloads();
  }

  async assertSameWorkloads(): Promise<void> {
    assert.deepEqual(await this.#uids(), this.#workloads, "A workload was deleted.");
  }

  /** Asserts that the Pods use the key in the Secret, and that it is the only one left at the store. */
  async assertMovedFrom(old: SecretData): Promise<void> {
    const current = await this.secret();
    assert.deepEqual(new Set(this.running().map(({ key }) => key)), new Set([current["AWS_ACCESS_KEY_ID"]]));
    assert.deepEqual([await this.isValid(old), await this.isValid(current)], [false, true]);
    assert.equal((await this.accounts()).length, 1);
  }

  /** The latest request of each running Pod. */
  running(workload?: string): Request[] {
    return this.traffic
      .running(this.namespace)
      .filter((request) => (workload ?? request.workload) === request.workload);
  }

  secret(name = "photos"): Promise<SecretData> {
    return new ApiServer(this.cluster.issuer.plane.kubeconfig).secretData(this.namespace, name);
  }

  /** Whether the store knows the key of a Secret, whatever its rights are. */
  async isValid(secret: SecretData): Promise<boolean> {
    const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } = secret;
    try {
      await s3Client({ ...this.cluster.store, accessKeyId, secretAccessKey }).listBuckets();
      return true;
    } catch (error) {
      assert.ok(error instanceof Error);
      assert.match(error.name, /^(AccessDenied|InvalidAccessKeyId|SignatureDoesNotMatch)$/);
      return error.name === "AccessDenied";
    }
  }

  /** The users that the store has gained since this stack was created. */
  async accounts(): Promise<string[]> {
    return (await administratorOf(this.cluster.store).users()).filter(
      (user) => !this.otherAccounts.includes(user),
    );
  }

  async list(path: string): Promise<KubernetesObject[]> {
    const url = path.replace(/\w+$/, `namespaces/${this.namespace}/$&`);
    return ((await this.cluster.issuer.send("GET", url)) as { items: KubernetesObject[] }).items;
  }

  /** Ends the Pods, which is faster than `destroy`. The cluster and the store are discarded later. */
  async remove(): Promise<void> {
    this.traffic.expectRunning(this.namespace, []);
    const { issuer } = this.cluster;
    await issuer.send("POST", "/api/v1/namespaces", { metadata: { name: this.namespace } });
    await issuer.send("DELETE", `/api/v1/namespaces/${this.namespace}`);
    await this.stack.remove();
    await this.temporary.remove();
  }

  untilRunning(what: string, condition: (running: Request[]) => boolean): Promise<void> {
    return until(what, () => condition(this.running()));
  }

  async #uids(): Promise<Record<string, string | undefined>> {
    const paths = ["/apis/apps/v1/deployments", "/apis/apps/v1/statefulsets", "/apis/batch/v1/cronjobs"];
    const objects = (await Promise.all(paths.map((path) => this.list(path)))).flat();
    return Object.fromEntries(objects.map(({ metadata }) => [metadata.name, metadata.uid]));
  }
}
