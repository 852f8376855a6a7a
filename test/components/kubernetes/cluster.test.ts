import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { DependencyProviderResource } from "@pulumi/pulumi/resource";
import * as cosi from "../../../index";
import { outputWith } from "../../../provider/pulumi/sdk-workarounds";
import { createProvider } from "../../../provider/resources/kubernetes/app-secret";
import { holdsSecret, plain, readRecord } from "../../../provider/util/values";
import { withEnvironment } from "../../support/environment";
import { assertCode, errorWith } from "../../support/errors";
import { kubeconfigOf } from "../../support/kubeconfig";
import { Lifecycle, printed, wire } from "../../support/lifecycle";
import { beginRun, inCurrentRun } from "../../support/run";
import { only, run, type Registered } from "../objectstorage/mocks";

const namespace = "shop";
const east = kubeconfigOf({ server: "https://east.invalid" });
const west = kubeconfigOf({ server: "https://west.invalid" });

const newDriver = () => new cosi.Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
const withProvider = (args: k8s.ProviderArgs, name = "mine") => ({ provider: new k8s.Provider(name, args) });

function newBucket(
  args: Partial<cosi.AppBucketArgs>,
  opts?: pulumi.ComponentResourceOptions,
  name = "photos",
) {
  return new cosi.AppBucket(name, { namespace, driver: newDriver(), ...args }, opts);
}

function secretOf(registered: readonly Registered[]): Registered {
  return only(
    registered.filter(({ name }) => name === "photos"),
    "Secret",
  );
}

function connectionOf({ inputs }: Registered): unknown[] {
  const { kubeconfig, context } = readRecord(plain(inputs["kubernetes"]));
  return [kubeconfig, context];
}

