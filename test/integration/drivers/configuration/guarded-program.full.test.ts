import assert from "node:assert/strict";
import { driverEnvironment, type LocalStore } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { s3Client } from "../../../../tools/local/stores/clients";
import { quickProgram } from "../../../support/programs/program";
import { assertCode } from "../../../support/errors";
import { Stack } from "../../../support/stack";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";

const source = `
import * as cosi from "pulumi-cosi";

const { TRIGGER = "1", SECOND, MODE = "rw" } = process.env;
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const settings = { emptyOnDelete: true };
const bucket = new cosi.Bucket("photos", { driver, name: "photos", deletionPolicy: "Delete", settings });
const ofClass = { bucketAccessClassName: "keys", parameters: { accessMode: MODE } };
new cosi.BucketAccess("app", { bucket, ...ofClass, rotation: { trigger: TRIGGER } });
if (SECOND) new cosi.BucketAccess("second", { bucket });
`;

describe("a program whose driver takes its store from the environment", function () {
  this.timeout(600_000);
  let home: LocalStore, other: LocalStore, stack: Stack;
  const cleanups: (() => Promise<void>)[] = [];
  const up = ["up", "--yes", "--skip-preview"];
  const target = ["--target", "**::second"];

  before(async function () {
    home = await startStoreOrSkip(this, "minio");
    cleanups.push(home.stop);
    other = await startStoreOrSkip(this, "minio");
    cleanups.push(other.stop);
    await administratorOf(other).createBucket("photos");
    stack = await Stack.create(
      { source },
      { ...quickProgram, ...driverEnvironment(home), AWS_EC2_METADATA_DISABLED: "true" },
    );
    cleanups.push(() => stack.remove());
    await stack.succeed(up);
  });
  after(() => Promise.all(cleanups.map((cleanup) => cleanup())));

  it("previews no change after a refresh, and warns of an edited class", async () => {
    const preview = await stack.succeed(["preview", "--refresh", "--expect-no-changes"], { MODE: "ro" });
    assert.match(preview, /access app: differs from its class keys in parameters/);
  });

  it("grants nothing in another store, even if --target hides the bucket", async () => {
    const elsewhere = { ...driverEnvironment(other), SECOND: "1" };
    assertCode(await stack.fail([...up, ...target], elsewhere), "WrongStore");
    assertCode(await stack.fail(up, { ...driverEnvironment(other), TRIGGER: "2" }), "WrongStore");
    assert.deepEqual(await administratorOf(other).users(), []);
  });

  it("leaves the bucket alone after another stack has taken its name", async () => {
    const s3 = s3Client(home);
    const { TagSet = [] } = await s3.getBucketTagging({ Bucket: "photos" });
    const theirs = TagSet.map((tag) => (tag.Key === "cosi-owner" ? { ...tag, Value: "0".repeat(32) } : tag));
    await s3.putBucketTagging({ Bucket: "photos", Tagging: { TagSet: theirs } });
    await s3.putObject({ Bucket: "photos", Key: "orders", Body: "orders" });

    assertCode(await stack.fail([...up, ...target], { SECOND: "1" }), "OtherOwner");
    assertCode(await stack.succeed(["destroy", "--yes", "--skip-preview"]), "OtherOwner");
    assert.equal((await s3.listObjectsV2({ Bucket: "photos" })).KeyCount, 1);
    assert.deepEqual(await administratorOf(home).users(), []);
  });
});
