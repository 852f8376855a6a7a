import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import {
  DriverCreateDeploymentRequest,
  DriverDeleteDeploymentRequest,
} from "../../../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";
import { contractsUnderTest } from "../../../support/contracts-under-test";
import { paths, secretKey } from "../../../support/cosi-v1alpha1";
import type { FakeDriver } from "../../../support/fake-driver";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { deploymentAccessProvider as accessProvider, deploymentProvider } from "../../../support/providers";

const { driverReference, alwaysOkDriver } = contractsUnderTest.deployment;
const password = "t0ken-of-a-parameter";

describe("secrets of deployments", () => {
  const deployment = new Lifecycle(deploymentProvider);
  const access = new Lifecycle(accessProvider);
  let driver: FakeDriver;
  let secret: Properties;

  beforeEach(async () => {
    beginRun();
    driver = await alwaysOkDriver().start();
    secret = {
      driver: driverReference(driver.endpoint),
      logicalName: "orders",
      parameters: { password },
      secretParameters: true,
    };
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  const body = (rpc: string): Buffer => Buffer.from(driver.bodies(rpc).at(-1) ?? "", "hex");

  it("in parameters reach create and delete as plain text and are stored as secrets [DEP-067]", async () => {
    const { outputs, raw } = await deployment.create({ ...secret, deletionPolicy: "Delete" });
    assert.deepEqual(raw["parameters"], {
      password: { [pulumi.runtime.specialSigKey]: pulumi.runtime.specialSecretSig, value: password },
    });
    beginRun();
    await deployment.delete(outputs);
    const created = DriverCreateDeploymentRequest.decode(body("DriverCreateBucket"));
    assert.deepEqual(Object.fromEntries(created.parameters), { password });
    const deleted = DriverDeleteDeploymentRequest.decode(body("DriverDeleteBucket"));
    assert.deepEqual(Object.fromEntries(deleted.deleteContext), { password });
  });

  it("stay out of errors, warnings and the trace of calls [DEP-068]", async () => {
    driver.on(paths.delete, () => ({ code: status.NOT_FOUND, message: `no ${password}` }));
    driver.on(paths.revoke, () => ({
      code: status.PERMISSION_DENIED,
      message: `key ${secretKey} is locked`,
    }));
    const before = process.env["PULUMI_COSI_TRACE"];
    process.env["PULUMI_COSI_TRACE"] = "1";
    const texts: string[] = [];
    try {
      const lines = await printed(async () => {
        const created = await deployment.create({ ...secret, deletionPolicy: "Delete" });
        const { deploymentId } = created.outputs;
        const deploymentRef = { deploymentName: created.id, deploymentId, logicalName: "orders-rw" };
        const granted = await access.create({ ...secret, ...deploymentRef });
        beginRun();
        await access.delete(granted.outputs).catch((error: unknown) => texts.push(String(error)));
        await deployment.delete(created.outputs);
      });
      texts.push(...lines);
    } finally {
      if (before === undefined) delete process.env["PULUMI_COSI_TRACE"];
      else process.env["PULUMI_COSI_TRACE"] = before;
    }
    assert.match(texts[0] ?? "", /key \[secret\] is locked.*\n\w+: PERMISSION_DENIED/);
    const traced = texts.filter((text) => text.startsWith("rpc ")).join("\n");
    for (const rpc of ["Create", "Delete"]) assert.match(traced, new RegExp(`Driver${rpc}Deployment `));
    assert.match(traced, /DriverGrantDeploymentAccess OK \d+ ms .*"credentials":"\[secret\]"/);
    for (const text of texts) {
      for (const value of [password, secretKey, "AKEXAMPLE"]) assert.ok(!text.includes(value), text);
    }
  });
});
