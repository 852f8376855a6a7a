import assert from "node:assert/strict";
import { Client } from "pg";
import ts from "typescript";
import { startPostgres } from "../../../tools/local/postgres";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { edited, movingInPrograms } from "../../support/docs/moving-in";
import { assertCode } from "../../support/errors";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("docs/moving-in.md, on a simulated engine", function () {
  this.timeout(120_000);
  const stack = useSimulatedStack("minio");
  const { driver } = stack;
  const namespace = "staging";
  const secrets = () => stack.cluster().secrets();
  const secret = async (name = "photos") => (await secrets()).get(`${namespace}/${name}`) ?? {};

  async function assertReadsData(bucket = "shop-photos"): Promise<void> {
    const {
      AWS_ACCESS_KEY_ID: accessKeyId = "",
      AWS_SECRET_ACCESS_KEY: secretAccessKey = "",
      BUCKET_NAME,
    } = await secret();
    assert.equal(BUCKET_NAME, bucket);
    assert.ok((await stack.store().rights({ accessKeyId, secretAccessKey }, bucket)).includes("read"));
  }

  describe("an existing Secret", () => {
    let programs: ReturnType<typeof movingInPrograms>;
    let uploaderKey: string;

    function run(program: string, update = stack.up): Promise<string> {
      const source = ts.transpile(program.replaceAll('"shop"', `"${namespace}"`), {
        module: ts.ModuleKind.CommonJS,
        target: ts.ScriptTarget.ES2025,
      });
      const { accessKeyId, secretAccessKey } = stack.store().server;
      return update([], {
        program: [{ type: "Script", name: "page", args: { source, config: { uploaderKey } } }],
        variables: {
          ...stack.cluster().variables,
          STORE_ACCESS_KEY_ID: accessKeyId,
          STORE_SECRET_ACCESS_KEY: secretAccessKey,
        },
      });
    }

    beforeEach(async () => {
      const { server } = stack.store();
      const administrator = administratorOf(server);
      const bucket = await administrator.createBucket("shop-photos");
      uploaderKey = (await administrator.createUser("uploader", bucket)).secretAccessKey;
      await stack.store().seed(bucket);
      programs = movingInPrograms(server.endpoint);
      await run(programs.original);
    });

    it("is adopted and rotated by the steps of the errors [DATA-007]", async () => {
      const before = await secrets();
      const withoutInput = await run(edited(programs.adopted, "adoptSecret: true,", ""), stack.failingUp);
      assert.match(
        withoutInput,
        /\[ForeignObject\].*stack\. To use it, set adoptSecret: true.* revert .*retainOnDelete: true/,
      );
      assertCode(
        await run(programs.adopted, stack.failingUp),
        "ForeignObject",
        "v1:Secret::photos",
        "retainOnDelete",
      );
      assert.deepEqual(await secrets(), before);

      await run(programs.retained);
      await run(programs.adopted);
      await assertReadsData();
      await run(programs.rotated);
      await stack.store().deleteAccount("uploader");
      await assertReadsData();
      assert.equal((await secret())["THUMBNAIL_SIZE"], "256");
    });

    it("has its own key again after a failed adoption with a new key is reverted [DATA-015]", async () => {
      await run(programs.retained);
      const before = await secrets();
      const withNewKey = edited(programs.adopted, /existingAccount.*/, "");
      await run(edited(withNewKey, 'image: "web"', 'image: ""'), stack.failingUp);
      assert.notEqual((await secret())["AWS_ACCESS_KEY_ID"], "uploader");
      await assertReadsData();
      await run(programs.retained);
      assert.deepEqual([await secrets(), await stack.store().accounts()], [before, ["uploader"]]);
      await assertReadsData();
    });
  });

  describe("after a destroy under Retain", () => {
    const destroy = () => stack.up([], { command: "destroy" });
    const retainedId = (output: string) => /^Retained \w+ (\S+)/m.exec(output)?.[1];

    for (const bucketName of [undefined, "shop-photos"]) {
      it(`existingBucketId returns to a bucket with a ${bucketName ? "fixed" : "generated"} name`, async () => {
        const photos = (args: object) => [
          { type: "AppBucket", name: "photos", args: { namespace, driver, ...args } },
        ];
        await stack.up(photos({ bucketName }));
        const { BUCKET_NAME: bucket = "" } = await secret();
        await stack.store().seed(bucket);
        const output = await destroy();
        await stack.up(photos({ existingBucketId: retainedId(output) }));
        await assertReadsData(bucket);
      });
    }

    it("a static Bucket returns a claim to its bucket", async () => {
      const declared = (kind: string, name: string, args: object) => ({
        type: `objectstorage.${kind}`,
        name,
        args,
      });
      const claim = (source: object) => [
        declared("BucketClaim", "claim", { namespace, protocols: ["S3"], ...source }),
        declared("BucketAccessClass", "keys", { driver, authenticationType: "Key" }),
        declared("BucketAccess", "access", {
          namespace,
          bucketClaim: { $resource: "claim" },
          bucketAccessClass: { $resource: "keys" },
          credentialsSecretName: "photos",
          extraKeys: ["aws-environment"],
        }),
      ];
      await stack.up([
        declared("BucketClass", "gold", { driver }),
        ...claim({ bucketClass: { $resource: "gold" } }),
      ]);
      const { BUCKET_NAME: bucket = "" } = await secret();
      await stack.store().seed(bucket);
      const existingBucketId = retainedId(await destroy());
      await stack.up([
        declared("BucketClass", "gold", { driver }),
        declared("Bucket", "static", {
          bucketClass: { $resource: "gold" },
          protocols: ["S3"],
          existingBucketId,
        }),
        ...claim({ existingBucket: { $resource: "static" } }),
      ]);
      await assertReadsData(bucket);
    });

    it("existingDeploymentId returns to a database, whose component adopts a Secret", async () => {
      const server = await startPostgres();
      const args = {
        command: ["deployment-driver-postgres"],
        contract: "deployment.v1alpha1",
        // The adopted Secret has another host, which a loopback address replaces only on request.
        environment: { ...server.environment, POSTGRES_DRIVER_CLIENT_HOST: server.host },
      };
      const program = (inputs: object) => [
        { type: "Driver", name: "postgres", args },
        { type: "AppDatabase", name: "orders", args: { driver: { $resource: "postgres" }, ...inputs } },
      ];
      async function query(text: string): Promise<unknown[]> {
        const client = new Client((await secret("orders"))["DATABASE_URL"]);
        await client.connect();
        return (await client.query<object>(text).finally(() => client.end())).rows;
      }
      try {
        const original = { DATABASE_URL: "postgres://earlier", POOL_SIZE: "5" };
        await stack.cluster().createSecret(namespace, "orders", original);
        const inputs = { namespace, adoptSecret: true };
        const named = program({ ...inputs, databaseName: "orders" });
        await stack.up(named);
        await query("CREATE TABLE orders AS SELECT 7 AS id");
        const output = await destroy();
        assert.deepEqual(await secret("orders"), original);
        const taken = await stack.failingUp(named);
        assertCode(taken, "DataLeftBehind", "requests the name of its retained database");
        assert.doesNotMatch(taken, /takeOwnershipFrom/);
        await stack.up(program({ ...inputs, existingDeploymentId: retainedId(output) }));
        assert.deepEqual(await query("SELECT id FROM orders"), [{ id: 7 }]);
      } finally {
        await server.stop();
      }
    });
  });
});
