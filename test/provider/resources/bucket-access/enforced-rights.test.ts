import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { withCapabilities } from "../../../../provider/resources/driver/capabilities";
import { alwaysOkDriver, paths } from "../../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import { Lifecycle } from "../../../support/lifecycle";
import { bucketAccessProvider, bucketProvider } from "../../../support/providers";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";

type DriverProvider = Parameters<typeof withCapabilities>[1];

describe("the typed rights of an AppBucket, with a fake driver that ignores parameters", () => {
  const access = new Lifecycle(bucketAccessProvider);
  let driver: FakeDriver;
  const inputs = (parentType: string) => ({
    driver: driverReference(driver.endpoint),
    logicalName: "photos",
    parent: `urn:pulumi:dev::shop::${parentType}::photos`,
    bucketName: "photos",
    bucketId: "photos",
    parameters: { accessMode: "ro" },
  });
  const grants = () => driver.calls.filter(({ path }) => path === paths.grant).length;

  beforeEach(async () => {
    beginRun();
    driver = alwaysOkDriver();
    await driver.start();
  });
  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  it("rejects accessMode before the grant", async () => {
    await assert.rejects(
      access.create(inputs("cosi:index:AppBucket")),
      errorWith("UnsupportedFeature", "accessMode"),
    );
    assert.equal(grants(), 0);
  });

  it("gives the layouts of an older access their prefix only with a change of the Secret options", async () => {
    const news = {
      ...inputs("cosi:index:Other"),
      driver: driverReference(driver.endpoint, { driverName: "s3.pulumi-cosi.dev" }),
      parameters: { prefix: "a/" },
      secretLayouts: ["thanos"],
    };
    const check = async (olds: Record<string, unknown>, changes = {}) => {
      beginRun();
      return (await access.check(olds, { ...news, ...changes })).inputs;
    };
    const current = await check({});
    const { layoutsHavePrefix, ...released } = current;
    assert.equal(layoutsHavePrefix, true);
    assert.deepEqual([await check(current), await check(released)], [current, released]);
    assert.equal((await check(released, { pathStyle: true }))["layoutsHavePrefix"], true);
  });

  it("fails the preview once the capabilities are recorded", async () => {
    const news = inputs("cosi:index:AppBucketAccess");
    ctx.drivers.learn(news.driver.seed, { capabilities: [] });
    assertCode((await access.check({}, news)).failures.join(), "UnsupportedFeature", "accessMode");
  });

  it("rejects a typed prefix before the old key is revoked, but passes on the driver's own parameter", async () => {
    // A fixed name makes the replacement revoke first.
    const app = { ...inputs("cosi:index:AppBucket"), name: "fixed", parameters: { prefix: "a/" } };
    const { outputs } = await access.create(app);
    const typed = { ...app, parameters: { prefix: "b/" }, typedParameters: ["prefix"] };
    beginRun();
    const { replaces } = await access.diff(outputs, (await access.check(outputs, typed)).inputs);
    assert.deepEqual(replaces, ["parameters"]);
    await assert.rejects(access.delete(outputs), errorWith("UnsupportedFeature", "prefix"));
    await assert.rejects(access.create(typed), errorWith("UnsupportedFeature", "prefix"));
    assert.deepEqual([grants(), driver.calls.some(({ path }) => path === paths.revoke)], [1, false]);
  });

  it("suggests only inputs that an AppBucket has if the account exists", async () => {
    driver.on(paths.grant, () => ({ code: status.ALREADY_EXISTS }));
    const create = (parentType: string) => access.create({ ...inputs(parentType), parameters: {} });
    await assert.rejects(create("my:App"), /existingAccount/);
    await assert.rejects(create("cosi:index:AppBucketAccess"), /Revert the arguments, or delete the account/);
  });

  it("does not restrict the parameters of a plain BucketAccess", async () => {
    await access.create(inputs("my:App"));
    assert.equal(grants(), 1);
  });
});

describe("the rights parameters in a preview with the bundled driver", () => {
  const s3 = { endpoint: "http://127.0.0.1:1", accessKeyId: "admin", secretAccessKey: "secret" };
  const { seed, ...reference } = driverReference("", { driverName: "s3.pulumi-cosi.dev" });
  const settings = { ...reference, endpoint: undefined, s3 };
  const common = { driver: { ...settings, seed }, logicalName: "photos" };

  async function failuresWith(record: object, parameters: object): Promise<string> {
    beginRun();
    const provider = { diff: () => Promise.resolve({ changes: false }) } as unknown as DriverProvider;
    const state = { ...common.driver, ...record } as unknown as Parameters<DriverProvider["diff"]>[1];
    await withCapabilities(ctx, provider).diff("store", state, state);
    const news = { ...common, bucketName: "photos", bucketId: "photos", parameters };
    return (await new Lifecycle(bucketAccessProvider).check({}, news)).failures.join();
  }

  it("rejects those that the store is known to lack, unless they have their default", async () => {
    const record = { __capabilities: "corsRules", __unsupported: "prefix,allowDelete" };
    assertCode(await failuresWith(record, { prefix: "a/" }), "UnsupportedFeature", "prefix");
    assert.equal(await failuresWith(record, { allowDelete: "true" }), "");
  });

  it("leaves them to the update if the record is from a release without them", async () => {
    assert.equal(await failuresWith({ __capabilities: "corsRules" }, { prefix: "a/" }), "");
  });

  it("rejects them on a bucket, where they would have no effect", async () => {
    beginRun();
    const { failures } = await new Lifecycle(bucketProvider).check(
      {},
      { ...common, parameters: { prefix: "a/" } },
    );
    assert.match(failures.join(), /"prefix" applies to a key/);
  });
});
