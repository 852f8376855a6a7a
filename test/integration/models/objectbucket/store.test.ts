import assert from "node:assert/strict";
import {
  CreateBucketCommand,
  DeleteBucketCommand,
  DeleteObjectCommand,
  GetBucketLifecycleConfigurationCommand,
  GetBucketPolicyCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutBucketLifecycleConfigurationCommand,
  PutBucketPolicyCommand,
  PutObjectCommand,
  S3Client,
} from "@aws-sdk/client-s3";
import { assertSucceeded } from "../../../support/program-stack";
import {
  ClaimHarness,
  decodedData,
  type ClaimOptions,
  type ClaimProgram,
} from "../../../support/models/objectbucket/claim-harness";
import { Fixture } from "../../drivers/s3/fixture";

describe("object bucket claims on a real store with the bundled driver", function () {
  this.timeout(180_000);
  let fixture: Fixture;
  let harness: ClaimHarness;
  let endpoint: string;
  const clients: S3Client[] = [];

  before(async () => {
    [fixture, harness] = [await Fixture.start(), await ClaimHarness.start()];
    const { socket } = await fixture.startDriver();
    endpoint = `unix://${socket}`;
  });

  after(async () => {
    for (const client of clients) client.destroy();
    await harness.stop();
    await fixture.stop();
  });

  const stackOf = (name: string, { storageClass }: ClaimOptions = {}): Promise<ClaimProgram> =>
    harness.stack(name, { driver: { endpoint }, storageClass: { parameters: {}, ...storageClass } });

  /** A client configured only from a claim's Secret and ConfigMap. */
  async function clientOf(name: string): Promise<{ client: S3Client; Bucket: string }> {
    const secret = decodedData(await harness.secret(name));
    const where = (await harness.configMap(name))?.["data"] as Record<string, string>;
    const scheme = where["S3_BUCKET_SSL"] === "yes" ? "https" : "http";
    const client = new S3Client({
      endpoint: `${scheme}://${where["BUCKET_HOST"] ?? ""}:${where["BUCKET_PORT"] ?? ""}`,
      region: where["BUCKET_REGION"] ?? "",
      forcePathStyle: true,
      credentials: {
        accessKeyId: secret["AWS_ACCESS_KEY_ID"] ?? "",
        secretAccessKey: secret["AWS_SECRET_ACCESS_KEY"] ?? "",
      },
    });
    clients.push(client);
    return { client, Bucket: where["BUCKET_NAME"] ?? "" };
  }

  it("issues keys that can only write, read, list and delete objects [OBC-003] [OBC-005] [OBC-120]", async () => {
    const stack = await stackOf("user", { storageClass: { parameters: { emptyOnDelete: "true" } } });
    const other = await stackOf("neighbour");
    assertSucceeded(await stack.up());
    assertSucceeded(await other.up());
    const { client, Bucket } = await clientOf("user");
    const { Bucket: foreign } = await clientOf("neighbour");
    await client.send(new PutObjectCommand({ Bucket, Key: "k", Body: "bytes" }));
    const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket }));
    assert.deepEqual(
      Contents.map(({ Key }) => Key),
      ["k"],
    );
    const { Body } = await client.send(new GetObjectCommand({ Bucket, Key: "k" }));
    assert.equal(await Body?.transformToString(), "bytes");
    await client.send(new DeleteObjectCommand({ Bucket, Key: "k" }));
    await assert.rejects(client.send(new CreateBucketCommand({ Bucket: `${Bucket.slice(0, 40)}-more` })));
    await assert.rejects(client.send(new DeleteBucketCommand({ Bucket })));
    await assert.rejects(client.send(new ListObjectsV2Command({ Bucket: foreign })));
    // The bucket's contents are deleted with it only because the class says so.
    await client.send(new PutObjectCommand({ Bucket, Key: "left", Body: "bytes" }));
    assertSucceeded(await other.destroy());
    assertSucceeded(await stack.destroy());
    assert.equal(await fixture.admin.bucketsNamed(Bucket), 0);
  });

  it("deletes a bucket only once it is empty [OBC-089]", async () => {
    const stack = await stackOf("full");
    assertSucceeded(await stack.up());
    const { client, Bucket } = await clientOf("full");
    await client.send(new PutObjectCommand({ Bucket, Key: "k", Body: "bytes" }));
    const stopped = await stack.destroy();
    assert.match(stopped.message, new RegExp(`not empty.*\\n\\w+: FAILED_PRECONDITION.*${Bucket}`));
    assert.equal(await fixture.admin.bucketsNamed(Bucket), 1);
    await fixture.admin.remove(Bucket, "k");
    assertSucceeded(await stack.destroy());
    assert.equal(await fixture.admin.bucketsNamed(Bucket), 0);
  });

  it("revokes every key of a retained bucket, keeps its data, and rebinds it by name [OBC-087]", async () => {
    const stack = await stackOf("kept", { storageClass: { reclaimPolicy: "Retain" } });
    assertSucceeded(await stack.up());
    const { client, Bucket } = await clientOf("kept");
    await client.send(new PutObjectCommand({ Bucket, Key: "k", Body: "bytes" }));
    assertSucceeded(await stack.destroy());
    await assert.rejects(client.send(new GetObjectCommand({ Bucket, Key: "k" })));
    const later = await stackOf("later", {
      storageClass: { reclaimPolicy: "Retain", parameters: { bucketName: Bucket } },
    });
    assertSucceeded(await later.up());
    const again = await clientOf("later");
    assert.equal(again.Bucket, Bucket);
    const { Body } = await again.client.send(new GetObjectCommand({ Bucket, Key: "k" }));
    assert.equal(await Body?.transformToString(), "bytes");
    assertSucceeded(await later.destroy());
    await fixture.admin.remove(Bucket, "k");
    await fixture.admin.removeBucket(Bucket);
  });

  it("leaves an existing bucket and its settings unchanged, including on deletion [OBC-071] [OBC-078]", async () => {
    const bucket = fixture.admin.name();
    await fixture.admin.createBucket(bucket);
    const { s3 } = fixture.admin;
    const policy = {
      Version: "2012-10-17",
      Statement: [
        {
          Effect: "Allow",
          Principal: "*",
          Action: "s3:GetObject",
          Resource: `arn:aws:s3:::${bucket}/public/*`,
        },
      ],
    };
    await s3.send(new PutBucketPolicyCommand({ Bucket: bucket, Policy: JSON.stringify(policy) }));
    await s3.send(
      new PutBucketLifecycleConfigurationCommand({
        Bucket: bucket,
        LifecycleConfiguration: {
          Rules: [{ ID: "old", Status: "Enabled", Filter: { Prefix: "tmp/" }, Expiration: { Days: 30 } }],
        },
      }),
    );
    const settings = async (): Promise<unknown> => [
      (await s3.send(new GetBucketPolicyCommand({ Bucket: bucket }))).Policy,
      (await s3.send(new GetBucketLifecycleConfigurationCommand({ Bucket: bucket }))).Rules,
    ];
    const before = await settings();
    const stack = await stackOf("guest", {
      storageClass: { reclaimPolicy: "Retain", parameters: { bucketName: bucket } },
    });
    assertSucceeded(await stack.up());
    assert.deepEqual(await settings(), before);
    assertSucceeded(await stack.destroy());
    assert.deepEqual(await settings(), before);
    await fixture.admin.removeBucket(bucket);
  });
});
