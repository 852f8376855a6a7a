import assert from "node:assert/strict";
import { ListBucketsCommand } from "@aws-sdk/client-s3";
import { startLocalStore } from "../../../tools/local/store";
import { s3Client } from "../../../tools/local/stores/clients";
import { errorWith } from "../../support/errors";
import { Lifecycle } from "../../support/lifecycle";
import { bucketProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

describe("MinIO with its own region", function () {
  this.timeout(120_000);

  it("fails a create in the wrong region, and advises s3.region", async function () {
    const store = await skipIfUnavailable(this, "minio", startLocalStore("minio", undefined, "attic"));
    const { endpoint, accessKeyId, secretAccessKey } = store;
    const create = (more: object) => {
      beginRun();
      const s3 = { endpoint, accessKeyId, secretAccessKey, ...more };
      const driver = { s3, seed: "seed", contract: "cosi.v1alpha1", driverName: "s3.pulumi-cosi.dev" };
      return new Lifecycle(bucketProvider).create({
        driver,
        logicalName: "scans",
        name: "scans",
        nameAsId: true,
      });
    };
    try {
      await assert.rejects(
        create({}),
        errorWith("DriverCallFailed", /region "attic", not "us-east-1"; set s3\.region to "?attic/),
      );
      await create({ region: "attic" });
      const { Buckets = [] } = await s3Client(store).send(new ListBucketsCommand());
      assert.deepEqual(
        Buckets.map(({ Name }) => Name),
        ["scans"],
      );
    } finally {
      await closeConnections();
      await store.stop();
    }
  });
});
