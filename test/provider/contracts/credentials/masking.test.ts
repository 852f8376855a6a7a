import assert from "node:assert/strict";
import { isAddressKey, rememberCredentials } from "../../../../provider/contracts/credentials/masking";
import { Logger } from "../../../../provider/util/logger";

describe("isAddressKey", () => {
  it("is true for location keys in any spelling", () => {
    for (const key of [
      "bucketName",
      "AWS_ENDPOINT_URL_S3",
      "BUCKET_NAME_LOGS",
      "BUCKET_PREFIX",
      "prefix",
      "PGHOST",
      "PGPORT",
      "PGDATABASE",
      "PGSSLMODE",
      "PGSSLROOTCERT",
      "DATABASE_ROLE",
      "DB_HOST",
      "dbPort",
      "db.hostname",
    ]) {
      assert.equal(isAddressKey(key), true, key);
    }
  });

  it("is false for credential keys and for words that only share a suffix", () => {
    for (const key of [
      "PGPASSWORD",
      "PGUSER",
      "DATABASE_URL",
      "passport",
      "host_key",
      "accessSecretKey",
      "",
    ]) {
      assert.equal(isAddressKey(key), false, key);
    }
  });
});

describe("the masked values of a Secret", () => {
  const shown = (data: Record<string, string>, text: string) => {
    const log = new Logger();
    rememberCredentials(log, data);
    return log.secrets.apply(text);
  };
  const login = { PGDATABASE: "flows", PGUSER: "login-1", PGPASSWORD: "hunter22" };

  it("exclude an address that is copied to another key", () => {
    assert.equal(shown({ ...login, DB_NAME: "flows", DB_USER: "login-1" }, "flows login-1"), "flows login-1");
    assert.equal(shown({ BUCKET_NAME: "photos", MEDIA: "photos" }, "photos"), "photos");
    const BucketInfo = JSON.stringify({
      spec: { bucketName: "photos", secretS3: { accessSecretKey: "hunter22" } },
    });
    assert.equal(
      shown({ BucketInfo, MEDIA: "photos", SK: "hunter22" }, "photos hunter22"),
      "photos [secret]",
    );
  });

  it("include a password that equals an address, or is copied to an address key", () => {
    assert.equal(shown({ ...login, PGPASSWORD: "flows" }, "flows"), "[secret]");
    assert.equal(shown({ ...login, DB_HOST: "hunter22" }, "hunter22"), "[secret]");
  });

  it("include any other value, such as that of a secret template", () => {
    assert.equal(shown({ ...login, SALT: "pepper" }, "flows pepper"), "flows [secret]");
  });
});
