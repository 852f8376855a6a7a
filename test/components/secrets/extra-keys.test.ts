import assert from "node:assert/strict";
import { extraKeys } from "../../../components/secrets/extra-keys";
import type { GrantedAccess } from "../../../components/secrets/bucket-info";
import type { Credentials } from "../../../provider/contracts/credentials/credentials";

function access(changes: Partial<Credentials> = {}): GrantedAccess {
  return {
    accessUid: "uid",
    bucketName: "bucket-1",
    bucketId: "photos",
    authenticationType: "Key",
    credentials: {
      protocol: "S3",
      accessKeyId: "AKIA",
      accessSecretKey: "very-secret",
      endpoint: "https://s3.example.com",
      region: "eu-1",
      accessToken: null,
      expiry: null,
      ...changes,
    },
  };
}

describe("the keys of the AWS environment", () => {
  it("are those that the SDKs read [OS1-048]", () => {
    assert.deepEqual(extraKeys(["aws-environment"], access()), {
      AWS_ACCESS_KEY_ID: "AKIA",
      AWS_SECRET_ACCESS_KEY: "very-secret",
      AWS_REGION: "eu-1",
      AWS_DEFAULT_REGION: "eu-1",
      AWS_ENDPOINT_URL_S3: "https://s3.example.com",
      BUCKET_NAME: "photos",
    });
  });

  it("can ask for path style at every store except Amazon S3", () => {
    for (const [endpoint, expected] of [
      ["http://seaweedfs-s3.storage.svc:8333", "true"],
      ["https://s3.eu-west-1.amazonaws.com", "false"],
      [null, "false"],
    ] as const) {
      assert.deepEqual(extraKeys(["path-style"], access({ endpoint })), { S3_FORCE_PATH_STYLE: expected });
    }
  });

  it("are omitted unless requested", () => {
    assert.deepEqual(extraKeys([], access()), {});
  });

  it("leave the endpoint out for a store without one", () => {
    assert.equal("AWS_ENDPOINT_URL_S3" in extraKeys(["aws-environment"], access({ endpoint: null })), false);
  });

  const missing: [Partial<Credentials>, RegExp][] = [
    [{ region: null }, /InvalidSecretContent.*region/],
    [{ accessKeyId: null }, /InvalidSecretContent.*accessKeyId/],
    [{ accessSecretKey: null }, /InvalidSecretContent.*accessSecretKey/],
    [{ protocol: "Azure" }, /InvalidSecretContent.*Azure/],
  ];
  for (const [changes, message] of missing) {
    it(`fail with the name of the missing value: ${JSON.stringify(changes)}`, () => {
      assert.throws(
        () => extraKeys(["aws-environment"], access(changes)),
        (error) =>
          error instanceof Error && message.test(error.message) && !error.message.includes("very-secret"),
      );
    });
  }
});
