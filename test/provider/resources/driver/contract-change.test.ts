import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { contractNames, type ContractName } from "../../../../provider/contracts/contract";
import { handlerReference, paths as paths202002 } from "../../../support/cosi-2020-02";
import { StoringHandler } from "../../../support/models/cosi-2020-02/storing-handler";
import { controllerReference, provisioner } from "../../../support/cosi-2020-07";
import { StoringController } from "../../../support/models/cosi-2020-07/storing-controller";
import { alwaysOkDriver, paths } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  deploymentAccessProvider,
  deploymentProvider,
  driverProvider,
} from "../../../support/providers";

const own = "rgw.example.com";

describe("a Driver whose contract is changed", () => {
  const drivers = new Lifecycle(driverProvider);
  const buckets = new Lifecycle(bucketProvider);
  const accesses = new Lifecycle(accessProvider);
  const deployments = new Lifecycle(deploymentProvider);
  const deploymentAccesses = new Lifecycle(deploymentAccessProvider);
  /** Each serves an older contract and cosi.v1alpha1, on one socket. */
  let handler: StoringHandler;
  let controller: StoringController;

  beforeEach(async () => {
    beginRun();
    handler = new StoringHandler();
    controller = new StoringController();
    for (const { fake } of [handler, controller]) alwaysOkDriver(own, fake);
    await Promise.all([handler.start(), controller.start()]);
  });

  afterEach(async () => {
    await closeConnections();
    handler.fake.stop();
    controller.fake.stop();
  });

  const newer = (endpoint: string): Properties => ({ ...driverReference(endpoint, { driverName: own }) });
  const ofBucket = (driver: unknown): Properties => ({ driver, logicalName: "photos", name: "photos" });
  const ofAccess = (driver: unknown): Properties => ({
    driver,
    logicalName: "photos-rw",
    bucketName: "photos",
    bucketId: "photos",
    name: "photos-rw",
  });
  /** The result for a stored resource whose Driver reference changed. */
  const failuresOf = async (
    resource: Lifecycle,
    given: (driver: unknown) => Properties,
    before: object,
    after: object,
  ): Promise<string[]> => {
    beginRun();
    return (await resource.check(given(before), given(after))).failures;
  };

  const ofDeployments: readonly ContractName[] = ["deployment.v1alpha1", "database.v1alpha1"];
  /** former-contract.test.ts covers the change between these. */
  const ofCosi: readonly ContractName[] = ["cosi.v1alpha1", "cosi.v1alpha2"];
  const isOfBuckets = (contract: ContractName): boolean => !ofDeployments.includes(contract);

  for (const before of contractNames.filter(isOfBuckets)) {
    for (const after of contractNames.filter((name) => isOfBuckets(name) && name !== before)) {
      if (ofCosi.includes(before) && ofCosi.includes(after)) continue;
      it(`is rejected in the preview of existing resources, from ${before} to ${after} [GRPC-015]`, async () => {
        const reference = driverReference("unix:///run/cosi/cosi.sock", { contract: before });
        const changed = { ...reference, contract: after };
        // Also when the preview knows only the updated Driver's inputs.
        const inPreview = { ...changed, driverName: pulumi.runtime.unknownValue };
        for (const news of [changed, inPreview]) {
          const [bucketRef = ""] = await failuresOf(buckets, ofBucket, reference, news);
          assert.match(
            bucketRef,
            new RegExp(
              `contract ${after}, .*bucket photos .* ${before},.*second Driver with ${after}.*existingBucketId`,
            ),
          );
          const message = (await failuresOf(accesses, ofAccess, reference, news)).join();
          assertCode(
            message,
            "InvalidArgument",
            "access photos-rw",
            `created with ${before},`,
            "grant the access again",
          );
        }
      });
    }
  }

  it("is rejected for a deployment, using deployment terminology", async () => {
    const reference = driverReference("unix:///run/db.sock", { contract: "deployment.v1alpha1" });
    const changed = { ...reference, contract: "cosi.v1alpha1" };
    const [message = ""] = await failuresOf(deployments, ofBucket, reference, changed);
    assertCode(message, "InvalidArgument", "deployment photos", "existingDeploymentId");
  });

  it("is updated in place between packages with identical IDs [DEP-089]", async () => {
    const accessInputs = (driver: unknown): Properties => ({
      ...{ driver, logicalName: "a", name: "a", deploymentName: "d", deploymentId: "d" },
    });
    for (const [before, after] of [ofDeployments, [...ofDeployments].reverse()]) {
      const [reference, changed] = [before, after].map((contract) => ({
        ...driverReference("unix:///run/db.sock"),
        contract,
      }));
      assert.deepEqual(await failuresOf(deployments, ofBucket, reference ?? {}, changed ?? {}), []);
      assert.deepEqual(
        await failuresOf(deploymentAccesses, accessInputs, reference ?? {}, changed ?? {}),
        [],
      );
    }
  });

  it("passes check if a contract is unknown or there is no state", async () => {
    const reference = driverReference("unix:///run/cosi/cosi.sock");
    const unknown = { ...reference, contract: pulumi.runtime.unknownValue };
    assert.deepEqual(await failuresOf(buckets, ofBucket, reference, unknown), []);
    beginRun();
    assert.deepEqual((await buckets.check({}, ofBucket(reference))).failures, []);
  });

  it("replaces resources if it is a different Driver resource, at any endpoint", async () => {
    const { fake } = controller;
    const bucket = (await buckets.create(ofBucket(controllerReference(fake.endpoint)))).outputs;
    const access = (await accesses.create(ofAccess(controllerReference(fake.endpoint)))).outputs;
    const second = { ...newer(fake.endpoint), seed: "fe".repeat(16) };
    // A contract without an identity RPC allows any name, including the driver's own.
    const asNamed = (olds: Properties): Properties => ({
      ...olds,
      driver: { ...(olds["driver"] as Properties), driverName: own },
    });
    beginRun();
    for (const olds of [bucket, asNamed(bucket)]) {
      const news = { ...ofBucket(second), name: undefined, existingBucketId: "photos" };
      const { inputs, failures } = await buckets.check(olds, news);
      assert.deepEqual(failures, []);
      assert.ok((await buckets.diff(olds, inputs)).replaces?.includes("driver"));
    }
    for (const olds of [access, asNamed(access)]) {
      const { inputs, failures } = await accesses.check(olds, ofAccess(second));
      assert.deepEqual(failures, []);
      assert.deepEqual((await accesses.diff(olds, inputs)).replaces, ["driver"]);
    }
    // The old account is revoked with the contract that granted it.
    await accesses.delete(access);
    assert.deepEqual([controller.rpcs().at(-1), controller.accounts.size], ["revoke", 0]);
  });

  /** Changes the contract of the stack's Driver in this run. */
  const change = async (before: Properties, after: Properties): Promise<void> => {
    const { seed, ...settings } = { ...before, logicalName: "store" } as Properties;
    const olds = { ...settings, seed, demandedDriverName: before["driverName"], schemaVersion: 1 };
    beginRun();
    await drivers.diff(olds, { ...after, logicalName: "store" });
    await drivers.update(olds, { ...after, logicalName: "store" });
  };

  it("revokes with the granting contract and its IDs at the driver's current endpoint [GRPC-015]", async () => {
    const before = { ...controllerReference("unix:///run/gone.sock") };
    const { endpoint } = controller.fake;
    const { outputs } = await accesses.create(ofAccess(controllerReference(endpoint)));
    assert.equal(controller.accounts.size, 1);
    await change(before, newer(endpoint));
    await accesses.delete({ ...outputs, driver: before });
    assert.deepEqual([controller.rpcs(), controller.accounts.size], [["grant", "revoke"], 0]);
    assert.ok(!controller.fake.paths().includes("DriverRevokeBucketAccess"));
  });

  it("identifies the driver with the earlier contract's method", async () => {
    const before = controllerReference(controller.fake.endpoint, { identityMethod: paths.getInfo });
    const { outputs } = await accesses.create(ofAccess(before));
    await change({ ...before }, newer(before.endpoint ?? ""));
    const current = ctx.drivers.current(before);
    assert.deepEqual([current.driverName, current.identityMethod], [provisioner, paths.getInfo]);
    await accesses.delete(outputs);
    assert.equal(controller.accounts.size, 0);
  });

  it("revokes with the newer contract after switching back to the older one", async () => {
    const { endpoint } = controller.fake;
    const { outputs } = await accesses.create(ofAccess(newer(endpoint)));
    await change(newer(endpoint), { ...controllerReference(endpoint, { identityMethod: paths.getInfo }) });
    await accesses.delete(outputs);
    assert.equal(controller.fake.paths().at(-1), "DriverRevokeBucketAccess");
    assert.deepEqual(controller.rpcs(), []);
  });

  it("revokes an account created with its bucket, although the new contract has no such accounts [K02-097]", async () => {
    const before = handlerReference(handler.fake.endpoint);
    const { outputs } = await buckets.create(ofBucket(before));
    assert.equal(handler.accounts.size, 1);
    await change({ ...before }, newer(before.endpoint ?? ""));
    await buckets.delete(outputs);
    assert.equal(handler.accounts.size, 0);
    assert.equal(handler.fake.calls.at(-1)?.path, paths202002.revoke);
  });

  it("moves all resources to the sister package, which may be the only one served", () => {
    const before = driverReference("unix:///run/db.sock", { contract: "database.v1alpha1" });
    ctx.drivers.record({ ...before, contract: "deployment.v1alpha1" });
    assert.equal(ctx.drivers.current(before).contract, "deployment.v1alpha1");
  });

  it("suggests a second Driver if the name differs under the new contract, and updates if it matches", async () => {
    const before = { ...controllerReference(controller.fake.endpoint), logicalName: "store" };
    const { outputs } = await drivers.create(before);
    const after = { ...newer(controller.fake.endpoint), logicalName: "store" };
    await assert.rejects(drivers.update(outputs, { ...after, driverName: "rgw.other" }), {
      errorCode: "WrongDriver",
      message: new RegExp(
        `"${own}", but "rgw.other" .*cosi-2020-07.*second Driver with cosi.v1alpha1 and driverName "${own}"`,
      ),
    });
    const updated = await drivers.update(outputs, after);
    assert.deepEqual([updated["contract"], updated["driverName"]], ["cosi.v1alpha1", own]);
  });
});
