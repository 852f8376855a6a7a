import assert from "node:assert/strict";
import { runInNewContext } from "node:vm";
import { s3Client } from "../../../tools/local/stores/clients";
import { Page } from "../../support/docs/page";
import { printedMove } from "../../support/leave-data";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("the repairs of docs/troubleshooting.md, on MinIO", function () {
  this.timeout(180_000);
  const { driver, store, secrets, up, failingUp } = useSimulatedStack("minio");
  const app = (args: object, name = "photos") => [
    { type: "AppBucket", name, args: { driver, namespace: "staging", ...args } },
  ];

  /** A client with the key and the bucket that the Secret has now. */
  async function workload(name = "photos") {
    const secret = (await secrets()).get(`staging/${name}`);
    const read = (key: string) => secret?.[key] ?? assert.fail(`${name} has no ${key}`);
    const Bucket = read("BUCKET_NAME");
    const s3 = s3Client({
      ...store().server,
      accessKeyId: read("AWS_ACCESS_KEY_ID"),
      secretAccessKey: read("AWS_SECRET_ACCESS_KEY"),
    });
    return {
      bucket: Bucket,
      write: (Key: string) => s3.putObject({ Bucket, Key, Body: "data" }),
      list: async () => (await s3.listObjectsV2({ Bucket })).Contents?.map(({ Key }) => Key) ?? [],
    };
  }

  it("revokes a leaked key and a waiting key despite an overlap", async () => {
    const usual = { overlapHours: 24, whenInUse: "keep" };
    await up(app({ rotation: { ...usual, trigger: "1" } }));
    const waiting = await workload();
    await up(app({ rotation: { ...usual, trigger: "2" } }));
    const leaked = await workload();
    await waiting.write("cat.jpg");

    const [example = ""] = new Page("docs/troubleshooting.md").blocks("ts");
    const rotation = { ...(runInNewContext(`(${/rotation: (\{.*\})/.exec(example)?.[1] ?? ""})`) as object) };
    await up(app({ rotation }));
    for (const old of [waiting, leaked]) await assert.rejects(old.list(), { name: "InvalidAccessKeyId" });

    const current = await workload();
    await up(app({ rotation: { ...rotation, ...usual } }));
    assert.deepEqual(await current.list(), ["cat.jpg"]);
  });

  it("returns to the data after a rename without an alias, and keeps what was written since", async () => {
    await up(app({}));
    const original = await workload();
    await original.write("cat.jpg");
    await up(app({}, "pictures"));
    const empty = await workload("pictures");
    assert.deepEqual(await empty.list(), []);
    await empty.write("dog.jpg");

    const adopting = app({ existingBucketId: original.bucket }, "pictures");
    await up(adopting, { leaveData: printedMove(await failingUp(adopting)) });
    assert.deepEqual(await (await workload("pictures")).list(), ["cat.jpg"]);
    await s3Client(store().server).headObject({ Bucket: empty.bucket, Key: "dog.jpg" });
  });
});
