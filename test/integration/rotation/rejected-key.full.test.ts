// Repeats rejected-key.test.ts where the order of the steps is Pulumi's own.
import assert from "node:assert/strict";
import { assertCode } from "../../support/errors";
import { quickProgram } from "../../support/programs/program";
import { useSimulatedStack } from "../../support/simulated-stack";
import { Stack } from "../../support/stack";

const program = (secretName: string, args = "") => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const namespace = "staging";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"], retryBudgetSeconds: 1 });
const { BucketClass, BucketClaim, BucketAccessClass, BucketAccess } = cosi.objectstorage;
const bucketClaim = new BucketClaim("claim", { namespace, protocols: ["S3"], bucketClass: new BucketClass("gold", { driver }) });
const bucketAccessClass = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
new BucketAccess("access", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "${secretName}", ${args} });
`;
const wrongKey = `existingAccount: { accountId: "app", accessKeyId: "app", secretAccessKey: pulumi.secret("a-mistyped-secret") }`;

describe("a key in existingAccount that MinIO rejects, with the Pulumi CLI", function () {
  this.timeout(600_000);
  const servers = useSimulatedStack("minio");

  it("stops the replacement of a claim's access before it deletes anything [DATA-015]", async () => {
    const variables = { ...quickProgram, ...servers.cluster().variables, ...servers.store().variables };
    const stack = await Stack.create({ source: program("photos") }, variables);
    try {
      stack.registerSecret("the pasted key", "a-mistyped-secret");
      await stack.up();
      const observe = async () => [await servers.secrets(), await servers.store().accounts()];
      const before = await observe();
      for (const secretName of ["photos", "another-secret"]) {
        stack.write(program(secretName, wrongKey));
        assertCode(await stack.fail(["up", "--yes"]), "KeyRejected", "InvalidAccessKeyId");
        assert.deepEqual(await observe(), before);
      }
      stack.write(program("photos"));
      await stack.up();
      assert.deepEqual(await observe(), before);
    } finally {
      await stack.remove();
    }
  });
});
