import assert from "node:assert/strict";
import { createRequire } from "node:module";
import * as pulumi from "@pulumi/pulumi";
import { BucketClass, type ClusterArgs } from "../../../components/objectstorage";
import { Driver } from "../../../provider/resources/driver/driver";
import { run } from "../objectstorage/mocks";

/** Like the Provider of 4.29, it has an input for every setting, set or not. */
class FakeNewerProvider extends pulumi.ProviderResource {
  constructor(settings: pulumi.Inputs) {
    super("kubernetes", "mine", { context: undefined, upsertExistingObjects: undefined, ...settings });
  }
}

/** Previews two components. @returns The inputs of the one provider that writes their objects. */
async function providerInputs(
  cluster: ClusterArgs,
  ownSettings?: pulumi.Inputs,
): Promise<Record<string, unknown>> {
  const registered = await run(
    () => {
      const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
      const opts = ownSettings === undefined ? {} : { provider: new FakeNewerProvider(ownSettings) };
      for (const name of ["gold", "silver"]) new BucketClass(name, { driver, ...cluster }, opts);
    },
    { preview: true },
  );
  const objects = registered.filter(({ type }) => type.startsWith("kubernetes:"));
  const providers = registered.filter(
    ({ type, name }) =>
      type === "pulumi:providers:kubernetes" &&
      objects.every(({ provider }) => provider.includes(`::${name}::`)),
  );
  assert.deepEqual([objects.length, providers.length], [2, 1]);
  return providers[0]?.inputs ?? {};
}

describe("the provider of the components' objects, with a faked @pulumi/kubernetes version", () => {
  const manifest = createRequire(__filename)("@pulumi/kubernetes/package.json") as { version: string };
  const { version } = manifest;

  beforeEach(() => {
    manifest.version = "4.29.0";
  });
  afterEach(() => {
    manifest.version = version;
    pulumi.runtime.setAllConfig({});
  });

  it("has the stack's settings in place of the default provider", async () => {
    pulumi.runtime.setAllConfig({
      "kubernetes:context": "blue",
      "kubernetes:kubeClientSettings": '{"qps":9}',
    });
    assert.deepEqual(await providerInputs({}), {
      context: "blue",
      kubeClientSettings: '{"qps":9}',
      upsertExistingObjects: "true",
    });
  });

  it("keeps the text of the stack's kubeconfig secret", async () => {
    pulumi.runtime.setAllConfig({ "kubernetes:kubeconfig": "apiVersion: v1\nkind: Config\n" });
    assert.ok(pulumi.runtime.isRpcSecret((await providerInputs({}))["kubeconfig"]));
  });

  it("has the settings of a user's provider, and none that is unset", async () => {
    const settings = { kubeconfig: "path/of/mine", namespace: "shop" };
    assert.deepEqual(await providerInputs({ kubeconfig: "a" }, settings), {
      ...settings,
      upsertExistingObjects: "true",
    });
  });

  it("has upsertExistingObjects only from 4.29 on", async () => {
    assert.equal((await providerInputs({ kubeconfig: "a" }))["upsertExistingObjects"], "true");
    manifest.version = "4.28.0";
    assert.equal((await providerInputs({ kubeconfig: "a" }))["upsertExistingObjects"], undefined);
  });
});
