import { DeleteBucketCommand, ListObjectsV2Command, PutObjectCommand } from "@aws-sdk/client-s3";
import assert from "node:assert/strict";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { assertCode } from "../../support/errors";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const program = ({ endpoint, accessKeyId, secretAccessKey }: LocalStore): string => `
import * as cosi from "pulumi-cosi";

const { TAG = "one", FOLLOWS = "yes" } = process.env;
const driver = new cosi.Driver("store", { s3: ${JSON.stringify({ endpoint, accessKeyId, secretAccessKey })} });
const scratch = { driver, deletionPolicy: "Delete", protectData: false } as const;
const leader = new cosi.Bucket("leader", { ...scratch, name: "leader", settings: { tags: { tag: TAG } } }, { deleteBeforeReplace: true });
const replaceWith = FOLLOWS === "yes" ? [leader] : [];
new cosi.Bucket("photos", { ...scratch, name: "photos", settings: { emptyOnDelete: true } }, { replaceWith });
`;

describe("an unprotected bucket whose replaceWith names a missing one", function () {
  this.timeout(300_000);
  let store: LocalStore | undefined, stack: Stack | undefined;
  after(() => Promise.all([store?.stop(), stack?.remove()]));

  it("keeps its data if the user follows the advice of BucketMissing", async function () {
    store = await startStoreOrSkip(this, "minio");
    const client = s3Client(store);
    stack = await Stack.create(
      { source: program(store) },
      { ...quickProgram, AWS_EC2_METADATA_DISABLED: "true" },
    );
    const up = ["up", "--yes"];
    await stack.succeed([...up, "--skip-preview"]);
    await client.send(new PutObjectCommand({ Bucket: "photos", Key: "cat", Body: "cat" }));
    await client.send(new DeleteBucketCommand({ Bucket: "leader" }));

    const advice =
      /first remove the option.*`pulumi up --target '?([^'` ]+).*`pulumi up --replace '?([^'` ]+)/;
    assert.match(await stack.succeed(["refresh", "--yes", "--skip-preview"]), advice);
    const error = await stack.fail([...up, "--skip-preview"], { TAG: "two" });
    assertCode(error, "BucketMissing", "replaceWith can delete the data of photos");
    const [, follower = "", leader = ""] = advice.exec(error) ?? [];

    const edited = { TAG: "two", FOLLOWS: "no" };
    await stack.succeed([...up, "--target", follower], edited);
    await stack.succeed([...up, "--replace", leader], edited);
    const { Contents } = await client.send(new ListObjectsV2Command({ Bucket: "photos" }));
    assert.deepEqual(
      Contents?.map(({ Key }) => Key),
      ["cat"],
    );
  });
});
