import assert from "node:assert/strict";
import * as objectstorage from "../../../components/objectstorage";
import { Driver } from "../../../provider/resources/driver/driver";
import { only, run } from "./mocks";

const apiVersion = "objectstorage.k8s.io/v1alpha2";
const driverName = "s3.example.com";
const common = { mode: "controller", apiVersion, driverName } as const;

describe("a class with the apiVersion of v1alpha2", () => {
  it("has the fields of a BucketClass in its spec, without an empty map [OS2-014] [OS2-022]", async () => {
    const registered = await run(() => {
      new objectstorage.BucketClass("gold", { ...common, parameters: {} });
    });
    const { spec, ...others } = only(registered, `${apiVersion}:BucketClass`).inputs;
    assert.deepEqual(spec, { driverName, deletionPolicy: "Retain" });
    assert.deepEqual(Object.keys(others).sort(), ["apiVersion", "kind", "metadata"]);
  });

  for (const [given, written] of [
    ["Key", "Key"],
    ["IAM", "ServiceAccount"],
    ["ServiceAccount", "ServiceAccount"],
  ] as const) {
    it(`writes the authenticationType ${given} as ${written} [OS2-015]`, async () => {
      const parameters = { accessMode: "ro" };
      const registered = await run(() => {
        new objectstorage.BucketAccessClass("keys", { ...common, authenticationType: given, parameters });
      });
      const { spec } = only(registered, `${apiVersion}:BucketAccessClass`).inputs;
      assert.deepEqual(spec, { driverName, authenticationType: written, parameters });
    });
  }

  it("is rejected in direct mode, with the two ways to go on", async () => {
    const program = () => {
      const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
      new objectstorage.BucketClass("gold", { driver, apiVersion });
    };
    await assert.rejects(run(program), /UnsupportedInMode.*mode: "controller".*AppBucket with a driver/);
  });

  it("is rejected without the group", async () => {
    const program = () => {
      new objectstorage.BucketClass("gold", { ...common, apiVersion: "v1alpha2" as typeof apiVersion });
    };
    await assert.rejects(run(program), /apiVersion is "v1alpha2".*"objectstorage.k8s.io\/v1alpha2"/);
  });
});
