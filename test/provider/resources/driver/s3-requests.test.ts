import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as pulumi from "@pulumi/pulumi";
import { assertCode } from "../../../support/errors";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { bucketAccessProvider, bucketProvider } from "../../../support/providers";
import { beginRun } from "../../../support/run";

const unknown = pulumi.runtime.unknownValue;
const minio = { endpoint: "http://127.0.0.1:9000", accessKeyId: "admin", secretAccessKey: "hidden-key" };
const garage = { endpoint: minio.endpoint, adminEndpoint: "http://127.0.0.1:3903", adminToken: "token" };
const identity = { seed: "seed", contract: "cosi.v1alpha1", driverName: "s3.pulumi-cosi.dev" };
const driver = { ...identity, s3: minio };

describe("the preview of a resource whose Driver has the s3 input", () => {
  async function failures(provider: unknown, given: Properties, isStored = false): Promise<string> {
    beginRun();
    const inputs = { driver, logicalName: "photos", ...given };
    return (await new Lifecycle(provider).check(isStored ? inputs : {}, inputs)).failures.join("\n");
  }
  const bucket = (inputs: Properties, isStored?: boolean) => failures(bucketProvider, inputs, isStored);
  const access = (inputs: Properties, isStored?: boolean) =>
    failures(bucketAccessProvider, { bucketName: "photos", bucketId: "photos", ...inputs }, isStored);

  it("rejects a bucket name that stores do not allow", async () => {
    for (const s3 of [{ ...minio, backend: "minio" }, garage, { region: "eu-west-1" }]) {
      const text = await bucket({ name: "MyBucket", driver: { ...identity, s3 } });
      assertCode(text, "InvalidArgument", /name is "MyBucket".*lower-case/);
    }
    assertCode(await bucket({ name: "ab" }), "InvalidArgument", /name is "ab".*3 to 63/);
    assertCode(await bucket({ name: "10.0.0.1" }), "InvalidArgument", /IPv4/);
    const onAws = { ...identity, s3: { region: "eu-west-1" } };
    assertCode(await bucket({ name: "a..b", driver: onAws }), "InvalidArgument", /two dots/);
  });

  it("only warns of a name that a detected Ceph with relaxed names accepts", async () => {
    for (const name of ["MyBucket", "a..b"]) {
      const warnings = await printed(async () => {
        assert.equal(await bucket({ name }), "");
      });
      assert.match(warnings.join(), /on most stores, the create fails: name is .*(lower-case|two dots)/);
    }
  });

  it("accepts a name that the chosen store can allow", async () => {
    assert.equal(
      await bucket({ name: "MyBucket", driver: { ...identity, s3: { ...minio, backend: "ceph" } } }),
      "",
    );
    assert.equal(await bucket({ name: "a..b", driver: { ...identity, s3: garage } }), "");
  });

  it("reports every parameter that the driver would reject", async () => {
    assertCode(
      await access({ parameters: { accessMode: "readonly" } }),
      "InvalidArgument",
      /key "accessMode": "readonly" is not one of rw, ro, wo/,
    );
    const text = await bucket({
      parameters: { versioning: "yes", tier: "hot", maxSize: "lots", region: "eu-1" },
    });
    assert.deepEqual(text.match(/(?<=key ")\w+/g), ["versioning", "tier", "maxSize"]);
  });

  it("does not quote a secret value", async () => {
    const text = await bucket({ parameters: { versioning: "hunter2" }, secretParameters: true });
    assertCode(text, "InvalidArgument", /key "versioning"/);
    assert.doesNotMatch(text, /hunter2/);
  });

  it("accepts valid and unknown values", async () => {
    assert.equal(
      await bucket({ name: "shop.photos-1", parameters: { versioning: "true", maxSize: "2G" } }),
      "",
    );
    assert.equal(await bucket({ name: unknown, parameters: { versioning: unknown } }), "");
    assert.equal(await bucket({ parameters: unknown }), "");
    assert.equal(await access({ name: "A", parameters: { accessMode: "ro" } }), "");
  });

  it("accepts values that are in the state, are not sent, or go to another driver", async () => {
    const bad = { name: "MyBucket", parameters: { tier: "hot" } };
    assert.equal(await bucket(bad, true), "");
    assert.equal(await access(bad, true), "");
    assert.equal(await bucket({ existingBucketId: "MyBucket", parameters: bad.parameters }), "");
    assert.equal(await bucket({ ...bad, driver: { ...identity, endpoint: "unix:///cosi.sock" } }), "");
  });

  it("loads no S3 client", () => {
    const script = `require("pulumi-cosi/provider/bucket/provider");
      console.log(Object.keys(require.cache).filter((file) => file.includes("@aws-sdk")).length)`;
    assert.equal(execFileSync(process.execPath, ["-e", script], { encoding: "utf8" }), "0\n");
  });
});
