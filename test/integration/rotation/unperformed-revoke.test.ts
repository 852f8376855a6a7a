// A fake of a vendor's driver that issues keys of a real store, and reports revokes without performing them.
import assert from "node:assert/strict";
import { DriverGrantBucketAccessRequest } from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { alwaysOkDriver, answers, paths } from "../../support/cosi-v1alpha1";
import { assertCode } from "../../support/errors";
import type { FakeDriver } from "../../support/fake-driver";
import type { Invocation } from "../../support/sequences/executors/executor";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("a driver that reports a revoke and does none [DATA-015]", () => {
  const stack = useSimulatedStack("minio");
  let vendor: FakeDriver;
  let keys: { accessKeyId: string; secretAccessKey: string }[];
  let endpoint: string;

  beforeEach(async () => {
    const { server } = stack.store();
    ({ endpoint } = server);
    keys = [];
    await stack.store().createBucket("photos");
    await stack.store().seed("photos");
    vendor = await alwaysOkDriver()
      .on(paths.grant, async (body) => {
        const { name } = DriverGrantBucketAccessRequest.decode(body);
        const { accessKeyId, secretAccessKey } = await administratorOf(server).createUser(
          `user-${keys.length}`,
          "photos",
        );
        keys.push({ accessKeyId, secretAccessKey });
        return answers.granted(name, {
          accessKeyID: accessKeyId,
          accessSecretKey: secretAccessKey,
          endpoint,
          region: "us-east-1",
        });
      })
      .start();
  });
  afterEach(() => {
    vendor.stop();
  });

  function program(body: string, settings = {}): Partial<Invocation> {
    const source = `const cosi = require("pulumi-cosi");
      const driver = new cosi.Driver("vendor", ${JSON.stringify({ endpoint: vendor.endpoint, retryBudgetSeconds: 1, ...settings })});
      ${body}`;
    return { program: [{ type: "Script", name: "program", args: { source } }], skipPreview: true };
  }
  const app = (rotation: object, settings = {}) =>
    program(
      `new cosi.AppBucket("photos", { namespace: "staging", driver, existingBucketId: "photos", rotation: ${JSON.stringify(rotation)} });`,
      settings,
    );
  const core = (rotation: object) =>
    program(`const bucket = new cosi.Bucket("photos", { driver, existingBucketId: "photos" });
      new cosi.BucketAccess("photos", { bucket, rotation: ${JSON.stringify(rotation)} });`);
  const working = () =>
    Promise.all(keys.map(async (key) => (await stack.store().rights(key, "photos")).length > 0));
  const revokes = () => vendor.bodies("DriverRevokeBucketAccess").length;

  it("fails the update of a trigger once, and its retry sends no revoke", async () => {
    await stack.up([], app({}));
    const output = await stack.failingUp([], app({ trigger: 1 }));
    assertCode(
      output.slice(output.indexOf("error: ")),
      "KeyStillValid",
      "Delete those accounts in the store",
    );
    assert.doesNotMatch(output, /is revoked/);
    assert.deepEqual(await working(), [true, true]);
    assert.doesNotMatch(await stack.up([], app({ trigger: 1 })), /KeyStillValid/);
    assert.equal(revokes(), 1);
    assert.ok(!JSON.stringify(await stack.state()).includes(keys[0]?.secretAccessKey ?? ""));
  });

  it("fails once for an access without a Secret too", async () => {
    await stack.up([], core({}));
    assertCode(await stack.failingUp([], core({ trigger: 1 })), "KeyStillValid");
    await stack.up([], core({ trigger: 1 }));
  });

  it("passes if the store ends the key with a delay", async () => {
    vendor.on(paths.revoke, () => {
      setTimeout(() => void stack.store().deleteAccount(keys[0]?.accessKeyId ?? ""), 500);
      return answers.revoked();
    });
    await stack.up([], app({}, { retryBudgetSeconds: 90 }));
    await stack.up([], app({ trigger: 1 }, { retryBudgetSeconds: 90 }));
    assert.deepEqual(await working(), [false, true]);
  });

  it("passes if the endpoint cannot be reached", async () => {
    endpoint = "http://127.0.0.1:9";
    await stack.up([], app({}));
    await stack.up([], app({ trigger: 1 }));
  });

  it("is not checked in a schedule, with verifyCredentials: false, or in a destroy", async () => {
    await stack.up([], app({ everyDays: 90 }));
    await stack.up([], app({ everyDays: 0.000_000_1 }));
    await stack.up([], app({ trigger: 1 }, { verifyCredentials: false }));
    await stack.up([], app({ trigger: 1 }));
    await stack.up([], { command: "destroy" });
    assert.deepEqual([await working(), revokes()], [[true, true, true], 3]);
  });
});
