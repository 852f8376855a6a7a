import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { controllerReference } from "../../../support/cosi-2020-07";
import { assertCode } from "../../../support/errors";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { beginRun } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { bucketAccessProvider as accessProvider } from "../../../support/providers";

const endpoint = "unix:///nobody/listens.sock";

describe("the permissions of an access at a driver of cosi-2020-07", () => {
  const access = new Lifecycle(accessProvider);

  beforeEach(beginRun);

  async function failuresOf(changes: Properties): Promise<string[]> {
    const bucket = { bucketName: "photos", bucketId: "B1" };
    const inputs = { driver: controllerReference(endpoint), logicalName: "web", ...bucket, ...changes };
    return (await access.check({}, inputs)).failures;
  }

  for (const key of ["allow", "deny"]) {
    it(`reject a parameter named ${key} in the preview`, async () => {
      const failures = await failuresOf({ parameters: { tier: "gold", [key]: "x" } });
      assert.equal(failures.length, 1, failures.join());
      assertCode(failures[0] ?? "", "InvalidArgument", "parameters", `"${key}" is reserved`);
    });
  }

  it("pass the preview if parameters or contract are unknown, or the contract has no permissions", async () => {
    const unknown = pulumi.runtime.unknownValue;
    for (const changes of [
      { parameters: unknown },
      { parameters: { tier: unknown } },
      { parameters: { allow: "x" }, driver: { ...controllerReference(endpoint), contract: unknown } },
      { parameters: { allow: "x" }, driver: driverReference(endpoint) },
    ]) {
      assert.deepEqual(await failuresOf(changes), []);
    }
  });

  it("report one failure if the parameters are not a map", async () => {
    assert.equal((await failuresOf({ parameters: "allow" })).length, 1);
  });
});
