import { ListBucketsCommand, ListObjectsV2Command, PutObjectCommand } from "@aws-sdk/client-s3";
import assert from "node:assert/strict";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { quickProgram } from "../../support/programs/program";
import { assertCode } from "../../support/errors";
import { Stack } from "../../support/stack";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const program = ({ endpoint, accessKeyId, secretAccessKey }: LocalStore): string => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const { POLICY = "Delete", LEADER = "leader" } = process.env;
const s3 = ${JSON.stringify({ endpoint, accessKeyId, secretAccessKey })};
const driver = new cosi.Driver("store", { s3 });
const secret = new cosi.Driver("secret", { s3: { ...s3, endpoint: pulumi.secret(s3.endpoint) } });
const leader = new cosi.Bucket("leader", { driver, name: LEADER, deletionPolicy: "Delete", protectData: false });
const settings = { emptyOnDelete: true };
new cosi.Bucket("photos", { driver, name: "photos", deletionPolicy: POLICY, settings }, { replaceWith: [leader] });
new cosi.Bucket("hidden", { driver: secret, name: "hidden", deletionPolicy: "Delete" });
`;

describe("a switch to Retain that no update has stored", function () {
  this.timeout(300_000);
  let store: LocalStore | undefined, stack: Stack | undefined;
  after(() => Promise.all([store?.stop(), stack?.remove()]));

  it("keeps the data under replaceWith with --skip-preview, and under destroy --run-program", async function () {
    store = await startStoreOrSkip(this, "minio");
    const client = s3Client(store);
    const objects = async () =>
      (await client.send(new ListObjectsV2Command({ Bucket: "photos" }))).Contents?.map(({ Key }) => Key);
    stack = await Stack.create(
      { source: program(store) },
      { ...quickProgram, AWS_EC2_METADATA_DISABLED: "true" },
    );
    const now = ["--yes", "--skip-preview"];
    await stack.succeed(["up", ...now]);
    await client.send(new PutObjectCommand({ Bucket: "photos", Key: "cat", Body: "cat" }));

    const retain = { POLICY: "Retain" };
    assertCode(
      await stack.fail(["up", ...now], { ...retain, LEADER: "other" }),
      "DataProtected",
      "replaceWith",
    );
    assert.deepEqual(await objects(), ["cat"]);

    // These commands also return the stored policy to the program.
    await stack.succeed(["refresh", ...now, "--run-program"], retain);
    await stack.succeed(["up", ...now, "--target", "**Bucket::leader"], retain);
    assert.doesNotMatch(await stack.succeed(["up", ...now, "--expect-no-changes"]), /Retained|Deleted/);

    const text = await stack.succeed(["destroy", "--yes", "--run-program"], retain);
    assert.deepEqual(await objects(), ["cat"]);
    const { Buckets = [] } = await client.send(new ListBucketsCommand());
    assert.deepEqual(
      Buckets.map(({ Name }) => Name),
      ["photos"],
    );
    const at = `at ${store.endpoint} (driver s3.pulumi-cosi.dev)`;
    assert.deepEqual([...new Set(text.match(/(Deleted|Retained) bucket .*?\.(?= |$)/gm))].sort(), [
      "Deleted bucket hidden at driver s3.pulumi-cosi.dev.",
      `Deleted bucket leader ${at}.`,
      `Retained bucket photos ${at}: deletionPolicy is "Retain" in the program.`,
    ]);
  });
});