describe("the cluster of a component", () => {
  const secret = new Lifecycle(inCurrentRun(createProvider));
  const secretInputs = async (program: () => unknown, preview = false) =>
    wire(secretOf(await run(program, { preview })).inputs);

  beforeEach(() => {
    beginRun();
    pulumi.runtime.setAllConfig({ "kubernetes:kubeconfig": east });
  });
  afterEach(() => {
    pulumi.runtime.setAllConfig({});
  });

  const toWest: Record<string, () => unknown> = {
    "its provider": () => newBucket({}, withProvider({ kubeconfig: west })),
    "its parent's provider": () => {
      const parent = new pulumi.ComponentResource(
        "my:index:App",
        "app",
        {},
        withProvider({ kubeconfig: west }),
      );
      newBucket({}, { parent });
    },
    "its kubeconfig, despite a provider": () =>
      newBucket({ kubeconfig: west }, withProvider({ kubeconfig: east })),
    "its bucket's provider": () =>
      new cosi.AppBucketAccess("photos", {
        bucket: newBucket({}, withProvider({ kubeconfig: west }), "data"),
      }),
    "its provider, despite its bucket's": () => {
      const bucket = newBucket({}, withProvider({ kubeconfig: east }, "east"), "data");
      new cosi.AppBucketAccess("photos", { bucket }, withProvider({ kubeconfig: west }));
    },
    "its provider, with a class": () =>
      new cosi.AppBucket(
        "photos",
        { namespace, storageClassName: "gold" },
        withProvider({ kubeconfig: west }),
      ),
  };
  for (const [title, program] of Object.entries(toWest)) {
    it(`is that of ${title}`, async () => {
      const registered = secretOf(await run(program));
      assert.deepEqual(connectionOf(registered), [west, undefined]);
      assert.ok(holdsSecret(registered.inputs["kubernetes"]));
    });
  }

  it("ignores the stack's settings if the provider has only a context", () =>
    withEnvironment({ KUBECONFIG: "" }, async () => {
      const registered = await run(() => newBucket({}, withProvider({ context: "blue" })));
      assert.deepEqual(connectionOf(secretOf(registered)), ["~/.kube/config", "blue"]);
    }));

  it("is not taken from a provider that is only a reference, or has an unsupported setting", async () => {
    const reference = "urn:pulumi:test::shop::pulumi:providers:kubernetes::mine::id";
    await assert.rejects(
      run(() => newBucket({}, { providers: { kubernetes: new DependencyProviderResource(reference) } })),
      errorWith("InvalidArgument", "Set kubeconfig or context"),
    );
    for (const key of ["cluster", "renderYamlToDirectory"]) {
      await assert.rejects(
        run(() => newBucket({}, withProvider({ kubeconfig: west, [key]: "other" }))),
        errorWith("InvalidArgument", "AppBucket photos", key),
      );
    }
  });

  it("gets the options of an install with the same provider, and never silently misses them", async () => {
    const program = (passesProvider: boolean) => () => {
      const opts = withProvider({ kubeconfig: west });
      cosi.objectstorage.install({ removeCrds: true }, passesProvider ? opts : {});
      new cosi.objectstorage.BucketClass("gold", { driver: newDriver() }, opts);
    };
    const crds = only(await run(program(true)), "CustomResourceDefinitions");
    assert.deepEqual([crds.inputs["removeCrds"], ...connectionOf(crds)], [true, west, undefined]);
    await assert.rejects(run(program(false)), errorWith("InvalidArgument", "install(args, { provider })"));
  });

  const inherited = (kubeconfig: pulumi.Input<string>) => () =>
    new cosi.AppBucketAccess(
      "photos",
      { bucket: newBucket({ kubeconfig: east }, {}, "data") },
      withProvider({ kubeconfig }),
    );
  const contextAlone = (kubeconfig: pulumi.Input<string>) => () =>
    newBucket({ context: "test" }, withProvider({ kubeconfig }));
  const disabling = (name: string) => () => {
    pulumi.runtime.setAllConfig({ "pulumi:disable-default-providers": JSON.stringify([name]) });
    newBucket({});
  };

  const conflicts: Record<string, [program: () => unknown, text: string]> = {
    "its bucket's kubeconfig leads elsewhere": [inherited(west), "west.invalid"],
    "its context leads elsewhere": [contextAlone(west), "west.invalid"],
    "a proxy leads elsewhere": [
      inherited(
        kubeconfigOf({ server: "https://east.invalid", "proxy-url": "http://me:password@proxy.invalid" }),
      ),
      "through proxy.invalid",
    ],
    "the provider's kubeconfig is missing": [inherited("/missing/kubeconfig"), "cannot be compared"],
    "the default provider is disabled": [disabling("kubernetes"), "disable-default-providers"],
    "all default providers are disabled": [disabling("*"), "disable-default-providers"],
  };
  for (const [title, [program, text]] of Object.entries(conflicts)) {
    it(`is rejected for a new Secret, and kept for an existing one, if ${title}`, async () => {
      const inputs = await secretInputs(program);
      await assert.rejects(secret.check({}, inputs), errorWith("AmbiguousCluster", "photos", text));
      const { inputs: stored } = await secret.check({}, { ...inputs, __clusterConflict: undefined });
      const lines = await printed(async () => {
        assert.deepEqual((await secret.check(stored, inputs)).inputs, stored);
        // The second check of a replacement.
        await secret.check({}, inputs);
      });
      assertCode(lines.join(), "AmbiguousCluster", text);
    });
  }

  it("is compared in a preview, where the provider has no outputs for unset settings", async () => {
    const registered = await run(contextAlone(west), { preview: true });
    assert.match(JSON.stringify(only(registered, "Bucket").inputs["__clusterConflict"]), /west\.invalid/);
  });

  it("is accepted if the provider leads to the same server, or a preview cannot compare them yet", async () => {
    const unknown = outputWith(pulumi.runtime.unknownValue, false, []) as pulumi.Output<string>;
    for (const form of [inherited, contextAlone]) {
      for (const [kubeconfig, preview] of [
        [east.replaceAll('"test"', '"renamed"'), false],
        [unknown, true],
        ["/missing/kubeconfig", true],
      ] as const) {
        assert.equal((await secretInputs(form(kubeconfig), preview))["__clusterConflict"], undefined);
      }
    }
  });
});
