import assert from "node:assert/strict";
import { addressOutput } from "../../../../provider/contracts/credentials/masking";
import type { AccessOutputs } from "../../../../provider/resources/bucket-access/state";
import { holdsSecret, isSecretOutput, secretOutput } from "../../../../provider/util/values";
import { accessRequestOutputs } from "../../../../provider/models/cosi-2020-07/access-request-state";
import { controllerReference, alwaysOkController, paths as paths202007 } from "../../../support/cosi-2020-07";
import { answers, alwaysOkDriver, paths, s3Secrets } from "../../../support/cosi-v1alpha1";
import type { FakeDriver } from "../../../support/fake-driver";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { message } from "../../../support/protobuf";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../../support/providers";

const password = "hunter2hunter2";
const open = "https://store.example.com:9000";
const signed = `https://store.example.com/c?sv=2024&sig=${password}`;
const addresses: readonly string[] = [
  signed,
  `https://app:${password}@store.example.com`,
  `app:${password}@store.example.com:9000`,
];

/** The non-secret part of a state. */
function plainIn(state: Properties): string {
  return JSON.stringify(state, (_key, part: unknown) => (isSecretOutput(part) ? "[secret]" : part));
}

describe("an address as an output", () => {
  const access = new Lifecycle(accessProvider);
  const bucket = new Lifecycle(bucketProvider);
  let driver: FakeDriver | undefined;

  beforeEach(() => {
    beginRun();
  });

  afterEach(async () => {
    await closeConnections();
    driver?.stop();
    driver = undefined;
  });

  it("is secret only if it contains credentials, at any depth [GRPC-084]", () => {
    for (const address of addresses) {
      for (const value of [address, { a: open, b: { c: address } }, [address]]) {
        assert.deepEqual(addressOutput(value), secretOutput(value));
      }
    }
    for (const value of [null, open, { a: open, b: null }, [open]]) {
      assert.equal(addressOutput(value), value);
    }
  });

  for (const [what, endpoint, isSecret] of [
    ["without a password in plain sight", open, false],
    ["with a signature secret", signed, true],
  ] as const) {
    it(`of an access is stored correctly, also after a refresh: ${what} [GRPC-084]`, async () => {
      driver = await alwaysOkDriver()
        .on(paths.grant, () => answers.granted("account", { ...s3Secrets(), endpoint }))
        .start();
      const inputs = { driver: driverReference(driver.endpoint), bucketName: "b1", bucketId: "b1" };
      const { raw, outputs, id } = await access.create({ ...inputs, logicalName: "rw" });
      const kept: object = outputs;
      const read = await accessProvider.read(id, kept as AccessOutputs);
      for (const state of [raw, { ...read.props }]) {
        assert.deepEqual(state["endpoint"], isSecret ? secretOutput(endpoint) : endpoint);
        assert.ok(!plainIn(state).includes(password));
      }
    });

    it(`from the program is stored correctly: ${what} [GRPC-084]`, async () => {
      const keys = { accessKeyID: "AKEXAMPLE", accessSecretKey: "s3cr3t" };
      driver = await alwaysOkDriver()
        .on(paths.grant, () => answers.granted("account", keys))
        .start();
      const inputs = { driver: driverReference(driver.endpoint), bucketName: "b1", bucketId: "b1" };
      const { raw } = await access.create({ ...inputs, logicalName: "rw", defaultEndpoint: endpoint });
      assert.deepEqual(raw["endpoint"], isSecret ? secretOutput(endpoint) : endpoint);
    });

    it(`in the driver's bucket details is stored correctly by the bucket and its accesses: ${what} [GRPC-084] [K07-121]`, async () => {
      const context = message([4, message([1, { endpoint }])]);
      driver = await alwaysOkController()
        .on(paths202007.create, () =>
          message([
            1,
            message([1, "photos"], [2, context], [3, controllerReference("unix:///x.sock").driverName]),
          ]),
        )
        .start();
      const reference = controllerReference(driver.endpoint);
      const { raw, outputs } = await bucket.create({
        driver: reference,
        logicalName: "photos",
        name: "photos",
      });
      const { bucketInfo, bucketId } = outputs;
      assert.ok(JSON.stringify(bucketInfo).includes(endpoint), "the bucket keeps it");
      const { raw: granted } = await access.create({
        driver: reference,
        logicalName: "rw",
        bucketName: "photos",
        bucketId,
        bucketInfo,
      });
      for (const state of [raw, granted]) {
        assert.deepEqual(state["bucketInfo"], isSecret ? secretOutput(bucketInfo) : bucketInfo);
        assert.ok(!plainIn(state).includes(password));
      }
      const masked = isSecret ? "https://store.example.com/c?sv=2024&sig=[secret]" : open;
      assert.equal(ctx.log.secrets.apply(endpoint), masked);
    });

    it(`in a Bucket object is stored correctly: ${what} [K07-121]`, () => {
      const { protocolFields, bucketInfo } = accessRequestOutputs({
        owner: "o",
        resource: "r",
        model: "m",
        request: { namespace: "shop", name: "web", uid: "u" },
        bucketInstance: "b",
        bucketResource: "b",
        bucketId: "b",
        bucketInfo: {
          protocol: "S3",
          region: "",
          signatureVersion: null,
          providerContext: { kind: "generic", bucketData: { endpoint } },
        },
        protocolFields: { endpoint },
        accessUid: "u",
      });
      assert.deepEqual([protocolFields, bucketInfo].map(holdsSecret), [isSecret, isSecret]);
    });
  }
});
