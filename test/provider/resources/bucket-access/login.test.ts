import assert from "node:assert/strict";
import {
  credentialDetector,
  loginOf,
  isSameKey,
  isSameLogin,
} from "../../../../provider/resources/bucket-access/credentials/login";
import type { AccessOutputs } from "../../../../provider/resources/bucket-access/state";
import { bucketInfo } from "../../../../components/secrets/bucket-info";

/** The access outputs that the code under test reads. */
const outputs = (granted: AccessOutputs["granted"]): AccessOutputs => ({ granted }) as AccessOutputs;

describe("detection of an account's credentials", () => {
  const old = {
    PGHOST: "db.example.com",
    PGUSER: "da-1",
    PGPASSWORD: "old password",
    PGSSLROOTCERT: "-----BEGIN CERTIFICATE-----",
  };
  const entries = credentialDetector(outputs({ entries: { postgres: old } }));

  it("matches a Secret that contains all entries", () => {
    assert.equal(entries([...Object.values(old), "more"]), true);
  });

  it("matches a Secret whose URL has another address", () => {
    const url = (host: string) => `postgresql://da-1:old%20password@${host}/orders`;
    const detects = credentialDetector(
      outputs({ entries: { postgres: { ...old, DATABASE_URL: url("db") } } }),
    );
    assert.equal(detects([...Object.values(old), url("pooler")]), true);
  });

  it("does not match a replacement's Secret with a shared certificate and name prefix", () => {
    const successor = { ...old, PGUSER: "da-1-r1-abcdef", PGPASSWORD: "new password" };
    assert.equal(entries(Object.values(successor)), false);
    assert.equal(entries([]), false);
  });

  const s3 = (accessKeyID: string, accessSecretKey: string, more: Record<string, string> = {}) => ({
    protocol: "S3" as const,
    secrets: { accessKeyID, accessSecretKey, endpoint: "http://s3", ...more },
  });
  /** A Secret in the layout of COSI. */
  const secretOf = ({ secrets }: ReturnType<typeof s3>): string[] => {
    const { accessKeyID: accessKeyId, accessSecretKey } = secrets;
    const none = { endpoint: null, region: null, accessToken: null, expiry: null };
    const credentials = { protocol: "S3" as const, accessKeyId, accessSecretKey, ...none };
    const names = { accessUid: "uid-1", bucketName: "bucket-uid-1", bucketId: "photos-of-the-shop" };
    return Object.values(bucketInfo({ credentials, authenticationType: "Key", ...names }));
  };
  const first = s3("hpe-ba-1", 's3cr3t/"of"+1');

  it("matches a Secret with one of the protocol's keys, even escaped inside a document", () => {
    assert.equal(credentialDetector(outputs(first))(secretOf(first)), true);
    assert.equal(credentialDetector(outputs(first))(['s3cr3t/"of"+1']), true);
    assert.equal(
      credentialDetector(outputs(s3("AKEXAMPLE", "s3cr3t/of+1")))(["key=AKEXAMPLE\nsecret = s3cr3t/of+1\n"]),
      true,
    );
  });

  it("does not match a replacement's keys that contain the old keys as substrings", () => {
    const successor = s3("hpe-ba-1-r1-abcdef", 's3cr3t/"of"+1-r1');
    assert.equal(credentialDetector(outputs(first))(secretOf(successor)), false);
    assert.equal(credentialDetector(outputs(first))(["key=hpe-ba-1-r1-abcdef\n"]), false);
  });

  it("ignores values other than keys, such as the bucket name", () => {
    const bucket = { bucket: "photos-of-the-shop", url: "https://photos.example.com" };
    const successor = s3("AKNEWEXAMPLE", "new s3cr3t", bucket);
    const before = credentialDetector(outputs(s3("AKOLDEXAMPLE", "old s3cr3t", bucket)));
    assert.equal(before([...secretOf(successor), bucket.url]), false);
  });

  it("ignores values known to be shared with the replacement", () => {
    const before = s3("AKOLDEXAMPLE", "old s3cr3t", { projectToken: "shared-token" });
    const successor = s3("AKNEWEXAMPLE", "new s3cr3t", { projectToken: "shared-token" });
    const written = [...secretOf(successor), "shared-token"];
    assert.equal(credentialDetector(outputs(before))(written), true);
    assert.equal(credentialDetector(outputs(before), loginOf(successor))(written), false);
    assert.equal(
      credentialDetector(outputs(before), loginOf(successor))([...secretOf(before), "shared-token"]),
      true,
    );
  });

  it("treats logins as equal only if all their credentials match", () => {
    const login = loginOf(s3("AKSHARED", "shared s3cr3t", { accountName: "one" }));
    const proves = (other: ReturnType<typeof s3>) => isSameLogin(login, loginOf(other));
    assert.equal(proves(s3("AKSHARED", "shared s3cr3t", { accountName: "two" })), true);
    assert.equal(proves(s3("AKOTHER", "shared s3cr3t")), false);
    assert.equal(proves(s3("AKSHARED", "other s3cr3t")), false);
    assert.equal(isSameLogin(loginOf(null), loginOf(null)), false);
  });

  it("matches a string that contains a password, or any value if no key name is recognized", () => {
    const dsn = "postgres://da-1:p4ssw0rd@db.example.com/shop";
    assert.deepEqual(loginOf({ entries: { db: { uri: dsn, PGHOST: "db", ca: "-----BEGIN" } } }), [dsn]);
    assert.deepEqual(loginOf({ entries: { db: { opaque: "value", host: "db" } } }), ["value"]);
  });

  it("matches nothing if no credentials are known", () => {
    assert.equal(credentialDetector(outputs(null))(["x"]), false);
    assert.equal(credentialDetector(outputs({ entries: {} }))(["x"]), false);
  });
});

describe("whether an update has kept the key", () => {
  const granted = (postgres: Record<string, string>) => ({ entries: { postgres } });
  const url = (password: string, host = "db") => `postgresql://da-1:${password}@${host}/orders`;
  const old = { PGUSER: "da-1", PGPASSWORD: "first-password", DATABASE_URL: url("first-password") };

  it("ignores the order of the entries, and the address", () => {
    const reversed = Object.fromEntries(Object.entries(old).toReversed());
    assert.equal(isSameKey(granted(old), granted(reversed)), true);
    assert.equal(
      isSameKey(granted(old), granted({ ...old, DATABASE_URL: url(old.PGPASSWORD, "pooler") })),
      true,
    );
  });

  it("detects another password, also if the driver returns only a URL", () => {
    const renewed = { ...old, PGPASSWORD: "second-password", DATABASE_URL: url("second-password") };
    assert.equal(isSameKey(granted(old), granted(renewed)), false);
    assert.equal(
      isSameKey(granted({ url: old.DATABASE_URL }), granted({ url: renewed.DATABASE_URL })),
      false,
    );
    assert.equal(isSameKey(null, granted(old)), false);
  });
});
