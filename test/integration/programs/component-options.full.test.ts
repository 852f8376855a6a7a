import assert from "node:assert/strict";
import { Cluster } from "../../support/kubernetes/cluster";
import { quickProgram } from "../../support/programs/program";
import { WatchedDriver } from "../../support/drivers/watched-driver";
import { Stack } from "../../support/stack";

const namespace = "shop";

/** The current and previous resource names. */
interface ProgramChoices {
  readonly prefix: string;
  readonly before?: string;
}

/** The package generates the object and bucket names. */
const program = (endpoint: string, { prefix, before }: ProgramChoices): string => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
const { BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
const { StorageClass, ObjectBucketClaim } = cosi.objectbucket;

const before = ${JSON.stringify(before)} as string | undefined;
const called = (name: string) => ${JSON.stringify(prefix)} + name;
const was = (name: string) => before === undefined ? {} : { aliases: [{ name: before + name }] };
const namespace = ${JSON.stringify(namespace)};

const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(endpoint)} });
const gold = new BucketClass(called("gold"), { driver, deletionPolicy: "Delete" }, was("gold"));
const keys = new BucketAccessClass(called("keys"), { driver, authenticationType: "Key" }, was("keys"));
const photos = new BucketClaim(called("photos"), { namespace, bucketClass: gold, protocols: ["S3"] },
  was("photos"));
new BucketAccess(called("photos-rw"),
  { namespace, bucketClaim: photos, bucketAccessClass: keys, credentialsSecretName: "photos-creds" }, was("photos-rw"));

const shared = new StorageClass(called("shared"), { driver, reclaimPolicy: "Delete" }, was("shared"));
new ObjectBucketClaim(called("films"), { namespace, storageClass: shared, generateBucketName: "films", endpoint: "https://s3.example.com" }, was("films"));

class Team extends pulumi.ComponentResource {
  constructor(name: string, opts?: pulumi.ComponentResourceOptions) {
    super("example:Team", name, {}, opts);
    const bucket = new cosi.Bucket(name, { driver, deletionPolicy: "Delete" }, { parent: this });
    new cosi.BucketAccess(name + "-rw", { bucket }, { parent: this });
  }
}
new Team(called("team"), was("team"));
`;

describe("aliases of components, on a real API server", function () {
  this.timeout(600_000);
  let cluster: Cluster;
  let driver: WatchedDriver;
  let stack: Stack;
  const write = (choices: ProgramChoices) => {
    stack.write(program(driver.fake.endpoint, choices));
  };

  before(async () => {
    [cluster, driver] = await Promise.all([
      Cluster.start({ controllerManager: true }),
      new WatchedDriver().start(),
    ]);
    await cluster.createNamespace(namespace);
    stack = await Stack.create(
      { source: program(driver.fake.endpoint, { prefix: "" }) },
      { ...cluster.variables, ...quickProgram },
    );
    await stack.up();
    assert.deepEqual(driver.counts()["DriverCreateBucket"], 3);
    driver.forget();
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
    await cluster.stop();
  });

  it("adding or removing an alias causes no step, object change or RPC", async () => {
    const objects = await cluster.snapshot();
    write({ prefix: "new-", before: "" });
    assert.deepEqual(await stack.plannedSteps(), []);
    await stack.up();
    write({ prefix: "new-" });
    await stack.succeed(["preview", "--expect-no-changes"]);
    assert.deepEqual(await cluster.snapshot(), objects);
    assert.deepEqual(driver.counts(), {});
  });
});
