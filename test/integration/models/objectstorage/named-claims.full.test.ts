import assert from "node:assert/strict";
import {
  CreateBucketCommand,
  ListBucketsCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from "@aws-sdk/client-s3";
import type { Store } from "../../../../tools/local/store-access";
import { assertCode } from "../../../support/errors";
import { Stack } from "../../../support/stack";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";
import { cluster, newNamespace } from "../../../support/kubernetes/shared-cluster";
import { leaveData } from "../../../support/leave-data";

const program = (endpoint: string, namespace: string) => `
import * as cosi from "pulumi-cosi";
const { BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
const edit = JSON.parse(process.env.EDIT ?? "{}");
const namespace = "${namespace}";
const driver = new cosi.Driver("store", { s3: { endpoint: "${endpoint}", credentialsFromEnv: "MINIO" } });
const bucketClass = new BucketClass("gold", { driver, name: namespace, deletionPolicy: "Delete", ...edit.gold });
const bucketAccessClass = new BucketAccessClass("keys", { driver, name: namespace, authenticationType: "Key", ...edit.keys });
const common = { namespace, bucketClass, protocols: ["S3"] };
const photos = new BucketClaim("photos", { ...common, bucketName: "shop-photos", deletionPolicy: "Retain", ...edit.photos });
const logs = new BucketClaim("logs", { ...common, bucketNamePrefix: "shop-logs", ...edit.logs });
new BucketAccess("photos", { namespace, bucketClaim: photos, bucketAccessClass, credentialsSecretName: "photos" });
export const logsId = logs.bucketId;
`;

describe("claims that name their buckets, on MinIO", function () {
  this.timeout(600_000);
  let store: Store | undefined;
  let s3: S3Client;
  let stack: Stack;
  let logsId: string;

  const edited = (edit: object) => ({ EDIT: JSON.stringify(edit) });
  const up = ["up", "--yes", "--skip-preview"];
  const buckets = async () =>
    ((await s3.send(new ListBucketsCommand())).Buckets ?? []).map(({ Name }) => Name).sort();
  const objectsIn = async (Bucket: string) => (await s3.send(new ListObjectsV2Command({ Bucket }))).KeyCount;

  before(async function () {
    store = await startStoreOrSkip(this, "minio");
    const { endpoint, region, accessKeyId, secretAccessKey } = store;
    s3 = new S3Client({
      endpoint,
      region,
      forcePathStyle: true,
      credentials: { accessKeyId, secretAccessKey },
    });
    const kube = await cluster();
    stack = await Stack.create(
      { source: program(endpoint, await newNamespace(kube)) },
      {
        KUBECONFIG: kube.target.kubeconfig ?? "",
        MINIO_ACCESS_KEY_ID: accessKeyId,
        MINIO_SECRET_ACCESS_KEY: secretAccessKey,
        AWS_EC2_METADATA_DISABLED: "true",
        PULUMI_NODEJS_TRANSPILE_ONLY: "true",
      },
    );
  });

  after(async () => {
    if (store === undefined) return;
    await stack.remove();
    await store.stop();
  });

  it("fail the first preview for a parameter or access mode that the driver rejects", async () => {
    const gold = { parameters: { versioning: "yes" } };
    assertCode(await stack.fail(["preview"], edited({ gold })), "InvalidArgument", 'key "versioning"');
    const keys = { parameters: { accessMode: "readonly" } };
    assertCode(await stack.fail(["preview"], edited({ keys })), "InvalidArgument", 'key "accessMode"');
  });

  it("create the buckets under these names", async () => {
    await stack.up();
    logsId = String((await stack.outputs())["logsId"]);
    assert.match(logsId, /^shop-logs-[0-9a-f-]{36}$/);
    assert.deepEqual(await buckets(), [logsId, "shop-photos"]);
    await s3.send(new PutObjectCommand({ Bucket: "shop-photos", Key: "a", Body: "data" }));
  });

  it("keep a name that is removed from the program, and a bucket whose prefix changes", async () => {
    const edit = { photos: { bucketName: null }, logs: { bucketNamePrefix: "other" } };
    const text = await stack.succeed(["preview"], edited(edit));
    assert.match(text, /bucket keeps its name/);
    assert.match(text, /- 1 to delete/);
    assert.doesNotMatch(text, /to (replace|update|create)/);
  });

  it("fail the preview for a duplicate name, a protected rename and a replacement under a retained name", async () => {
    const logs = (bucketName: string) => edited({ logs: { bucketName, bucketNamePrefix: null } });
    assertCode(await stack.fail(["preview"], logs("shop-photos")), "DuplicateName", "Bucket shop-photos");
    assertCode(await stack.fail(["preview"], logs("shop-logs")), "DataProtected", logsId);
    const text = await stack.fail(["preview"], edited({ photos: { protocols: ["S3", "Azure"] } }));
    assertCode(text, "BucketNameInUse", "shop-photos", "another bucketName");
  });

  it("never take or delete a foreign bucket, and retain the old one when the name changes", async () => {
    await s3.send(new CreateBucketCommand({ Bucket: "theirs" }));
    const photos = { bucketName: "theirs" };
    assertCode(await stack.fail(["preview"], edited({ photos })), "DataLeftBehind", "shop-photos");
    await leaveData(stack, "shop-photos", "photos");
    const text = await stack.fail(up, edited({ photos }));
    assertCode(text, "BucketAlreadyExists", "another bucketName");
    await stack.succeed(up, edited({ photos: { bucketName: "shop-pictures", deletionPolicy: "Delete" } }));
    assert.deepEqual(await buckets(), [logsId, "shop-photos", "shop-pictures", "theirs"]);
    await stack.destroy();
    assert.deepEqual(await buckets(), ["shop-photos", "theirs"]);
    assert.equal(await objectsIn("shop-photos"), 1);
  });
});
