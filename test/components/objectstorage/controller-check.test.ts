import assert from "node:assert/strict";
import * as objectstorage from "../../../components/objectstorage";
import { Driver } from "../../../provider/resources/driver/driver";
import type { AccessObjects } from "../../../provider/lifecycle/model";
import { only, run } from "./mocks";

describe("the controller check of objectstorage components [OS1-006]", () => {
  for (const allowController of [false, true]) {
    it(`is ${allowController ? "disabled by allowController" : "requested by each claim and access"}`, async () => {
      const registered = await run(() => {
        objectstorage.install({ allowController });
        const namespace = "shop";
        const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
        const bucketClass = new objectstorage.BucketClass("gold", { driver });
        new objectstorage.BucketAccess("rw", {
          namespace,
          bucketClaim: new objectstorage.BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] }),
          bucketAccessClass: new objectstorage.BucketAccessClass("keys", {
            driver,
            authenticationType: "Key",
          }),
          credentialsSecretName: "creds",
        });
      });
      const expected = allowController ? undefined : "container-object-storage-controller";
      for (const component of ["photos", "rw"]) {
        const { inputs } = only(
          registered.filter(({ name }) => name === component),
          "NameGuard",
        );
        assert.equal(inputs["conflictingDeployment"], expected);
        assert.equal(inputs["conflictingSidecar"], "cosi.example.com");
      }
      const objects = only(registered, "dynamic/cosi:BucketAccess").inputs["objects"] as AccessObjects;
      assert.equal(objects.conflictingDeployment, expected);
    });
  }
});
