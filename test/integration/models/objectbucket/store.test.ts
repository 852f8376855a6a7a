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
import { provisionerPrefix } from "../../../../provider/models/objectbucket/kinds";
import { assertSucceeded, SmallStack } from "../../../support/faults/small-stack";
import { ClaimHarness, decodedData } from "../../../support/models/objectbucket/claim-harness";
import {
  claimProgram,
  type ClaimOptions,
  type ClaimEnvironment,
} from "../../../support/models/objectbucket/claim-program";
import { ClaimWorkflow } from "../../../support/models/objectbucket/workflow";
import { DRIVER_NAME, Fixture } from "../../drivers/s3/fixture";
import { closeConnections } from "../../../support/run";

describe("object bucket claims on a real store with the bundled driver", function () {
  this.timeout(180_000);
  let fixture: Fixture;
  let harness: ClaimHarness;
  let place: ClaimEnvironment;
  const clients: S3Client[] = [];

  before(async () => {
    [fixture, harness] = [await Fixture.start(), new ClaimHarness(await ClaimWorkflow.start())];
    const { socket } = await fixture.startDriver();
    place = { ...harness.place, endpoint: `unix://${socket}` };
  });

  after(async () => {
    await closeConnections();
    for (const client of clients) client.destroy();
    await harness.workflow.stop();
    await fixture.stop();
  });

  const stackOf = (name: string, options: ClaimOptions = {}): SmallStack =>
    new SmallStack(
      claimProgram(place, name, {
        driver: { driverName: DRIVER_NAME },
        storageClass: { parameters: {}, ...options.storageClass },
        inputs: { provisioner: `${provisionerPrefix}${DRIVER_NAME}`, ...options.inputs },
      }),
    );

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
    const stack = stackOf("user", { storageClass: { parameters: { emptyOnDelete: "true" } } });
    const other = stackOf("neighbour");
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
    const stack = stackOf("full");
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
    const stack = stackOf("kept", { storageClass: { reclaimPolicy: "Retain" } });
    assertSucceeded(await stack.up());
    const { client, Bucket } = await clientOf("kept");
    await client.send(new PutObjectCommand({ Bucket, Key: "k", Body: "bytes" }));
    assertSucceeded(await stack.destroy());
    await assert.rejects(client.send(new GetObjectCommand({ Bucket, Key: "k" })));
    const later = stackOf("later", {
      storageClass: { reclaimPolicy: "Retain", parameters: { bucketName: Bucket } },
      inputs: { generateBucketName: null },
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
    const stack = stackOf("guest", {
      storageClass: { reclaimPolicy: "Retain", parameters: { bucketName: bucket } },
      inputs: { generateBucketName: null },
    });
    assertSucceeded(await stack.up());
    assert.deepEqual(await settings(), before);
    assertSucceeded(await stack.destroy());
    assert.deepEqual(await settings(), before);
    await fixture.admin.removeBucket(bucket);
  });
});
