import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { contractsUnderTest } from "../../../support/contracts-under-test";
import { answers, paths } from "../../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../../support/errors";
import { FakeDriver, type Answer } from "../../../support/fake-driver";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import {
  deploymentAccessProvider as accessProvider,
  deploymentProvider,
  driverProvider,
} from "../../../support/providers";

const { driverReference, alwaysOkDriver, settings, strictDriver } = contractsUnderTest.deployment;

describe("a published driver of the Deployment Interface", () => {
  const store = new Lifecycle(driverProvider);
  const deployment = new Lifecycle(deploymentProvider);
  const access = new Lifecycle(accessProvider);
  let driver: FakeDriver;
  let ofDeployment: (changes?: Properties) => Properties;
  let ofAccess: (changes?: Properties) => Properties;

  const use = async (fake: FakeDriver): Promise<void> => {
    driver = await fake.start();
    const reference = driverReference(driver.endpoint);
    ofDeployment = (changes = {}) => ({
      driver: reference,
      logicalName: "orders",
      deletionPolicy: "Delete",
      ...changes,
    });
    const deploymentRef = { deploymentName: "orders-1", deploymentId: "orders-1" };
    ofAccess = (changes = {}) => ({
      driver: reference,
      logicalName: "orders-rw",
      ...deploymentRef,
      ...changes,
    });
  };

  beforeEach(beginRun);
  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  it("of the third variant fails a grant as unsupported, but can create and delete [DEP-086]", async () => {
    const unknown = (): Answer => ({
      code: status.UNIMPLEMENTED,
      message: "unknown method DriverGrantDeploymentAccess",
    });
    await use(alwaysOkDriver().on(paths.grant, unknown).on(paths.revoke, unknown));
    const created = await deployment.create(ofDeployment());
    await assert.rejects(access.create(ofAccess()), (error: unknown) => {
      assert.ok(error instanceof Error && !("properties" in error));
      assertCode(
        error.message,
        "DriverCallFailed",
        "DriverGrantDeploymentAccess: UNIMPLEMENTED",
        "does not implement",
      );
      return true;
    });
    beginRun();
    await deployment.delete(created.outputs);
    assert.deepEqual(driver.paths(), [
      "DriverGetInfo",
      "DriverCreateBucket",
      "DriverGrantBucketAccess",
      "DriverGetInfo",
      "DriverDeleteBucket",
    ]);
  });

  it("of the fourth variant lacks DriverGetInfo and gets no other call; the error names the expected service [DEP-086]", async () => {
    const own = [
      "/deployment.v1alpha1.Identity/ProviderGetInfo",
      "/deployment.v1alpha1.Provisioner/ProviderCreateDeployment",
    ];
    const fake = own.reduce((known, path) => known.on(path, () => answers.info()), new FakeDriver());
    await use(fake.on("/deployment.v1alpha1.Provisioner/DriverCreateDeployment", () => answers.created("d")));
    const expected = errorWith("WrongDriver", "no DriverGetInfo", "deployment.v1alpha1.Identity");
    await assert.rejects(store.create({ ...settings(driver.endpoint), logicalName: "store" }), expected);
    await assert.rejects(deployment.create(ofDeployment()), expected);
    await assert.rejects(access.create(ofAccess()), expected);
    assert.deepEqual(driver.calls, []);
  });

  it("with another contract is detected, and the error names that contract [DEP-086]", async () => {
    await use(
      new FakeDriver().on(paths.getInfo, () => answers.info()).on(paths.create, () => answers.created("b")),
    );
    await assert.rejects(
      deployment.create(ofDeployment()),
      errorWith("WrongDriver", "deployment.v1alpha1", "serves cosi.v1alpha1", 'contract to "cosi.v1alpha1"'),
    );
    assert.deepEqual(new Set(driver.paths()), new Set(["DriverGetInfo"]));
  });

  it("that returns ALREADY_EXISTS for a retry and NOT_FOUND for a delete causes no loop [DEP-087]", async () => {
    const strict = strictDriver();
    strict.refusesKnownNames = true;
    await use(strict.fake);
    strict.answer("create", { code: status.UNAVAILABLE, message: "reply lost" });
    let created: Properties = {};
    const lines = await printed(async () => ({ outputs: created } = await deployment.create(ofDeployment())));
    assert.equal(created["deploymentId"], created["name"]);
    assert.match(lines.join(), /^warning: deployment orders-\w+: it already exists/);
    const { inputs } = await deployment.check(created, ofDeployment());
    assert.deepEqual(await deployment.diff(created, inputs), { changes: false, replaces: [] });
    strict.buckets.clear();
    beginRun();
    assert.match((await printed(() => deployment.delete(created))).join(), /.*NOT_FOUND instead of OK/);
    assert.deepEqual(strict.rpcs(), ["Create", "Create", "Delete"]);
  });

  it("that returns plain errors gets three attempts, since they arrive as UNKNOWN [DEP-087]", async () => {
    await use(alwaysOkDriver().on(paths.create, () => ({ code: status.UNKNOWN, message: "Error: oops" })));
    const failed = await failedResource(deployment.create(ofDeployment()));
    assertCode(
      failed.message,
      "DriverCallFailed",
      /Error: oops.*\nDriverCreateDeployment: UNKNOWN \(3 attempts/,
    );
    assert.equal(driver.bodies("DriverCreateBucket").length, 3);
    driver.on(paths.create, () => answers.created("d"));
    beginRun();
    await deployment.delete(wire(failed.properties));
    assert.equal(driver.bodies("DriverDeleteBucket").length, 1);
  });

  it("that revokes nothing and uses one ID for all accounts causes a warning [DEP-087]", async () => {
    await use(alwaysOkDriver().on(paths.grant, () => answers.granted("admin")));
    let granted: Properties[] = [];
    const lines = await printed(async () => {
      granted = [
        (await access.create(ofAccess())).outputs,
        (await access.create(ofAccess({ logicalName: "orders-ro" }))).outputs,
      ];
    });
    assert.match(lines.join(), /^warning: access orders-ro-\w+: .*admin/);
    beginRun();
    for (const outputs of granted) await access.delete(outputs);
    assert.equal(driver.bodies("DriverRevokeBucketAccess").length, 2);
  });
});
