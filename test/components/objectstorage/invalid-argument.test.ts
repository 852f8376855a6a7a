import assert from "node:assert/strict";
import { inspect } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import * as objectstorage from "../../../components/objectstorage";
import { Driver } from "../../../provider/resources/driver/driver";
import { run } from "./mocks";

describe("an invalid argument error", () => {
  it("omits its large component when inspected, since Pulumi inspects every program error", async () => {
    const failing = run(() => {
      const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
      new objectstorage.BucketClass("gold", { driver, deletionPolicy: pulumi.output("delete") });
    });
    await assert.rejects(failing, (error: unknown) => {
      assert.ok(error instanceof objectstorage.InvalidArgumentError);
      assert.equal(inspect(error, { colors: true }), error.message);
      return true;
    });
  });
});
