import assert from "node:assert/strict";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { inventory } from "../../../support/stores/probes";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";

const program = (endpoint: string) => `
import * as cosi from "pulumi-cosi";

const mistakes = { key: { credentialsFromEnv: "WRONG" }, iam: { backend: "iam" }, ceph: { backend: "ceph" } };
for (const [name, mistake] of Object.entries(mistakes)) {
  const driver = new cosi.Driver(name, { s3: { endpoint: "${endpoint}", credentialsFromEnv: "MINIO", ...mistake } });
  const bucket = new cosi.Bucket(name, { driver, deletionPolicy: "Delete" });
  new cosi.BucketAccess(name, { bucket });
}
`;

describe("a program with a wrong key or backend for MinIO", function () {
  this.timeout(300_000);

  it("reports each mistake, and is destroyed without a correction", async function () {
    const store = await startStoreOrSkip(this, "minio");
    let stack: Stack | undefined;
    try {
      const admin = administratorOf(store);
      const before = await inventory(admin);
      stack = await Stack.create(
        { source: program(store.endpoint) },
        {
          MINIO_ACCESS_KEY_ID: store.accessKeyId,
          MINIO_SECRET_ACCESS_KEY: store.secretAccessKey,
          WRONG_ACCESS_KEY_ID: store.accessKeyId,
          WRONG_SECRET_ACCESS_KEY: "a-mistyped-secret",
          AWS_EC2_METADATA_DISABLED: "true",
          ...quickProgram,
        },
      );
      stack.registerSecret("the administrator's secret", store.secretAccessKey);
      const output = await stack.fail(["up", "--yes", "--skip-preview", "--continue-on-error"]);
      assert.match(output, /127\.0\.0\.1.*Correct WRONG_ACCESS_KEY_ID.*\n.*\[bucket key-/);
      assert.match(output, /127\.0\.0\.1.*set s3\.backend to minio.*s3\.iamEndpoint.*\n.*\[bucket iam-/);
      assert.match(output, /127\.0\.0\.1.*set s3\.backend to "minio".*\n.*\[bucket ceph-/);
      assert.doesNotMatch(output, /S3_DRIVER_|\{"time":/);

      await stack.destroy();
      assert.deepEqual((await stack.state()).resources, []);
      assert.deepEqual(await inventory(admin), before);
    } finally {
      await stack?.remove();
      await store.stop();
    }
  });
});
