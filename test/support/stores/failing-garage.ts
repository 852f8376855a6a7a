import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { LocalStore } from "../../../tools/local/store-access";
import { AccessStack } from "../access-stack";
import type { Properties } from "../lifecycle";
import { beginRun, closeConnections } from "../run";
import { forwardTo, StoreProxy, type StoreReply, type StoreRequest } from "../sequences/stores/store-proxy";
import { startGarageCluster, type GarageCluster } from "./garage-cluster";
import { buckets, GarageAdmin, garageDriver } from "./garage-stack";
import { skipIfUnavailable, startStoreOrSkip } from "./start-or-skip";
import { startStoreDriver, type StoreDriver } from "./store-driver";

export const deleting = { deletionPolicy: "Delete", settings: { emptyOnDelete: true } };

export async function remove(outputs: Properties): Promise<void> {
  beginRun();
  await buckets.delete(outputs);
}

/** One Garage node behind a proxy that fails chosen writes. Create it in a `describe`, to which it adds hooks. */
export class FailingGarage {
  server!: StoreDriver;
  admin!: GarageAdmin;
  forward!: ReturnType<typeof forwardTo>;
  /** The bucket name of the running test, and what Garage had before it. */
  name = "";
  initial!: Awaited<ReturnType<GarageAdmin["contents"]>>;
  /** Returns the part of a write that Garage keeps before it responds with 503, or undefined if it succeeds. */
  partOf!: (operation: string, request: StoreRequest) => (() => Promise<unknown>) | undefined;
  /** Returns the response of a node that has missed a write, or undefined to let Garage respond. */
  staleReply!: (request: StoreRequest) => Promise<StoreReply> | undefined;
  readonly #servers: { stop(): Promise<void> }[] = [];

  constructor() {
    const start = (context: Mocha.Context) => this.#start(context);
    let count = 0;
    before(function () {
      return start(this);
    });
    after(async () => {
      await closeConnections();
      for (const running of this.#servers) await running.stop();
    });
    beforeEach(async () => {
      this.name = `photos-${++count}`;
      this.partOf = () => undefined;
      this.staleReply = () => undefined;
      this.initial = await this.admin.contents();
      beginRun();
    });
  }

  driver() {
    return garageDriver(this.server.endpoint);
  }

  inputs() {
    return { driver: this.driver(), logicalName: this.name, name: this.name, ...deleting };
  }

  accessTo(bucketId: string): AccessStack {
    return new AccessStack({ driver: this.driver(), logicalName: this.name, bucketName: bucketId, bucketId });
  }

  failOnce(failing: string, part: (request: StoreRequest) => Promise<unknown>): void {
    this.partOf = (operation, request) => {
      if (operation !== failing) return undefined;
      this.partOf = () => undefined;
      return () => part(request);
    };
  }

  async #start(context: Mocha.Context): Promise<void> {
    const store = await startStoreOrSkip(context, "garage");
    this.#servers.unshift(store);
    const direct = store.admin ?? assert.fail();
    this.admin = new GarageAdmin(direct);
    this.forward = forwardTo(direct.endpoint);
    const { endpoint } = await StoreProxy.start(async (request) => {
      const part =
        request.method === "POST" ? this.partOf(request.url.split(/[/?]/)[2] ?? "", request) : undefined;
      if (part === undefined) return this.staleReply(request) ?? this.forward(request);
      await part();
      return { status: 503, headers: {}, body: JSON.stringify({ code: "ServiceUnavailable" }) };
    }, true);
    this.server = await startStoreDriver({ ...store, admin: { ...direct, endpoint } });
    this.#servers.unshift(this.server);
  }
}

/** A cluster, and a driver for its first node or for a load balancer. Create it in a `describe`, to which it adds hooks. */
export class ClusteredGarage {
  cluster!: GarageCluster;
  server!: StoreDriver;
  admin!: GarageAdmin;
  readonly #servers: { stop(): Promise<void> }[] = [];

  /** Chooses the node for each request to the admin API. */
  nextNode = () => 0;

  constructor(size: number) {
    const start = (context: Mocha.Context) => this.#start(context, size);
    before(function () {
      return start(this);
    });
    after(async () => {
      await closeConnections();
      for (const running of this.#servers) await running.stop();
    });
  }

  inputs(retryBudgetSeconds?: number) {
    const driver = garageDriver(this.server.endpoint, "ours", retryBudgetSeconds);
    return { driver, logicalName: "photos", name: "photos", ...deleting };
  }

  access(): AccessStack {
    const { driver } = this.inputs();
    return new AccessStack({ driver, logicalName: "app", bucketName: "photos", bucketId: "photos" });
  }

  async killOne(): Promise<void> {
    await this.cluster.nodes.at(-1)?.kill();
  }

  /** Also waits until the nodes that were down agree. */
  async assertNothingRemains(): Promise<void> {
    const nothing = { buckets: [], keys: [] };
    assert.deepEqual(await this.admin.contents(), nothing);
    for (const { admin } of this.cluster.nodes) {
      while (!isDeepStrictEqual(await new GarageAdmin(admin).contents(), nothing)) {
        await this.cluster.synchronize();
        await pause(500);
      }
    }
  }

  async #start(context: Mocha.Context, size: number): Promise<void> {
    this.cluster = await skipIfUnavailable(context, "garage", startGarageCluster(size));
    this.#servers.unshift(this.cluster);
    const [{ endpoint, admin } = assert.fail()] = this.cluster.nodes;
    this.admin = new GarageAdmin(admin);
    const nodes = this.cluster.nodes.map((node) => forwardTo(node.admin.endpoint));
    const balancer = await StoreProxy.start(
      (request) => (nodes[this.nextNode()] ?? assert.fail())(request),
      true,
    );
    const balanced = { ...admin, endpoint: balancer.endpoint };
    this.server = await startStoreDriver({ endpoint, admin: balanced, region: "garage" } as LocalStore);
    this.#servers.unshift(this.server);
  }
}
