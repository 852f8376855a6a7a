import assert from "node:assert/strict";
import { setEndpoint, storeCredentials } from "../../../tools/local/example-store";
import { startStore } from "../../../tools/local/store";
import type { Store } from "../../../tools/local/store-access";
import { StoreAdmin } from "../../drivers/s3/support/store-admin";
import { Cluster } from "../kubernetes/cluster";
import { programWithTsNode } from "../programs/program";
import { s3DriverEnvironment } from "../drivers/s3-driver-environment";
import { Stack } from "../stack";
import type { ExampleObjects } from "./objects";

/** A real store and a real API server, with the stacks of the examples that run on them. */
export class ExampleServers {
  readonly #stacks: Stack[] = [];

  private constructor(
    readonly store: Store,
    readonly admin: StoreAdmin,
    readonly cluster: Cluster,
    /** A bucket with the object "plan", which no workload may reach. */
    readonly other: string,
    private readonly usersBefore: readonly string[],
  ) {}

  static async start(): Promise<ExampleServers> {
    const [store, cluster] = await Promise.all([startStore(), Cluster.start({ controllerManager: true })]);
    const admin = new StoreAdmin(store);
    const other = admin.name();
    await admin.createBucket(other);
    await admin.put(other, "plan");
    return new ExampleServers(store, admin, cluster, other, await admin.users());
  }

  async stop(): Promise<void> {
    await Promise.all(this.#stacks.map((stack) => stack.remove()));
    await this.admin.cleanUp();
    await Promise.all([this.store.stop(), this.cluster.stop()]);
  }

  /** @param ofDriver The driver's environment variables. */
  async stackOf(
    example: string,
    config: Readonly<Record<string, string>> = {},
    ofDriver: Readonly<Record<string, string>> = {
      ...s3DriverEnvironment(this.store),
      ...storeCredentials(this.store),
    },
  ): Promise<Stack> {
    const variables = {
      ...ofDriver,
      ...this.cluster.variables,
      ...programWithTsNode,
      PULUMI_COSI_TRACE: "1",
    };
    const stack = await Stack.create({ example }, variables);
    this.#stacks.push(stack);
    // The frozen examples configure the driver through its variables.
    if (!example.startsWith("cosi-2020")) await setEndpoint(stack, this.store);
    for (const [key, value] of Object.entries(config))
      await stack.succeed(["config", "set", "--plaintext", key, value]);
    return stack;
  }

  /** Creates a bucket whose object "2019" contains "old". */
  async existingBucket(): Promise<string> {
    const bucket = this.admin.name();
    await this.admin.createBucket(bucket);
    await this.admin.put(bucket, "2019", "old");
    return bucket;
  }

  async createdUsers(): Promise<string[]> {
    return (await this.admin.users()).filter((user) => !this.usersBefore.includes(user));
  }

  /** Asserts that a stack left no resource, no account, and only these objects of its model and Secrets. */
  async assertNothingLeft(
    stack: Stack,
    objects: ExampleObjects,
    names: readonly string[] = [],
  ): Promise<void> {
    assert.deepEqual(await objects.names(), names);
    assert.deepEqual(await this.createdUsers(), []);
    assert.deepEqual((await stack.state()).resources, []);
  }
}
