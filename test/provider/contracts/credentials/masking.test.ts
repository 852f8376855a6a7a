import assert from "node:assert/strict";
import { isAddressKey } from "../../../../provider/contracts/credentials/masking";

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
