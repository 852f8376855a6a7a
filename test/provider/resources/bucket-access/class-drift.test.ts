import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { createProvider as createBinding } from "../../../../provider/models/cosi-2020-07/access-request-binding";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { bucketAccessProvider, deploymentAccessProvider } from "../../../support/providers";
import { beginRun, inCurrentRun } from "../../../support/run";
import { driverReference } from "../../../support/settings";

/**
 * The warnings of a preview after the program changed.
 *
 * @param granted The outputs that differ from the stored inputs.
 */
async function warnings(
  provider: unknown,
  program: Properties,
  changes: Properties,
  granted: Properties = {},
): Promise<string> {
  const resource = new Lifecycle(provider);
  beginRun();
  const { inputs } = await resource.check({}, program);
  beginRun();
  const preview = async () => {
    const checked = await resource.check(inputs, { ...program, ...changes });
    await resource.diff({ ...inputs, accountId: null, granted: null, ...granted }, checked.inputs);
  };
  return String(await printed(preview));
}

describe("an access that differs from its class", () => {
  const driver = driverReference("unix:///unused.sock");
  const access = {
    driver,
    logicalName: "app",
    bucketName: "b",
    bucketId: "b",
    bucketAccessClassName: "keys",
  };
  const edited = { parameters: { token: "hidden-value" } };

  it("names the fields, but not their values", async () => {
    const text = await warnings(bucketAccessProvider, access, { ...edited, authenticationType: "IAM" });
    assert.match(
      text,
      /access app: .*class keys in authenticationType, parameters.*next rotation or replacement/,
    );
    assert.doesNotMatch(text, /hidden-value/);
  });

  for (const [situation, changes] of [
    ["an unchanged class", { parameters: {}, authenticationType: "Key" }],
    ["unknown parameters", { parameters: pulumi.runtime.unknownValue }],
    ["another class, which replaces the access", { ...edited, bucketAccessClassName: "other" }],
  ] as const) {
    it(`is not reported for ${situation}`, async () => {
      assert.equal(await warnings(bucketAccessProvider, access, changes), "");
    });
  }

  it("has its present name after a rename with an alias", async () => {
    assert.match(
      await warnings(bucketAccessProvider, access, { ...edited, logicalName: "renamed" }),
      /access renamed: differs/,
    );
  });

  it("is judged by the values of its last grant, and not by the older copy in its inputs", async () => {
    assert.equal(await warnings(bucketAccessProvider, access, edited, edited), "");
    assert.match(await warnings(bucketAccessProvider, access, {}, edited), /class keys in parameters/);
  });

  it("is reported for a deployment", async () => {
    const login = {
      driver: { ...driver, contract: "deployment.v1alpha1" },
      logicalName: "app",
      deploymentName: "d",
      deploymentId: "d",
      deploymentAccessClassName: "logins",
    };
    assert.match(await warnings(deploymentAccessProvider, login, edited), /class logins in parameters/);
  });

  it("is reported for a BucketAccessRequest, which cannot rotate", async () => {
    const accessClass = {
      name: "keys",
      provisioner: "a/b",
      protocol: "s3",
      policyActions: null,
      parameters: {},
    };
    const request = { request: { namespace: "shop", name: "app", uid: "1" }, accessClass };
    const changes = { accessClass: { ...accessClass, policyActions: { deny: ["write"] } } };
    assert.match(
      await warnings(inCurrentRun(createBinding), request, changes),
      /access shop\/app: .*class keys in policyActions.*BucketAccessRequest is replaced/,
    );
  });
});
