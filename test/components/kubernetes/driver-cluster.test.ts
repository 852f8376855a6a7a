import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../index";
import { driverKind } from "../../../provider/plugin/kinds/driver";
import { check } from "../../../provider/plugin/resource-calls";
import { fieldAt } from "../../../provider/kubernetes/fields";
import { holdsSecret, plain, secretOutput } from "../../../provider/util/values";
import { assertCode, errorWith } from "../../support/errors";
import { kubeconfigOf } from "../../support/kubeconfig";
import { Lifecycle, printed, wire } from "../../support/lifecycle";
import { driverProvider } from "../../support/providers";
import { beginRun, ctx } from "../../support/run";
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

  const inEast = kubeconfigOf({ server: "https://east.invalid" });
  const both = {
    "current-context": "east",
    clusters: ["east", "west"].map((name) => ({ name, cluster: { server: `https://${name}.invalid` } })),
    contexts: ["east", "west"].map((name) => ({ name, context: { cluster: name } })),
  };
  const inWest = { kubeconfig: JSON.stringify(both), context: "west" };
  const forms: Record<string, (cluster: object) => cosi.DriverArgs> = {
    "s3.service": (cluster) => ({
      s3: { service: { ...service, ...cluster }, credentialsFromSecret: secret },
    }),
    "s3.credentialsFromSecret": (cluster) => ({
      s3: { endpoint, credentialsFromSecret: { ...secret, ...cluster } },
    }),
    "postgres.caFromSecret": (cluster) => ({
      postgres: { host: "db.invalid", credentialsFromEnv: "DB", caFromSecret: { ...secret, ...cluster } },
    }),
    pod: (cluster) => ({ pod: { namespace: "storage", selector: "app=driver", ...cluster } }),
  };
  const drivers = new Lifecycle(driverProvider);

  async function inputsOf(args: cosi.DriverArgs, ofProvider?: k8s.ProviderArgs) {
    const registered = await run(() => {
      const providers = ofProvider ? [new k8s.Provider("mine", ofProvider)] : [];
      new cosi.Driver("store", args, {
        parent: new pulumi.ComponentResource("my:index:App", "app", {}, { providers }),
      });
    });
    return only(registered, "Driver").inputs;
  }

  for (const [input, form] of Object.entries(forms)) {
    it(`takes an object as the secret ${input}.kubeconfig, also in the plugin`, async () => {
      beginRun();
      const urn = "urn:pulumi:test::shop::cosi:index:Driver::store";
      const inPlugin = async (kubeconfig: object) =>
        (await check(ctx, driverKind, urn, {}, { ...form({ kubeconfig }) })).inputs;
      for (const inputs of [
        await inputsOf(form({ kubeconfig: both })),
        await inputsOf(form({ kubeconfig: pulumi.output(both) })),
        await inPlugin(both),
        await inPlugin(secretOutput(both)),
      ]) {
        assert.deepEqual(JSON.parse(String(fieldAt(plain(inputs), ...input.split("."), "kubeconfig"))), both);
        assert.ok(holdsSecret(inputs));
      }
    });

    for (const key of ["kubeconfig", "context"]) {
      it(`rejects an empty or missing ${input}.${key}, unless the Driver already uses that cluster`, async () => {
        const rejected = errorWith("AmbiguousCluster", "Driver store", `${input}.${key}`);
        for (const value of ["", pulumi.output(undefined)]) {
          beginRun();
          ctx.clusters.useStackConfig({ kubeconfig: inEast });
          pulumi.runtime.setAllConfig({ "kubernetes:kubeconfig": inEast });
          const args = form({ [key]: value });
          const inputs = wire(await inputsOf(args, inWest));
          await assert.rejects(drivers.check({}, inputs), rejected);
          await assert.rejects(drivers.check(wire(await inputsOf(form(inWest))), inputs), rejected);

          const { inputs: stored } = await drivers.check({}, { ...inputs, __clusterConflicts: undefined });
          const lines = await printed(async () => {
            assert.deepEqual((await drivers.check(stored, inputs)).inputs, stored);
          });
          assertCode(lines.join(), "AmbiguousCluster");
          assert.deepEqual(
            (await drivers.check({}, wire(await inputsOf(args, { kubeconfig: inEast })))).failures,
            [],
          );

          pulumi.runtime.setConfig("pulumi:disable-default-providers", '["kubernetes"]');
          await assert.rejects(drivers.check({}, wire(await inputsOf(args))), rejected);
        }
      });
    }
  }
});
