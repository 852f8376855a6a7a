import assert from "node:assert/strict";
import * as objectstorage from "../../../components/objectstorage";
import { Driver } from "../../../provider/resources/driver/driver";
import { only, run, type Answer } from "./mocks";

describe("a preview that updates a claim's bucket", () => {
  function program(): void {
    const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
    const bucketClass = new objectstorage.BucketClass("gold", { driver });
    new objectstorage.BucketAccess("photos-rw", {
      namespace: "shop",
      bucketClaim: new objectstorage.BucketClaim("photos", {
        namespace: "shop",
        bucketClass,
        protocols: ["S3"],
      }),
      bucketAccessClass: new objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" }),
      credentialsSecretName: "photos-creds",
      extraKeys: ["aws-environment"],
    });
  }

  it("knows the content of the Secret", async () => {
    // The updated bucket has no outputs yet. The unchanged access has its stored ones.
    const answer: Answer = ({ type, inputs }) => {
      if (type.endsWith("/cosi:BucketAccess")) Object.assign(inputs as object, { bucketId: "stored-id" });
      return type.endsWith("/cosi:Bucket") ? { id: "photos", state: {} } : undefined;
    };
    const secret = only(await run(program, { preview: true, answer }), "Secret");
    assert.match(JSON.stringify(secret.inputs), /"BUCKET_NAME":"stored-id"/);
  });
});
