import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { StoreAccess } from "../../../tools/local/store-access";
import { failedResource, printed, type Properties, wire } from "../../support/lifecycle";
import { beginRun } from "../../support/run";
import type { StoreRequest } from "../../support/sequences/stores/store-proxy";
import { ClusteredGarage, FailingGarage, remove } from "../../support/stores/failing-garage";
import { buckets } from "../../support/stores/garage-stack";
import { assertWorks, keyOf } from "../../support/stores/probes";

const bodyOf = (request: StoreRequest) => JSON.parse(String(request.body)) as Record<string, object>;

describe("a call that Garage fails after it has written", () => {
  const garage = new FailingGarage();

  it("reuses the key of a failed transfer", async () => {
    await garage.admin.call("CreateBucket", { globalAlias: garage.name });
    garage.failOnce("CreateKey", garage.forward);
    const taking = { existingBucketId: garage.name, takeOwnershipFrom: "none", name: undefined };
    const { outputs } = await buckets.create({ ...garage.inputs(), ...taking });
    assert.equal((await garage.admin.keyLabels()).length, garage.initial.keys.length + 1);
    await remove(outputs);
    assert.deepEqual(await garage.admin.contents(), garage.initial);
  });

  it("completes a create that stopped before the bucket's key had rights", async () => {
    garage.failOnce("CreateBucket", (request) =>
      garage.admin.call("CreateBucket", { localAlias: { ...bodyOf(request)["localAlias"], allow: {} } }),
    );
    await remove((await buckets.create(garage.inputs())).outputs);
    assert.deepEqual(await garage.admin.contents(), garage.initial);
  });

  it("names a bucket that nothing ties to the create, and keeps it", async () => {
    const older = await garage.admin.call<{ id: string }>("CreateBucket", {});
    await pause(5);
    let nameless = "";
    garage.failOnce(
      "CreateBucket",
      async () => ({ id: nameless } = await garage.admin.call<{ id: string }>("CreateBucket", {})),
    );
    const warnings = await printed(async () => remove((await buckets.create(garage.inputs())).outputs));
    assert.match(warnings.join("\n"), new RegExp(`Garage has ${nameless} from that time`));
    assert.deepEqual(await garage.admin.bucketIds(), [...garage.initial.buckets, older.id, nameless].sort());
  });

  it("deletes the empty bucket of a create that is abandoned", async () => {
    garage.failOnce("AddBucketAlias", () => Promise.resolve());
    await assert.rejects(garage.server.client.create(garage.name), /UNAVAILABLE/);
    await garage.server.client.delete(garage.name);
    assert.deepEqual(await garage.admin.contents(), garage.initial);
  });

  describe("while a fake node that has missed the write responds to some requests", () => {
    /** Fails the create after Garage has stored its key. */
    async function failCreate(isStale: (request: StoreRequest) => boolean): Promise<void> {
      garage.failOnce("CreateKey", garage.forward);
      await assert.rejects(garage.server.client.create(garage.name), /UNAVAILABLE/);
      const keys = await garage.admin.call<{ id: string; name: string }[]>("ListKeys");
      const { id } = keys.find(({ name }) => name.startsWith(`cosi-bucket:${garage.name} `)) ?? assert.fail();
      const reply = (status: number, body: object) => ({ status, headers: {}, body: JSON.stringify(body) });
      garage.staleReply = (request) => {
        const isList = request.url.includes("ListKeys");
        if (!(isList || request.url.includes(id)) || !isStale(request)) return undefined;
        if (!isList) return Promise.resolve(reply(404, { code: "NoSuchAccessKey" }));
        const listing = garage.admin.call<{ id: string }[]>("ListKeys");
        return listing.then((all) =>
          reply(
            200,
            all.filter((key) => key.id !== id),
          ),
        );
      };
    }

    async function assertCompletes(): Promise<void> {
      await garage.server.client.create(garage.name);
      await garage.server.client.delete(garage.name);
      assert.deepEqual(await garage.admin.contents(), garage.initial);
    }

    it("completes the retry with a key that is listed but not found", async () => {
      let rejections = 0;
      await failCreate(({ url }) => !url.includes("ListKeys") && rejections++ % 3 < 2);
      await assertCompletes();
    });

    it("deletes a key that the retry has not seen, and that only every other listing has", async () => {
      let [listings, rejections] = [0, 0];
      await failCreate(({ url }) =>
        url.includes("ListKeys") ? listings++ % 2 === 0 : url.includes("DeleteKey") && rejections++ < 2,
      );
      await assertCompletes();
      assert.ok(rejections > 0);
    });
  });

  it("does not claim a bucket that someone else creates under the name meanwhile", async () => {
    let foreign = "";
    garage.failOnce("AddBucketAlias", async () => {
      ({ id: foreign } = await garage.admin.call<{ id: string }>("CreateBucket", {
        globalAlias: garage.name,
      }));
    });
    await assert.rejects(buckets.create(garage.inputs()), /not created by this driver/);
    assert.deepEqual((await garage.admin.bucket(garage.name)).keys, []);
    assert.deepEqual(await garage.admin.contents(), {
      ...garage.initial,
      buckets: [...garage.initial.buckets, foreign].sort(),
    });
  });

  it("gives the new key its rights if Garage stopped while it deleted the key before", async () => {
    const { outputs } = await buckets.create(garage.inputs());
    const { id: bucketId } = await garage.admin.bucket(garage.name);
    const access = garage.accessTo(garage.name);
    await access.up();
    // The state has a secret that Garage does not know, so the next update resets the key.
    const { accessKeyId, secretAccessKey } = keyOf(access.outputs) as StoreAccess;
    access.outputs = JSON.parse(
      JSON.stringify(access.outputs).replaceAll(secretAccessKey, "0".repeat(64)),
    ) as Properties;
    await access.refresh();
    const permissions = { read: true, write: true };
    garage.failOnce("DeleteKey", () =>
      garage.admin.call("DenyBucketKey", { bucketId, accessKeyId, permissions }),
    );
    await access.up();
    await assertWorks(keyOf(access.outputs));
    await access.destroy();
    await remove(outputs);
    assert.deepEqual(await garage.admin.contents(), garage.initial);
  });
});

describe("a Garage cluster of two nodes, of which one is down", () => {
  const garage = new ClusteredGarage(2);

  it("has one bucket after a failed create and its retry, and nothing after the delete", async () => {
    await garage.killOne();
    beginRun();
    const failure = await failedResource(buckets.create(garage.inputs(2)));
    // Only a repeated attempt finds the key that the first one has left, and could go on to the bucket.
    beginRun();
    await failedResource(buckets.update(wire(failure.properties), garage.inputs(2)));
    assert.deepEqual(await garage.admin.contents(), { buckets: [], keys: ["cosi-bucket:photos"] });
    await garage.cluster.recover();
    beginRun();
    const outputs = await buckets.update(wire(failure.properties), garage.inputs());
    assert.equal((await garage.admin.bucketIds()).length, 1);
    beginRun();
    await buckets.delete(outputs);
    await garage.assertNothingRemains();
  });
});
