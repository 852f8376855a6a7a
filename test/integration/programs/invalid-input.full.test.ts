import assert from "node:assert/strict";
import * as path from "node:path";
import { secretKind } from "../../../provider/kubernetes/object";
import { bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { Cluster } from "../../support/kubernetes/cluster";
import { OwnTemporaryFolder } from "../../support/programs/leftovers";
import { errors, hasStackTrace } from "../../support/programs/output";
import { quickProgram } from "../../support/programs/program";
import { WatchedDriver } from "../../support/drivers/watched-driver";
import { assertCode } from "../../support/errors";
import { Stack } from "../../support/stack";

const namespace = "shop";

const program = (endpoint: string, rest: string, waits = ""): string => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(endpoint)}, ${waits} });
${rest}`;

const classes = `
const gold = new cosi.objectstorage.BucketClass("gold", { driver, deletionPolicy: "Delete" });
const keys = new cosi.objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" });
`;
const claim = (args: string, name = "photos"): string =>
  `const photos = new cosi.objectstorage.BucketClaim("${name}", { namespace: "${namespace}", ${args} });\n`;
const goodClaim = claim('bucketClass: gold, protocols: ["S3"]');

describe("bad input, on a real API server", function () {
  this.timeout(200_000);
  let cluster: Cluster;
  let driver: WatchedDriver;
  let stack: Stack;

  const up = ["up", "--yes", "--skip-preview"];

  /** Returns a command's only error, which must not include a source location. */
  const oneError = async (args: readonly string[], of = stack): Promise<string> => {
    const text = await of.fail(args);
    assert.ok(!hasStackTrace(text), `there is a stack trace:\n${text}`);
    const [error = "", ...others] = errors(text);
    assert.deepEqual(others, [], text);
    return error;
  };

  /** Returns a program's only error, and asserts that no RPC was sent and the cluster is unchanged. */
  const refused = async (args: readonly string[], rest: string): Promise<string> => {
    stack.write(program(driver.fake.endpoint, classes + rest));
    const objects = await cluster.snapshot();
    driver.forget();
    const error = await oneError(args);
    assert.deepEqual(driver.counts(), {});
    assert.deepEqual(await cluster.snapshot(), objects);
    return error;
  };
  const refusedInPreview = (rest: string): Promise<string> => refused(["preview"], rest);

  before(async () => {
    cluster = await Cluster.start({ controllerManager: false });
    await cluster.createNamespace(namespace);
    driver = await new WatchedDriver().start();
    stack = await Stack.create(
      { source: program(driver.fake.endpoint, classes) },
      { ...cluster.variables, ...quickProgram },
    );
    await stack.up();
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
    await cluster.stop();
  });

  describe("is rejected in the preview, with no RPC or write:", () => {
    it("an unknown protocol", async () => {
      assertCode(
        await refusedInPreview(claim('bucketClass: gold, protocols: ["NFS"]')),
        "InvalidArgument",
        'BucketClaim photos: protocols has "NFS". Use one of "S3", "Azure", "GCP"',
      );
    });

    it("a name of more than 63 characters", async () => {
      const name = "n".repeat(64);
      const error = await refusedInPreview(`new cosi.Bucket("photos", { driver, name: "${name}" });`);
      assertCode(error, "InvalidArgument", "resource 'photos'", /\] name has 64 .* 63/);
    });
  });

  describe("is rejected on up, with no RPC or write:", () => {
    it("a claim that exists with another owner [OS1-018]", async () => {
      const foreign = await cluster.client.create(bucketClaimKind, {
        metadata: { namespace, name: "photos" },
        spec: { bucketClassName: "silver", protocols: ["S3"] },
      });
      const taken = await refused(up, goodClaim);
      assert.match(taken, /BucketClaim shop\/photos/);
      assert.deepEqual(await cluster.get(bucketClaimKind, "photos", namespace), foreign);
    });

    it("a foreign Secret, before a key is created [OS1-046] [CASE-C26]", async () => {
      const foreign = await cluster.client.create(secretKind, {
        metadata: { namespace, name: "photos-creds" },
        data: { password: "c2VjcmV0" },
      });
      const access = `new cosi.objectstorage.BucketAccess("pictures-rw", {
        namespace: "${namespace}", bucketClaim: photos, bucketAccessClass: keys, credentialsSecretName: "photos-creds",
      });`;
      const pictures = claim('bucketClass: gold, protocols: ["S3"]', "pictures");
      stack.write(program(driver.fake.endpoint, classes + pictures + access));
      driver.forget();
      const error = await oneError(up);
      assertCode(error, "ForeignObject", "Secret shop/photos-creds", "BucketAccess pictures-rw");
      assert.deepEqual(driver.counts(), { DriverGetInfo: 1, DriverCreateBucket: 1 });
      assert.deepEqual(await cluster.get(secretKind, "photos-creds", namespace), foreign);
    });

    it("and destroy leaves foreign objects unchanged", async () => {
      const objects = await cluster.snapshot();
      await stack.destroy();
      const left = Object.entries(await cluster.snapshot()).filter(
        ([name]) => !name.startsWith("CustomResourceDefinition "),
      );
      assert.deepEqual(left.map(([name]) => name).sort(), [
        `BucketClaim ${namespace}/photos`,
        `Secret ${namespace}/photos-creds`,
      ]);
      for (const [name, version] of left) assert.equal(version, objects[name], name);
    });
  });

  describe("in the driver's endpoint:", () => {
    it("nothing listens on the socket", async () => {
      const temporary = await OwnTemporaryFolder.create();
      const absent = path.join(temporary.path, "absent.sock");
      stack.write(
        program(
          `unix://${absent}`,
          classes + claim('bucketClass: gold, protocols: ["S3"]', "films"),
          "connectTimeoutSeconds: 2",
        ),
      );
      await cluster.installDefinitions();
      const objects = await cluster.snapshot();
      const error = await oneError(up);
      assertCode(error, "DriverUnreachable", "DriverGetInfo: UNAVAILABLE", "no socket", "within 2 s");
      assert.ok(error.includes(absent), error);
      assert.deepEqual(await cluster.snapshot(), objects);
      await temporary.remove();
    });

    describe("another driver listens on the socket", () => {
      const others = 'new cosi.Bucket("photos", { driver, deletionPolicy: "Delete" });';
      let other: WatchedDriver;
      let own: Stack;

      const at = (watched: WatchedDriver): Record<string, string> => ({
        COSI_ENDPOINT: watched.fake.endpoint,
      });
      const source = (settings: string, rest: string): string => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { ${settings} });
${rest}`;

      before(async () => {
        other = await new WatchedDriver("other.example.com").start();
        own = await Stack.create({ source: source("", others) }, { ...quickProgram, ...at(driver) });
        await own.up();
      });
      after(async () => {
        await own.remove();
        other.fake.stop();
      });

      it("sends it nothing, even on destroy, until the program declares a rename [GRPC-009] [CASE-C29]", async () => {
        const names = /\[WrongDriver\].*driver "fake\.example\.com".* name "other\.example\.com".*driverName/;
        own.write(source("", others + 'new cosi.Bucket("films", { driver, deletionPolicy: "Delete" });'));
        const refusedUp = await own.fail([...up], at(other));
        assert.match(errors(refusedUp).join(), names);
        const refusedDestroy = await own.fail(["destroy", "--yes", "--skip-preview"], at(other));
        assert.match(errors(refusedDestroy).join(), names);
        assert.deepEqual(other.counts(), { DriverGetInfo: 2 });

        own.write(source('driverName: "other.example.com"', others));
        assert.match(await own.succeed(["preview"], at(other)), /~ 2 to update/);
        await own.succeed(up, at(other));
        await own.destroy(at(other));
        assert.deepEqual(
          other.fake.paths().filter((rpc) => rpc !== "DriverGetInfo"),
          ["DriverDeleteBucket"],
        );
      });
    });
  });
});
