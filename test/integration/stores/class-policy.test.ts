import assert from "node:assert/strict";
import { directFetch } from "../../../tools/local/direct-fetch";
import { borrowCluster } from "../../support/kubernetes/borrowed-cluster";
import { ScriptStack } from "../../support/recovery/advice/script-stack";
import { bucket } from "../../support/recovery/advice/servers";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const bucketPolicy = JSON.stringify({
  Version: "2012-10-17",
  Statement: [
    { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::${bucket}/public/*" },
  ],
});

describe("a class with ${bucket} in its bucketPolicy", function () {
  this.timeout(180_000);
  const stops: (() => Promise<void>)[] = [];
  after(async () => {
    for (const stop of stops) await stop();
  });

  it("gives the bucket of each claim the policy with its own name", async function () {
    const server = await skipIfUnavailable(this, "minio", bucket.start());
    stops.unshift(() => server.stop());
    const { cluster, release } = await borrowCluster();
    stops.unshift(release);
    const executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());

    const variables = { ...server.variables, ...cluster.variables };
    await new ScriptStack(await executor.createStack("staging"), bucket.driver, variables).up(`
      const { objectstorage, objectbucket } = cosi;
      const parameters = ${JSON.stringify({ bucketPolicy })};
      const bucketClass = new objectstorage.BucketClass("public", { driver, parameters });
      new objectstorage.BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] });
      const storageClass = new objectbucket.StorageClass("public", { driver, parameters });
      new objectbucket.ObjectBucketClaim("films", { namespace, storageClass, generateBucketName: "films" });`);

    const ids = await server.ids();
    assert.equal(ids.length, 2);
    for (const id of ids) {
      const read = async (key: string) =>
        (await directFetch(`${server.variables["S3_DRIVER_S3_ENDPOINT"] ?? ""}/${id}/${key}`)).status;
      // Only a caller who may read an object learns that it does not exist.
      assert.deepEqual([await read("public/absent"), await read("private/absent")], [404, 403], id);
    }
  });
});
