import assert from "node:assert/strict";
import {
  AuthenticationType,
  DriverCreateBucketResponse,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { answers, s3Secrets } from "../../../support/cosi-v1alpha1";
import {
  assertFailed,
  EditableClaim,
  type ClaimArguments,
} from "../../../support/models/objectstorage/editable-claim";
import { ObjectStorageFixture } from "../../../support/models/objectstorage/fixture";
import type { StoringDriver } from "../../../support/models/objectstorage/storing-driver";

const { accessKeyID = "", accessSecretKey = "", endpoint = "", region = "" } = s3Secrets();

describe("the responses of a driver in a claim's Secret and warnings, on a real API server with a simulated engine", () => {
  let fixture: ObjectStorageFixture;
  let driver: StoringDriver;
  let claim: EditableClaim;
  /** The credentials of the next grants. */
  let granted: { entry: string; secrets: Record<string, string> };

  before(async () => {
    fixture = await ObjectStorageFixture.start();
    ({ driver } = fixture);
    driver.on("done", ({ rpc, request }) =>
      Promise.resolve(
        rpc === "grant" ? answers.granted(request.name, granted.secrets, granted.entry) : undefined,
      ),
    );
  });
  beforeEach(async () => {
    fixture.reset();
    granted = { entry: "s3", secrets: s3Secrets() };
    driver.bucketIdOf = (name) => name;
    claim = await EditableClaim.declare(fixture);
  });
  after(() => fixture.stop());

  const warningsOf = async (changes: ClaimArguments = {}) =>
    (await claim.edit(changes).up()).warnings.join("\n");

  it("send the authentication type KEY as Key, with a warning only in the run that sets it [OS1-013] [CASE-C30]", async () => {
    const warnings = await warningsOf({ accessClass: { authenticationType: "KEY" } });
    assert.match(warnings, /BucketAccessClass \S+: authenticationType "KEY" is written as "Key"/);
    assert.equal((await claim.get("accessClass"))["authenticationType"], "Key");
    assert.equal(driver.requests().grant[0]?.authenticationType, AuthenticationType.Key);
    assert.equal(await warningsOf(), "");
  });

  it("have the Bucket object's name and the backend's id, with a warning if they differ [OS1-040]", async () => {
    driver.bucketIdOf = () => "store/eu:photos";
    const names = async (secret: string) => {
      const { bucketName, bucketID } = await claim.bucketInfo(secret);
      return [bucketName, bucketID];
    };
    assert.match(await warningsOf(), /bucket name "store\/eu:photos"/);
    assert.deepEqual(await names("creds"), [claim.bucketName, "store/eu:photos"]);
    const more = `new BucketAccess("by-id", {
      namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "by-id", bucketInfoName: "id",
    });`;
    assert.equal(await warningsOf({ more }), "");
    assert.deepEqual(await names("by-id"), ["store/eu:photos", "store/eu:photos"]);
  });

  it("are rejected and revoked if no entry fits or a key is missing, and leave no Secret [OS1-041] [OS1-043]", async () => {
    for (const [entry, secrets, text] of [
      ["gcs", { privateKey: accessSecretKey }, /not GCS.* "gcs"\./],
      ["s3", { accessSecretKey, endpoint, region }, /omitted accessKeyID/],
    ] as const) {
      granted = { entry, secrets };
      driver.forget();
      const result = await claim.stack.up();
      assertFailed(result, "UnusableCredentials", text);
      assert.ok(!result.message.includes(accessSecretKey), result.message);
      assert.deepEqual([driver.requests().revoke.length, driver.accounts.size], [1, 0]);
      assert.equal(await claim.find("secret"), undefined);
    }
  });

  it("may spell keys in any case, and omit an endpoint and region, which are then empty or the program's [OS1-042] [OS1-043]", async () => {
    granted.secrets = { accessKeyId: accessKeyID, ACCESSSECRETKEY: accessSecretKey, extra: "x" };
    // Without bucket info, which would supply a region.
    driver.reject(
      "create",
      DriverCreateBucketResponse.encode({ bucketId: "bare", bucketInfo: undefined }).finish(),
    );
    const key = { accessKeyID, accessSecretKey };
    assert.match(await warningsOf(), /not report .*endpoint and region/);
    assert.deepEqual((await claim.bucketInfo()).secretS3, { endpoint: "", region: "", ...key });
    const given = { endpoint: "https://s3.example.com", region: "eu-7" };
    await claim.edit({ access: given }).up();
    assert.deepEqual((await claim.bucketInfo()).secretS3, { ...given, ...key });
  });

  it("output the bucket info, with a warning if the claim lacks its protocol [OS1-023]", async () => {
    const warnings = await warningsOf({ claim: { protocols: ["Azure"] }, access: false });
    assert.match(
      warnings,
      /BucketClaim \S+: the driver reports protocol "S3", which is not among the protocols "Azure"/,
    );
    const bucketInfo = { protocol: "S3", region: "eu-1", signatureVersion: "S3V4" };
    assert.deepEqual(claim.stack.outputs("bucket")["bucketInfo"], bucketInfo);
  });

  it("have an Azure token's expiry in Go's or RFC 3339 format, and otherwise null with a warning [OS1-044]", async () => {
    for (const [expiryTs, expiry, warning] of [
      ["2127-01-02 03:04:05.999999999 +0530 IST", "2127-01-01T21:34:05Z", undefined],
      ["2127-01-02T03:04:05Z", "2127-01-02T03:04:05Z", undefined],
      [undefined, null, "no expiryTs"],
      ["0001-01-01 00:00:00 +0000 UTC", null, "invalid expiryTs"],
    ] as const) {
      const trigger = expiryTs ?? "absent";
      granted = { entry: "azure", secrets: { accessToken: `sig=${trigger}`, ...(expiryTs && { expiryTs }) } };
      const warnings = await warningsOf({
        claim: { protocols: ["S3", "Azure"] },
        access: { rotation: { trigger } },
      });
      assert.equal((await claim.bucketInfo()).secretAzure?.expiryTimeStamp, expiry);
      assert.equal(/(no|invalid) expiryTs/.exec(warnings)?.[0], warning);
    }
  });
});
