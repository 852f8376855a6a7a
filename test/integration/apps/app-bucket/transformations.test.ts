import assert from "node:assert/strict";
import { quickProgram } from "../../../support/programs/program";
import { TestCluster } from "../../../support/sequences/stores/test-cluster";
import { TestStore } from "../../../support/sequences/stores/test-store";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const source = `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const readOnly = (prefix: string) => ({ type, name, props, opts }: any) =>
  process.env["READ_ONLY"] && type.endsWith(":BucketAccess") && name.startsWith(prefix)
    ? { props: { ...props, parameters: { accessMode: "ro" } }, opts }
    : undefined;
pulumi.runtime.registerStackTransformation(readOnly("transformation-"));

const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const both = { protect: true, retainOnDelete: true };
for (const [name, opts] of Object.entries({
  "transformation-protect": { protect: true },
  "transformation-retain": { retainOnDelete: true },
  "transform-both": { ...both, transforms: [readOnly("")] },
  inherited: { parent: new pulumi.ComponentResource("shop:index:App", "app", {}, { ...both, transformations: [readOnly("")] }) },
})) new cosi.AppBucket(name, { namespace: "staging", driver }, opts);
`;

describe("transformations and transforms of an AppBucket's key", function () {
  this.timeout(300_000);

  it("apply under protect and retainOnDelete, and the wider keys are revoked [DATA-014]", async function () {
    const cluster = await TestCluster.start();
    let store: TestStore | undefined, stack: Stack | undefined;
    try {
      store = await skipIfUnavailable(
        this,
        "MinIO",
        TestStore.start("minio", () => Promise.resolve(cluster.issuer)),
      );
      stack = await Stack.create({ source }, { ...quickProgram, ...cluster.variables, ...store.variables });
      await stack.up();
      await stack.succeed(["up", "--yes"], { READ_ONLY: "yes" });
      const secrets = await cluster.secrets();
      assert.deepEqual([secrets.size, (await store.accounts()).length], [4, 4]);
      for (const [name, data] of secrets) {
        const {
          BUCKET_NAME: bucket = "",
          AWS_ACCESS_KEY_ID: accessKeyId = "",
          AWS_SECRET_ACCESS_KEY: secretAccessKey = "",
        } = data;
        await store.seed(bucket);
        assert.deepEqual(
          await store.rights({ accessKeyId, secretAccessKey }, bucket),
          ["read", "outside"],
          name,
        );
      }
    } finally {
      await stack?.remove();
      await store?.server.stop();
      await cluster.issuer.plane.stop();
    }
  });
});
