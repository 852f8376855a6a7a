import assert from "node:assert/strict";
import { advised, ScriptStack } from "../../support/recovery/advice/script-stack";
import { bucket, type Server } from "../../support/recovery/advice/servers";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { TestCluster } from "../../support/sequences/stores/test-cluster";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const models = [
  {
    contract: "cosi-2020-07",
    driverName: "staging/s3.pulumi-cosi.dev",
    created: `
      const july = cosi.cosi20200708;
      const bucketClass = new july.BucketClass("july", { driver, protocol: "s3", releasePolicy: "Retain" });
      new july.BucketRequest("photos", { namespace, protocol: "s3", bucketClass, bucketPrefix: "photos-" });`,
    advice: /static Bucket whose protocol has (.+), and name it in bucketInstanceName of a new BucketRequest/,
    returned: (name: string) => `
      const july = cosi.cosi20200708;
      const old = new july.Bucket("old", { driver, protocol: { s3: { ${name} } }, permittedNamespaces: [{ name: namespace }] });
      new july.BucketRequest("old", { namespace, protocol: "s3", bucketInstanceName: old.bucketName });`,
  },
  {
    contract: "cosi-2020-02",
    driverName: "s3.pulumi-cosi.dev",
    created: februaryProgram("gold", ""),
    advice: /give the Bucket a new BucketClass whose bucketIdentifier has (.+?)\. Make that edit/,
    returned: (name: string) => februaryProgram("old", `bucketIdentifier: { ${name} }`),
  },
] as const;

function februaryProgram(className: string, inputs: string): string {
  return `
    const february = cosi.cosi20200227;
    february.install({ group: "february.cosi.io", sourceSecretNamespace: "staging-other" });
    const bucketClass = new february.BucketClass("${className}", {
      driver, supportedProtocols: ["s3"], releasePolicy: "Retain", ${inputs}
    });
    new february.Bucket("photos", { namespace, requestProtocol: "s3", bucketClass, bucketPrefix: "photos-", secretName: "photos" });`;
}

describe("the way back to retained data after destroy, in the other claim models", function () {
  this.timeout(180_000);
  const stops: (() => Promise<void>)[] = [];
  let executor: Executor, cluster: TestCluster, server: Server;

  before(async function () {
    server = await skipIfUnavailable(this, "minio", bucket.start());
    stops.unshift(() => server.stop());
    cluster = await TestCluster.start();
    stops.unshift(() => cluster.issuer.plane.stop());
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  const scriptStack = async (name: string, driver = {}) =>
    new ScriptStack(
      await executor.createStack(name),
      { ...bucket.driver, ...driver },
      { ...server.variables, ...cluster.variables },
    );

  function asAdministrator(id: string) {
    const { S3_DRIVER_S3_ENDPOINT: endpoint = "" } = server.variables;
    return { ...server.variables, S3_ENDPOINT_URL: endpoint, BUCKET_NAME: id };
  }

  describe("for an ObjectBucketClaim", () => {
    const program = (claim: string) => `
        const { ObjectBucketClaim, StorageClass } = cosi.objectbucket;
        const storageClass = new StorageClass("gold", { driver });
        new ObjectBucketClaim("shop", { namespace, ${claim} });`;

    async function assertHasData(id: string): Promise<void> {
      const { AWS_ACCESS_KEY_ID = "", AWS_SECRET_ACCESS_KEY = "" } =
        (await cluster.secrets()).get("staging/shop") ?? {};
      const secret = { ...asAdministrator(id), AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY };
      assert.ok(await bucket.hasData(secret));
    }

    async function destroyedWithData(source: string): Promise<[ScriptStack, string]> {
      const stack = await scriptStack("staging");
      await stack.up(source);
      const id = String(await stack.ids());
      await bucket.write(asAdministrator(id));
      await stack.destroy();
      return [stack, id];
    }

    afterEach(async () => {
      for (const id of await server.ids()) await server.delete(id);
    });

    const named = 'storageClass, bucketName: "orders"';
    it("adopts its bucketName without an entry", async () => {
      const [stack, id] = await destroyedWithData(program(named));
      assert.match(
        await stack.fails(program(named)),
        /\[DataLeftBehind\] .* requests the name of its retained/,
      );
      await stack.up(program(`${named}, onExistingBucket: "adopt"`));
      await assertHasData(id);
      await stack.destroy();
    });
  });

  it("works as the error says in cosi-2020-07, whose retained Bucket object keeps its name", async () => {
    const [{ contract, driverName, created }] = models;
    const stack = await scriptStack("kept", { contract, driverName });
    const program = created.replace('BucketRequest("photos"', 'BucketRequest("films"');
    await stack.up(program);
    await stack.destroy();
    const ids = await server.ids();
    const name = advised(await stack.fails(program), /set bucketInstanceName to ("\S+") to share it/);
    await stack.up(program.replace('bucketClass, bucketPrefix: "photos-"', `bucketInstanceName: ${name}`));
    assert.deepEqual(await server.ids(), ids);
    await stack.destroy();
  });

  for (const { contract, driverName, created, advice, returned } of models) {
    it(`works as the stop says in ${contract}`, async () => {
      const stack = await scriptStack(contract, { contract, driverName });
      await stack.up(created);
      const id = String(await stack.ids());
      await bucket.write(asAdministrator(id));
      await stack.destroy();
      // As in a new cluster. Only cosi-2020-07 retains this object.
      await cluster.request("DELETE", "/apis/cosi.io/v1alpha1/buckets/bucket-photos-staging");
      const name = advised(await stack.fails(created), advice);
      assert.equal(name, `bucketName: "${id}"`);
      await stack.up(returned(name));
      await stack.destroy();
      assert.ok((await server.ids()).includes(id));
    });
  }
});
