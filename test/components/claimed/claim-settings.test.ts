import assert from "node:assert/strict";
import { ObjectBucketClaim, StorageClass } from "../../../components/objectbucket";
import { Bucket, BucketClaim, BucketClass } from "../../../components/objectstorage";
import { errorWith } from "../../support/errors";
import { makeDriver } from "../objectbucket/mocks";
import { run } from "../objectstorage/mocks";

describe("the settings of a claim", () => {
  const args = { namespace: "shop", settings: { lifecycleRules: [{ id: "old", expirationDays: 30 }] } };
  const protocols = ["S3"];

  it("cannot override a parameter of the class", async () => {
    const program = () => {
      const bucketClass = new BucketClass("gold", {
        driver: makeDriver(),
        parameters: { bucketLifecycle: "" },
      });
      new BucketClaim("logs", { ...args, bucketClass, protocols });
    };
    await assert.rejects(run(program), errorWith("SettingNotAllowed", "logs", 'parameter "bucketLifecycle"'));
  });

  it("belong on the Bucket if the claim binds an existing one", async () => {
    const program = () => {
      const bucketClass = new BucketClass("gold", { driver: makeDriver() });
      const existingBucket = new Bucket("archive", { bucketClass, existingBucketId: "archive", protocols });
      new BucketClaim("logs", { ...args, existingBucket, protocols });
    };
    await assert.rejects(run(program), errorWith("InvalidArgument", "settings", "existingBucket"));
  });

  it("are rejected in controller mode", async () => {
    const controlled = { ...args, mode: "controller" } as const;
    for (const program of [
      () => new BucketClaim("logs", { ...controlled, bucketClassName: "gold", protocols }),
      () => new ObjectBucketClaim("logs", { ...controlled, storageClassName: "gold", bucketName: "logs" }),
    ]) {
      await assert.rejects(
        run(() => void program()),
        /settings .*controller/,
      );
    }
  });

  it("must be on the allow list of a StorageClass", async () => {
    const program = () => {
      const storageClass = new StorageClass("gold", { driver: makeDriver() });
      new ObjectBucketClaim("logs", { ...args, storageClass, bucketName: "logs" });
    };
    await assert.rejects(
      run(program, { preview: true }),
      errorWith("SettingNotAllowed", "allowedAdditionalConfig"),
    );
  });
});
