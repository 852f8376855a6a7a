import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../index";
import { everyModel } from "../../support/programs/components/every-model";
import { run } from "../objectstorage/mocks";

class DynamicProvider extends pulumi.ProviderResource {
  constructor() {
    super("pulumi-nodejs", "dynamic");
  }
}

/** @returns The names of the resources that would get a default provider. */
async function withDefaultProvider(disabled: string[], callsInstall = false): Promise<string[]> {
  const registered = await run(
    () => {
      pulumi.runtime.setAllConfig({ "pulumi:disable-default-providers": JSON.stringify(disabled) });
      const providers = [new k8s.Provider("prod", { context: "prod" }), new DynamicProvider()];
      if (callsInstall) cosi.objectstorage.install({}, { providers });
      everyModel(cosi, "photos", {
        parent: new pulumi.ComponentResource("acme:index:Team", "web", {}, { providers }),
      });
    },
    { preview: true, answer: ({ name, inputs }) => ({ id: name, state: inputs as object }) },
  );
  const custom = registered.filter(({ type }) => /^(kubernetes|pulumi-nodejs):/.test(type));
  assert.ok(custom.length > 50);
  return custom.flatMap(({ name, provider }) => (provider === "" ? name : [])).sort();
}

describe("pulumi:disable-default-providers", () => {
  afterEach(() => {
    pulumi.runtime.setAllConfig({});
  });

  it("gives the parent's providers to the resources of every model and mode", async () => {
    assert.deepEqual(await withDefaultProvider(["*"]), []);
  });

  it("uses the providers that install gets", async () => {
    assert.deepEqual(await withDefaultProvider(["pulumi-nodejs"], true), []);
  });

  it("leaves the shared resources with the default provider while that is enabled", async () => {
    assert.deepEqual(await withDefaultProvider(["kubernetes"]), [
      "cosi20200227",
      "cosi20200708",
      "deployment",
      "objectbucket",
      "objectbucket-controller",
      "objectstorage",
      "objectstorage-controller",
    ]);
  });
});
