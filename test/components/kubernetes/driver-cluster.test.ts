import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../index";
import { errorWith } from "../../support/errors";
import { wire } from "../../support/lifecycle";
import { only, run } from "../objectstorage/mocks";

const secret = { namespace: "storage", name: "minio" };
const service = { ...secret, port: 9000 };
const endpoint = "https://minio.invalid";
const west = { kubeconfig: "/west", context: "west" };

const withProvider = () => ({ provider: new k8s.Provider("west", west) });
const withParent = () => ({
  parent: new pulumi.ComponentResource("my:index:App", "app", {}, withProvider()),
});

async function resolved(
  s3: pulumi.Input<cosi.S3StoreArgs>,
  options: () => pulumi.ResourceOptions = withProvider,
): Promise<unknown> {
  return wire(only(await run(() => new cosi.Driver("store", { s3 }, options())), "Driver").inputs)["s3"];
}

describe("the cluster of a Driver's Service and Secret", () => {
  afterEach(() => {
    pulumi.runtime.setAllConfig({});
  });

  it("is that of its provider, or of its parent's", async () => {
    const s3 = { service, credentialsFromSecret: secret };
    const expected = { ...s3, service: { ...service, ...west } };
    assert.deepEqual(await resolved(s3), expected);
    assert.deepEqual(await resolved(Promise.resolve(s3), withParent), expected);
    assert.deepEqual(await resolved({ endpoint, credentialsFromSecret: secret }), {
      endpoint,
      credentialsFromSecret: { ...secret, ...west },
    });
  });

  it("does not make that provider manage the Driver", async () => {
    const { provider } = only(
      await run(() => new cosi.Driver("store", { s3: { service } }, withProvider())),
      "Driver",
    );
    assert.equal(provider, "");
  });

  it("looks a context up in the provider's kubeconfig", async () => {
    const given = { ...service, context: "other" };
    assert.deepEqual(await resolved({ service: given }), { service: { ...west, ...given } });
  });

  it("leaves its own kubeconfig, and a store outside the cluster, unchanged", async () => {
    for (const s3 of [{ service: { ...service, kubeconfig: "/east" } }, { endpoint }])
      assert.deepEqual(await resolved(s3), s3);
  });

  it("is never the default one if the stack disables the default provider", async () => {
    pulumi.runtime.setAllConfig({ "pulumi:disable-default-providers": '["kubernetes"]' });
    await run(() => {
      assert.throws(
        () => new cosi.Driver("store", { s3: { service } }),
        errorWith("InvalidArgument", "Driver store", "k8s.Provider"),
      );
    });
    await resolved({ service });
  });
});
