// integration/rotation/rejected-key.test.ts checks the Secrets, on a real store.
import assert from "node:assert/strict";
import { mock } from "node:test";
import { kindOf } from "../../../../provider/plugin/kinds";
import * as plugin from "../../../../provider/plugin/resource-calls";
import { AccessStack } from "../../../support/access-stack";
import { withEnvironment } from "../../../support/environment";
import { assertCode, errorWith } from "../../../support/errors";
import { useFakeClock } from "../../../support/fake-clock";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";
import { bucketAccessProvider } from "../../../support/providers";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import {
  rejections,
  useFakeListingStore,
  withoutProof,
  type Response,
} from "../../../support/stores/fake-listing-store";

describe("the trial of an adopted key, with a fake driver and a fake store [DATA-014]", () => {
  let driver: StoringDriver;
  const fakeStore = useFakeListingStore();

  before(async () => {
    driver = await new StoringDriver().start();
  });
  afterEach(closeConnections);
  after(() => {
    driver.fake.stop();
  });

  const key = (accessKeyId: string) => ({
    existingAccount: { accountId: "app", accessKeyId, secretAccessKey: "a-pasted-secret" },
  });
  const vendor = { s3: undefined };
  const program = (id: string, settings = {}): Properties => ({
    driver: driverReference(driver.fake.endpoint, {
      s3: { endpoint: fakeStore.endpoint },
      retryBudgetSeconds: 0.001,
      ...settings,
    }),
    logicalName: "app",
    bucketName: "photos",
    bucketId: "photos",
    defaultEndpoint: fakeStore.endpoint,
    defaultRegion: "auto",
    ...key(id),
  });
  async function deploy(id: string, settings = {}): Promise<AccessStack> {
    const stack = new AccessStack(program(id, settings));
    await stack.up();
    return stack;
  }

  for (const id of Object.keys(rejections)) {
    it(`keeps a working key if the new one is ${id}`, async () => {
      const stack = await deploy("works");
      await assert.rejects(
        stack.up(key(id)),
        errorWith("KeyRejected", "PULUMI_COSI_VERIFY_CREDENTIALS=false"),
      );
      assert.equal(await stack.hasChanges(key("works")), false);
    });
  }

  it("adopts a narrow key after one request", async () => {
    const stack = await deploy("works");
    await stack.up(key("narrow"));
    assert.deepEqual(
      [stack.outputs["accessKeyId"], stack.warnings, fakeStore.requests],
      ["narrow", [], ["works", "narrow"]],
    );
  });

  for (const id of Object.keys(withoutProof)) {
    it(`takes ${id} for a rejection only if the same request succeeds with the old key`, async () => {
      const stack = await deploy("works");
      await assert.rejects(stack.up(key(id)), errorWith("KeyRejected", "succeeds with the old key"));
      fakeStore.override = () => id as Response;
      for (const passing of [stack, await deploy(id)]) {
        await passing.up(key(id));
        assert.deepEqual([passing.outputs["accessKeyId"], passing.warnings], [id, []]);
      }
    });
  }

  it("adopts a key whose failure ends, or spreads to the old key", async () => {
    for (const later of ["works", "proxyDown"] as const) {
      fakeStore.override = () => undefined;
      const stack = await deploy("works", { retryBudgetSeconds: 120 });
      fakeStore.requests = [];
      fakeStore.override = () => (fakeStore.requests.length > 3 ? later : undefined);
      await stack.up(key("malformedForR2"));
      assert.equal(stack.outputs["accessKeyId"], "malformedForR2");
    }
  });

  it("stops for a rejected key although no old key is known to work", async () => {
    await assert.rejects(deploy("unknown"), errorWith("KeyRejected", "InvalidAccessKeyId"));
    for (const old of ["narrow", "proxyDown"])
      await assert.rejects((await deploy(old)).up(key("badSignature")), errorWith("KeyRejected"));
  });

  it("warns with verifyCredentials of a key that it cannot verify", async () => {
    const settings = { verifyCredentials: true };
    assertCode((await deploy("proxyDown", settings)).warnings.join(), "KeyUnverified");
    assert.deepEqual((await deploy("narrow", settings)).warnings, []);
  });

  it("sends nothing with verifyCredentials: false", async () => {
    const stack = await deploy("unknown", { verifyCredentials: false });
    assert.deepEqual([stack.outputs["accessKeyId"], stack.warnings, fakeStore.requests], ["unknown", [], []]);
  });

  it("tries an unchanged key when the Driver gets another address, but not other credentials", async () => {
    const stack = await deploy("works");
    fakeStore.override = () => "unknown";
    const driverWith = (s3: object) => ({ driver: program("", { s3 })["driver"] });
    await stack.up(
      driverWith({ endpoint: fakeStore.endpoint, accessKeyId: "other", secretAccessKey: "other-secret" }),
    );
    await assert.rejects(
      stack.up(driverWith({ endpoint: `${fakeStore.endpoint}/moved` })),
      errorWith("KeyRejected"),
    );
  });

  it("tries a key with a vendor's driver only under verifyCredentials", async () => {
    await withEnvironment({ S3_DRIVER_S3_ENDPOINT: fakeStore.endpoint }, () => deploy("unknown", vendor));
    assert.deepEqual(fakeStore.requests, []);
    await assert.rejects(deploy("unknown", { ...vendor, verifyCredentials: true }), errorWith("KeyRejected"));
  });

  it("sends nothing if the environment turns it off", async () => {
    const stack = await deploy("works", { verifyCredentials: true });
    await withEnvironment({ PULUMI_COSI_VERIFY_CREDENTIALS: "false" }, () => stack.up(key("unknown")));
    assert.deepEqual(
      [stack.outputs["accessKeyId"], stack.warnings, fakeStore.requests],
      ["unknown", [], ["works"]],
    );
  });

  it("sends nothing in a preview, a refresh or a destroy, or for an unchanged key", async () => {
    const stack = await deploy("works");
    fakeStore.override = () => "unknown";
    assert.equal(await stack.hasChanges(key("unknown")), true);
    await stack.up({ endpointOverride: "https://s3.example.com" });
    assert.equal(stack.outputs["endpoint"], "https://s3.example.com");
    await stack.refresh();
    await stack.destroy();
    assert.deepEqual(fakeStore.requests, ["works"]);
  });

  it("tries a key once for all accesses that have it", async () => {
    beginRun();
    const create = (name: string) =>
      new Lifecycle(bucketAccessProvider).create({
        ...program("works"),
        ...{ logicalName: name, bucketName: name, bucketId: name },
      });
    await printed(() => Promise.all(["photos", "logs", "scans"].map(create)));
    assert.deepEqual(fakeStore.requests, ["works"]);
  });

  it("keeps a working key in the plugin too", async () => {
    const kind = kindOf("cosi:index:BucketAccess");
    const bucket = { name: "photos", bucketId: "photos", driver: program("")["driver"] };
    const check = async (olds: Properties, id: string) => {
      beginRun();
      const urn = "urn:pulumi:dev::shop::cosi:index:BucketAccess::app";
      return (
        await plugin.check(ctx, kind, urn, olds, {
          bucket,
          endpoint: fakeStore.endpoint,
          region: "auto",
          ...key(id),
        })
      ).inputs;
    };
    const inputs = await check({}, "works");
    const { id, outputs } = await plugin.create(ctx, kind, inputs);
    const news = await check(inputs, "badSignature");
    await assert.rejects(
      plugin.update(ctx, kind, id, { inputs, outputs }, news),
      errorWith("KeyRejected", "SignatureDoesNotMatch"),
    );
  });

  it("waits for a key that works after a minute, and gives up after 90 seconds", async () => {
    const stack = await deploy("works", { retryBudgetSeconds: 120 });
    useFakeClock();
    // Each response takes ten seconds.
    const start = Date.now();
    fakeStore.override = (id) => {
      mock.timers.setTime(Date.now() + 10_000);
      return id === "unknownToR2" && Date.now() - start > 65_000 ? "works" : undefined;
    };
    await stack.up(key("unknownToR2"));
    assert.doesNotMatch(stack.warnings.join(), /KeyRejected/);
    const second = Date.now();
    await assert.rejects(stack.up(key("unknown")), errorWith("KeyRejected"));
    const seconds = (Date.now() - second) / 1000;
    assert.ok(seconds >= 90 && seconds < 115, String(seconds));
  });
});
