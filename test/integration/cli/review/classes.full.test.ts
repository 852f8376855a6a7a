import assert from "node:assert/strict";
import type { Review } from "../../../../cli/review/review";
import { startLocalStore } from "../../../../tools/local/store";
import { header } from "../../../support/apps/app-bucket-stacks";
import { reviewOf } from "../../../support/cli/review";
import { classPreviewEnvironment } from "../../../support/models/objectbucket/class-preview";
import { minioServer } from "../../../support/recovery/advice/servers";
import { TestCluster } from "../../../support/sequences/stores/test-cluster";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const classes = (bucket: string, accessMode: string) => `${header}
const parameters = { accessMode: "${accessMode}" };
new cosi.objectstorage.BucketClass("gold", { driver, ${bucket} });
new cosi.objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key", parameters });
new cosi.objectbucket.StorageClass("rook", { driver, parameters });`;

const application = (secret: string, order: string, more = "") => `${header}
const namespace = "staging";
const bucketClaim = new cosi.objectstorage.BucketClaim("shop", { namespace, driver, bucketClassName: "gold", protocols: ["S3"] });
new cosi.objectstorage.BucketAccess("shop", { namespace, bucketClaim, bucketAccessClassName: "keys", credentialsSecretName: "${secret}" });
const [${order}] = ["logs", "films"].map((name) => new cosi.Bucket(name, { driver, name }));
new cosi.BucketAccess("both", { bucket: first, additionalBuckets: [{ bucket: second }] });
${more}`;

describe("a platform's classes and a team's claims, with the Pulumi CLI", function () {
  this.timeout(900_000);
  const stops: (() => Promise<void>)[] = [];
  let platform: Stack, team: Stack;

  before(async function () {
    const store = minioServer(await skipIfUnavailable(this, "minio", startLocalStore("minio")));
    stops.unshift(() => store.stop());
    const cluster = await TestCluster.start();
    stops.unshift(() => cluster.issuer.plane.stop());
    const variables = { ...store.variables, ...cluster.variables, ...quickProgram };
    platform = await Stack.create(
      { source: classes('parameters: { versionning: "true" }', "ro") },
      { ...variables, ...(await classPreviewEnvironment()) },
    );
    stops.unshift(() => platform.remove());
    team = await Stack.create({ source: application("old", "first, second") }, variables);
    stops.unshift(() => team.remove());
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  async function findingsOf(stack: Stack, program: string): Promise<string[]> {
    stack.write(program);
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    return findings.map(({ category, declaredAs, what }) => `${category} ${declaredAs}: ${what}`).sort();
  }

  it("warns of a misspelt class in the first preview, and takes its correction", async () => {
    assert.match(await platform.succeed(["preview"]), /BucketClass gold .*did you mean "versioning"/);
    await platform.up();
    assert.match(await team.fail(["up", "--yes", "--skip-preview"]), /Class gold has invalid.*up --refresh/);
    platform.write(classes("", "ro"));
    await platform.up();
    await team.succeed(["up", "--yes", "--refresh"]);
  });

  it("reports the platform's edits", async () => {
    const edited = classes('deletionPolicy: "Delete", parameters: { emptyOnDelete: "true" }', "rw");
    assert.deepEqual(
      (await findingsOf(platform, edited)).map((line) => line.split(":")[0]),
      [
        "access-widening BucketAccessClass keys",
        "access-widening StorageClass rook",
        "protection-lowered BucketClass gold",
        "protection-lowered BucketClass gold",
      ],
    );
  });

  it("reports no wider access for another Secret or order of buckets, and names the rights of new keys", async () => {
    const more = `new cosi.AppBucket("theirs", { namespace, driver, existingBucketId: "payroll" });
new cosi.objectstorage.Bucket("old", { driver, bucketClassName: "gold", existingBucketId: "old", protocols: ["S3"] });`;
    const findings = (await findingsOf(team, application("new", "second, first", more))).join("\n");
    assert.doesNotMatch(findings, /access-widening/);
    assert.match(findings, /minted AppBucket theirs: .*bucket payroll \(read, write, delete\)/);
    assert.match(findings, /minted BucketAccess shop: .*bucket bucket-\S+ \(rights of class keys\)/);
  });
});
