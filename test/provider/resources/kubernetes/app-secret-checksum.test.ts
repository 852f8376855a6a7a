import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { createProvider } from "../../../../provider/resources/kubernetes/app-secret";
import { writtenChecksum } from "../../../../provider/resources/kubernetes/app-secret-checksum";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { bucketAccessProvider } from "../../../support/providers";
import { ReplacedResource } from "../../../support/replaced-resource";
import { beginRun, closeConnections, inCurrentRun } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";

describe("the checksum and the address that an app's Secret plans", () => {
  const { unknownValue } = pulumi.runtime;
  const resource = "cosi:index:AppBucket::photos";
  const location = { namespace: "shop", name: "photos" };
  const secret = new Lifecycle(inCurrentRun(createProvider));
  const access = new ReplacedResource(bucketAccessProvider);
  const released = { ...location, resource, data: { key: "first" } };
  const rotation = { rotation: { trigger: 1 } };
  let driver: StoringDriver;
  let program: Properties;

  /** Checks the Secret after an edit of its access. The key stands for its own hash. */
  async function plan(edit: Properties, key: string, olds: Properties = released): Promise<Properties> {
    beginRun();
    await access.plan({ ...program, workloadSecret: location, ...edit });
    return (await secret.check(olds, { ...released, data: { key }, __checksum: key })).inputs;
  }

  before(async () => {
    driver = await new StoringDriver().start();
    program = {
      driver: driverReference(driver.fake.endpoint),
      logicalName: "photos",
      parent: `urn:pulumi:dev::shop::${resource}`,
      bucketName: "a",
      bucketId: "a",
    };
    await access.up(program);
  });

  after(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  it("are the same in the preview and the update of a rotation or a change of rights", async () => {
    const { endpoint, region } = access.outputs;
    for (const edit of [rotation, { parameters: { prefix: "a/" } }]) {
      const [preview, update] = [await plan(edit, unknownValue), await plan(edit, "second")];
      assert.match(String(preview["__checksum"]), /^[\da-f]{32}$/);
      assert.equal(update["__checksum"], preview["__checksum"]);
      for (const inputs of [preview, update]) assert.deepEqual(inputs["__address"], { endpoint, region });
    }
  });

  it("keep the checksum of an earlier release and of a rotation until the data changes", async () => {
    const upgraded = await plan({}, "first");
    assert.deepEqual(
      [upgraded["__checksum"], (await secret.diff(released, upgraded)).changes],
      ["first", false],
    );
    const rotated = await plan(rotation, "second");
    assert.equal((await plan({}, "second", rotated))["__checksum"], rotated["__checksum"]);
    assert.notEqual((await plan(rotation, "third", rotated))["__checksum"], rotated["__checksum"]);
    assert.equal((await plan({}, "reissued", rotated))["__checksum"], "reissued");
  });

  it("leave only the checksum unknown when the access is updated in place", async () => {
    const { __checksum, __address } = await plan({ rotation: { everyDays: 30 } }, unknownValue);
    assert.deepEqual([__checksum, typeof __address], [unknownValue, "object"]);
  });

  it("leave an address unknown if it may change or is secret", async () => {
    for (const edit of [
      { bucketName: "b" },
      { endpointOverride: "https://s3.example.com" },
      { secretEndpoint: true },
    ])
      assert.equal((await plan({ ...rotation, ...edit }, unknownValue))["__address"], unknownValue);
  });

  it("do not repeat a checksum when an older state rotates again [DATA-016]", () => {
    const news = { data: { key: "third" }, __checksum: "after first", __dataChecksum: "third" };
    assert.deepEqual(writtenChecksum(released, news, { key: "first", added: "" }), {});
    assert.deepEqual(writtenChecksum(released, news, { key: "second" }), { __checksum: "third" });
  });
});
