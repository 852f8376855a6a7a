import assert from "node:assert/strict";
import { DriverGrantBucketAccessResponse } from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { alwaysOkDriver, paths, s3Secrets, secretKey } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { bucketAccessProvider as accessProvider, secretProvider } from "../../../support/providers";

const token = "sv=2024&sig=t0ken";
const azure = { accessToken: token, expiryTs: "2127-01-02T03:04:05Z" };

describe("the credentials of a grant", () => {
  const access = new Lifecycle(accessProvider);
  let driver: FakeDriver;
  let inputs: (changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await alwaysOkDriver().start();
    const bucketRef = { driver: driverReference(driver.endpoint), bucketName: "b1", bucketId: "b1" };
    inputs = (changes = {}) => ({ ...bucketRef, logicalName: "rw", ...changes });
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  function grants(entries: Record<string, Record<string, string>>): void {
    const credentials = new Map(
      Object.entries(entries).map(([name, secrets]) => [name, { secrets: new Map(Object.entries(secrets)) }]),
    );
    driver.on(paths.grant, () =>
      DriverGrantBucketAccessResponse.encode({ accountId: "u", credentials }).finish(),
    );
  }

  async function rejection(changes: Properties): Promise<string> {
    try {
      await access.create(inputs(changes));
    } catch (error) {
      const text = String(error);
      for (const value of [secretKey, token, "AKEXAMPLE"]) assert.ok(!text.includes(value), text);
      return text;
    }
    throw new Error("nothing was rejected");
  }

  it("are selected by the requested protocol [GRPC-126]", async () => {
    grants({ s3: s3Secrets(), azure, foo: { bar: secretKey } });
    const s3 = (await access.create(inputs({ protocol: "S3" }))).outputs;
    assert.deepEqual([s3["accessKeyId"], s3["accessToken"]], ["AKEXAMPLE", null]);
    const blob = (await access.create(inputs({ protocol: "Azure" }))).outputs;
    assert.deepEqual([blob["accessKeyId"], blob["accessToken"]], [null, token]);
    assert.equal(blob["expiry"], azure.expiryTs);
  });

  it("are rejected and revoked if no entry matches, with an error that lists entries but no values [GRPC-126]", async () => {
    for (const [entries, changes, text] of [
      [{ s3: s3Secrets(), azure }, { protocol: "GCS" }, /for GCS.*entries: "s3", "azure"/],
      [{ foo: { "a b": secretKey } }, {}, /entries: "foo"/],
      [{ azure }, { protocol: "S3" }, /for S3.*entries: "azure"/],
      [{ s3: s3Secrets(), azure }, {}, /exactly one .* entries: "s3", "azure"/],
    ] as const) {
      grants(entries);
      const before = driver.bodies("DriverRevokeBucketAccess").length;
      assertCode(await rejection(changes), "UnusableCredentials", text);
      assert.equal(driver.bodies("DriverRevokeBucketAccess").length, before + 1);
    }
  });

  it("have no Azure expiry unless the driver returns a valid one [GRPC-126]", async () => {
    for (const expiryTs of [undefined, "", "next week"]) {
      grants({ azure: { accessToken: token, ...(expiryTs === undefined ? {} : { expiryTs }) } });
      await printed(async () => {
        const { outputs } = await access.create(inputs());
        assert.deepEqual([outputs["accessToken"], outputs["expiry"]], [token, null]);
      });
    }
  });

  it("are all in the output, the checksum and the templates, whatever the driver calls them", async () => {
    const secretKeys = { KEY: "extra.accessSecret", OTHER: "extra.foo.bar" };
    const checksums = new Set();
    for (const accessSecret of ["first-secret", "second-secret"]) {
      grants({ gcs: { accessID: "GOOG1", accessSecret, empty: "" }, foo: { bar: "baz" } });
      const { outputs } = await access.create(inputs({ protocol: "GCS", secretKeys }));
      const { extra } = outputs["credentials"] as Properties;
      assert.deepEqual(extra, { accessID: "GOOG1", accessSecret, "foo.bar": "baz" });
      assert.deepEqual(outputs["secretData"], { KEY: accessSecret, OTHER: "baz" });
      checksums.add((await access.create(inputs())).outputs["checksum"]);
    }
    assert.equal(checksums.size, 2);
  });

  it("fail the preview if the layout or the bundled driver does not fit the protocol", async () => {
    const failuresOf = async (changes: Properties) =>
      (await access.check({}, inputs(changes))).failures.join();
    const secretLayouts = ["velero"];
    assertCode(
      await failuresOf({ protocol: "Azure", secretLayouts }),
      "InvalidSecretContent",
      /"velero".* Azure/,
    );
    const s3 = { endpoint: "http://127.0.0.1:9", oidc: { issuer: "https://issuer.test", audience: "store" } };
    const bundled = { driver: { ...driverReference(driver.endpoint), s3 } };
    assertCode(await failuresOf({ ...bundled, protocol: "GCS" }), "InvalidArgument", "only S3");
    const role = { authenticationType: "IAM", serviceAccount: { namespace: "shop", name: "app" } };
    assertCode(await failuresOf({ ...bundled, ...role, secretLayouts }), "InvalidSecretContent", "no key");
  });

  it("keep a layout that already works with another protocol", async () => {
    const layout = { protocol: "GCS", secretLayouts: ["rclone"] };
    const { inputs: olds } = await access.check({}, inputs(layout));
    assert.deepEqual((await access.check(olds, inputs(layout))).failures, []);
    const changed = await access.check(olds, inputs({ ...layout, protocol: "Azure" }));
    assertCode(changed.failures.join(), "InvalidSecretContent", /"rclone".* Azure/);
  });

  it("stay as an earlier release stored them, also after a refresh", async () => {
    grants({ s3: s3Secrets() });
    const { outputs } = await access.create(inputs());
    const stored = { ...outputs, granted: { protocol: "S3", secrets: { ...s3Secrets(), bucketName: "b1" } } };
    assert.deepEqual((await access.read(stored)).outputs, stored);
  });

  it("may have any key name until it is used in a Secret [GRPC-126]", async () => {
    const odd = { ...s3Secrets(), "a b": secretKey };
    grants({ s3: odd });
    const { outputs } = await access.create(inputs());
    assert.deepEqual((outputs["granted"] as { secrets: Properties }).secrets, odd);

    const secret = new Lifecycle(secretProvider);
    const owner = { apiVersion: "v1", kind: "BucketAccess", name: "rw", uid: "1" };
    const { failures } = await secret.check({}, { namespace: "shop", name: "creds", owner, data: odd });
    assert.equal(failures.length, 1);
    assert.match(failures[0] ?? "", /^\[InvalidArgument\] data .*key "a b"/);
    assert.ok(!failures.join().includes(secretKey));
    const passed = await secret.check({}, { namespace: "shop", name: "creds", owner, data: s3Secrets() });
    assert.deepEqual(passed.failures, []);
  });

  it("accept any spelling of the authentication type, with a warning at grant time", async () => {
    grants({ s3: s3Secrets() });
    const news = inputs({ logicalName: "spelled", authenticationType: "KEY" });
    let outputs: Properties = {};
    const lines = await printed(async () => ({ outputs } = await access.create(news)));
    assert.deepEqual(lines, ['warning: access spelled: authenticationType "KEY" is interpreted as "Key"']);
    assert.equal(outputs["authenticationType"], "Key");
    assert.deepEqual(await printed(() => access.check(outputs, news)), []);
  });
});
