import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { assertCode } from "../../../support/errors";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { beginRun } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { bucketAccessProvider as provider } from "../../../support/providers";

const unknown = pulumi.runtime.unknownValue;

describe("two accesses with one Secret", () => {
  const access = new Lifecycle(provider);

  beforeEach(beginRun);

  const inputsOf = (logicalName: string, change: Properties = {}): Properties => ({
    driver: driverReference("unix:///run/absent.sock"),
    logicalName,
    bucketName: "bucket-1",
    bucketId: "b-1",
    name: unknown,
    objects: {
      model: "objectstorage.k8s.io/v1alpha1",
      kubernetes: { kubeconfig: "one" },
      access: { namespace: "shop", name: logicalName, uid: unknown },
      bucket: { name: "bucket-1", uid: unknown },
      claim: { namespace: "shop", name: "photos" },
      secretName: "creds",
      ...change,
    },
  });
  const failuresOf = async (logicalName: string, change: Properties = {}) =>
    (await access.check({}, inputsOf(logicalName, change))).failures;

  it("fail in the preview, before anything is granted, and the error names both [CASE-C26]", async () => {
    assert.deepEqual(await failuresOf("reader"), []);
    const [failure, ...others] = await failuresOf("writer");
    assertCode(failure, "DuplicateName", "Secret shop/creds", "access reader", "separate Secret");
    assert.deepEqual(others, []);
    // Pulumi checks a resource twice when it plans a replacement.
    assert.deepEqual(await failuresOf("reader"), []);
    beginRun();
    assert.deepEqual(await failuresOf("writer"), []);
  });

  it("do not conflict if the namespace, cluster or name differs", async () => {
    assert.deepEqual(await failuresOf("reader"), []);
    for (const change of [
      { access: { namespace: "bakery", name: "writer", uid: unknown } },
      { kubernetes: { kubeconfig: "two" } },
      { secretName: "others" },
      { secretName: unknown },
    ]) {
      assert.deepEqual(await failuresOf("writer", change), []);
    }
  });
});
