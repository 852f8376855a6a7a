import assert from "node:assert/strict";
import * as objectstorage from "../../../components/objectstorage";
import { Driver } from "../../../provider/resources/driver/driver";
import { plain } from "../../../provider/util/values";
import { errorWith } from "../../support/errors";
import * as mocks202002 from "../cosi20200227/mocks";
import * as mocks202007 from "../cosi20200708/mocks";
import * as deployment from "../deployment/mocks";
import { only, run, type Registered } from "../objectstorage/mocks";

const dataOf = ({ inputs }: Registered) => plain(inputs["data"]) as Record<string, string>;

function accessProgram(args: Partial<objectstorage.BucketAccessArgs>, logsNamespace = "shop") {
  return run(() => {
    const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
    const bucketClass = new objectstorage.BucketClass("gold", { driver });
    const claim = (name: string, namespace: string) =>
      new objectstorage.BucketClaim(name, { namespace, bucketClass, protocols: ["S3"] });
    new objectstorage.BucketAccess("app", {
      namespace: "shop",
      bucketClaim: claim("photos", "shop"),
      bucketAccessClass: new objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" }),
      credentialsSecretName: "app",
      additionalBucketClaims: [{ bucketClaim: claim("logs", logsNamespace) }],
      ...args,
    });
  });
}

describe("Secret options of the components", () => {
  const secretKeys = { PASSWORD: "secretAccessKey" };
  const secretAnnotations = { team: "shop" };

  it("apply to objectstorage.BucketAccess", async () => {
    const secret = only(
      await accessProgram({ secretKeys, secretAnnotations, pathStyle: false, extraKeys: ["path-style"] }),
      "Secret",
    );
    const { BucketInfo, ...added } = dataOf(secret);
    assert.match(BucketInfo ?? "", /s3cr3t/);
    assert.deepEqual(added, { PASSWORD: "s3cr3t", S3_FORCE_PATH_STYLE: "false" });
    assert.deepEqual(secret.inputs["annotations"], secretAnnotations);
  });

  it("pass pathStyle to the access that verifies the key", async () => {
    assert.equal(
      only(await accessProgram({ pathStyle: false }), "dynamic/cosi:BucketAccess").inputs["pathStyle"],
      false,
    );
  });

  it("apply to a DeploymentAccess, with the driver's keys as variables", async () => {
    const secretTemplates = { login: "{{ DB_USER }}:{{ DB_PASSWORD | url }}" };
    assert.equal(
      dataOf(only(await deployment.program({ access: { secretTemplates } }), "Secret"))["login"],
      "u:hidden",
    );
  });

  it("apply to both 2020 models", async () => {
    const source = mocks202002.dynamic(await mocks202002.program({ bucket: { secretKeys } }), "SourceSecret");
    assert.equal(dataOf(source)["PASSWORD"], "s3cr3t");
    const copy = mocks202007.dynamic(
      await mocks202007.greenfield({ access: { secretKeys, secretAnnotations } }),
      "Secret",
      "web",
    );
    assert.equal(dataOf(copy)["PASSWORD"], "s3cr3t");
    assert.deepEqual(copy.inputs["annotations"], secretAnnotations);
  });

  it("reject a key that the model writes", async () => {
    await assert.rejects(
      accessProgram({ secretKeys: { BucketInfo: "region" } }),
      errorWith("InvalidSecretContent", "BucketAccess app"),
    );
  });

  it("reject an additional claim in another namespace", async () => {
    await assert.rejects(
      accessProgram({}, "other"),
      errorWith("InvalidArgument", "additionalBucketClaims[0]", '"other"'),
    );
  });
});
