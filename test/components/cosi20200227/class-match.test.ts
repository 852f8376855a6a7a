import assert from "node:assert/strict";
import { matchClass } from "../../../components/cosi20200227/class-match";
import { errorWith } from "../../support/errors";

const bucketClass = {
  name: "gold",
  provisioner: "rgw.example.com",
  supportedProtocols: ["s3"],
  accessMode: "rw",
  releasePolicy: "Delete",
  bucketIdentifier: null,
  secretRef: null,
  parameters: {},
} as const;

describe("a Bucket's stored class", () => {
  it("is validated against the Bucket's explicit driver, not the class's current driver [K02-046]", () => {
    const wanted = { protocol: "s3", isManaged: true } as const;
    assert.equal(matchClass(bucketClass, { ...wanted, driverName: undefined }).bucketCase, "greenfield");
    assert.equal(
      matchClass(bucketClass, { ...wanted, driverName: "rgw.example.com" }).bucketCase,
      "greenfield",
    );
    assert.throws(
      () => matchClass(bucketClass, { ...wanted, driverName: "other.example.com" }),
      errorWith("IncompatibleClass", 'provisioner "rgw.example.com"'),
    );
  });
});
