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
  async function plan(
    edit: Properties,
    key: string,
    olds: Properties = released,
    own: Properties = {},
  ): Promise<Properties> {
    beginRun();
    await access.plan({ ...program, workloadSecret: location, ...edit });
    return (await secret.check(olds, { ...released, data: { key }, __checksum: key, ...own })).inputs;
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

  describe("when the access is updated in place", () => {
    const overlap = { rotation: { overlapHours: 24 } };
    const second = { bucketName: "b", bucketId: "b" };
    let stored: Properties;

    before(async () => {
      stored = await plan({}, "first");
    });

    /** Plans with other stored outputs of the access. */
    async function planFrom(outputs: Properties, edit: Properties, key: string): Promise<Properties> {
      const original = access.outputs;
      access.outputs = { ...original, ...outputs };
      return plan(edit, key, stored).finally(() => (access.outputs = original));
    }

    const dueKey = { name: "old", accountId: "old", since: "2020-01-01T00:00:00Z", overlapHours: 1 };
    const unchanged: Record<string, [outputs: Properties, edit: () => Properties]> = {
      "an overlap is added": [{}, () => overlap],
      "a schedule is added": [{}, () => ({ rotation: { everyDays: 30 } })],
      "a waiting key is due": [{ retiredAccounts: [dueKey] }, () => ({})],
      "the Driver gets another timeout": [
        {},
        () => ({ driver: { ...driverReference(driver.fake.endpoint), callTimeoutSeconds: 77 } }),
      ],
      "an additional bucket gets another mode": [
        { additionalBuckets: [second] },
        () => ({ additionalBuckets: [{ ...second, accessMode: "ro" }] }),
      ],
    };
    for (const [title, [outputs, edit]] of Object.entries(unchanged)) {
      it(`keep the checksum if ${title}`, async () => {
        const preview = await planFrom(outputs, edit(), unknownValue);
        assert.deepEqual([preview["__checksum"], typeof preview["__address"]], ["first", "object"]);
        const update = await planFrom(outputs, edit(), "first");
        assert.deepEqual(
          [update["__checksum"], (await secret.diff(stored, update)).changes],
          ["first", false],
        );
      });
    }

    it("change the checksum if the update finds another key after all", async () => {
      assert.equal((await plan(overlap, "reissued", stored))["__checksum"], "reissued");
    });

    it("predict the new checksum if a bucket is added, also one that does not exist yet", async () => {
      const added = (name: string) => ({ additionalBuckets: [{ bucketName: name, bucketId: name }] });
      const preview = await plan(added(unknownValue), unknownValue, stored);
      assert.match(String(preview["__checksum"]), /^[\da-f]{32}$/);
      assert.equal((await plan(added("b"), "both", stored))["__checksum"], preview["__checksum"]);
    });

    it("apply the predicted checksum if the Secret's arguments change, even to the same data", async () => {
      const edited = { __argumentsChecksum: "edited" };
      const preview = await plan(overlap, unknownValue, stored, edited);
      const update = await plan(overlap, "first", stored, edited);
      assert.match(String(preview["__checksum"]), /^[\da-f]{32}$/);
      assert.equal(update["__checksum"], preview["__checksum"]);
      assert.equal((await secret.diff(stored, update)).changes, true);
      assert.equal((await secret.diff(update, await plan({}, "first", update, edited))).changes, false);
      assert.notEqual((await plan(rotation, "second", update, edited))["__checksum"], update["__checksum"]);
    });

    it("leave the checksum unknown if the key or the arguments may change", async () => {
      for (const inputs of [
        await planFrom({ drift: ["the store rejects the key"] }, {}, unknownValue),
        await plan({ rotation: { overlapHours: unknownValue } }, unknownValue, stored),
        await plan(overlap, unknownValue, stored, { __argumentsChecksum: unknownValue }),
        await plan(overlap, unknownValue, released),
      ])
        assert.equal(inputs["__checksum"], unknownValue);
    });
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
