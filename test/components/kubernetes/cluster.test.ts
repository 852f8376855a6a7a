import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { DependencyProviderResource } from "@pulumi/pulumi/resource";
import * as cosi from "../../../index";
import { outputWith } from "../../../provider/pulumi/sdk-workarounds";
import { createProvider } from "../../../provider/resources/kubernetes/app-secret";
import { holdsSecret, isSecretOutput, plain, readRecord } from "../../../provider/util/values";
import { withEnvironment } from "../../support/environment";
import { assertCode, errorWith } from "../../support/errors";
import { kubeconfigOf } from "../../support/kubeconfig";
import { Lifecycle, printed, wire } from "../../support/lifecycle";
import { customResourceDefinitionsProvider } from "../../support/providers";
import { beginRun, inCurrentRun } from "../../support/run";
import { only, run, type Registered } from "../objectstorage/mocks";

const namespace = "shop";
const east = kubeconfigOf({ server: "https://east.invalid" });
const west = kubeconfigOf({ server: "https://west.invalid" });

const westObject = JSON.parse(west) as object;
/** Passes the compiler as the `Output<any>` of a cluster or a StackReference does. */
const untyped = (value: unknown) => pulumi.output(value) as pulumi.Output<string>;
const unknown = () => outputWith(pulumi.runtime.unknownValue, false, []) as pulumi.Output<string>;
const reference = "urn:pulumi:test::shop::pulumi:providers:kubernetes::mine::id";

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

  const withObject: Record<string, () => unknown> = {
    "its provider": () => newBucket({}, withProvider({ kubeconfig: untyped(westObject) })),
    "an argument": () => newBucket({ kubeconfig: westObject }),
    "an output": () => newBucket({ kubeconfig: untyped(westObject) }),
    "an argument with an output inside": () =>
      newBucket({ kubeconfig: { ...westObject, "current-context": untyped("test") } }),
  };
  for (const [title, program] of Object.entries(withObject)) {
    it(`is that of a kubeconfig object from ${title}, which stays secret`, async () => {
      const registered = await run(program);
      assert.deepEqual(JSON.parse(String(connectionOf(secretOf(registered))[0])), westObject);
      const own = registered.filter(({ name }) => name !== "mine");
      const visible = JSON.stringify(own, (_key, value: unknown) => (isSecretOutput(value) ? null : value));
      assert.doesNotMatch(visible, /very-secret-token/);
    });
  }

  it("has one installation for one kubeconfig object", async () => {
    const output = untyped(westObject);
    for (const kubeconfig of [() => output, () => ({ ...westObject })]) {
      const registered = await run(() => {
        cosi.objectstorage.install({ kubeconfig: kubeconfig() });
        new cosi.objectstorage.BucketClass("gold", { driver: newDriver(), kubeconfig: kubeconfig() });
      });
      const crds = only(registered, "CustomResourceDefinitions");
      assert.deepEqual(JSON.parse(String(connectionOf(crds)[0])), westObject);
      assert.ok(holdsSecret(only(registered, "kubernetes").inputs["kubeconfig"]));
    }
  });

  it("rejects a setting that it does not understand, but no unknown one", async () => {
    const invalid = [
      ["kubeconfig", [west]],
      ["kubeconfig", 1],
      ["context", {}],
      ["context", false],
      ["cluster", {}],
      ["clusterIdentifier", []],
    ] as const;
    for (const [key, value] of invalid) {
      await assert.rejects(
        run(() => newBucket({}, withProvider({ [key]: untyped(value) }))),
        errorWith("InvalidArgument", `provider mine: ${key} must be`),
      );
      await run(() => newBucket({}, withProvider({ [key]: unknown() })), { preview: true });
    }
    for (const key of ["kubeconfig", "context"])
      await assert.rejects(
        run(() => newBucket({ [key]: untyped([]) })),
        errorWith("InvalidArgument", `AppBucket photos: ${key} must be`),
      );
  });

  it("is the stack's for custom resources too, if its kubeconfig resolves to nothing", async () => {
    pulumi.runtime.setConfig("kubernetes:context", "test");
    const registered = await run(
      () =>
        new cosi.objectstorage.BucketClass("gold", { driver: newDriver(), kubeconfig: untyped(undefined) }),
    );
    const { kubeconfig, context } = only(registered, "kubernetes").inputs;
    assert.deepEqual([plain(kubeconfig), holdsSecret(kubeconfig), context], [east, true, "test"]);
  });

  it("leaves the kubeconfig of its custom resources unset if its provider has none", async () => {
    pulumi.runtime.setAllConfig({});
    const registered = await run(
      () =>
        new cosi.objectstorage.BucketClass(
          "gold",
          { driver: newDriver() },
          withProvider({ kubeconfig: "", context: "blue" }),
        ),
    );
    const { inputs } = only(
      registered.filter(({ name }) => name === "objectstorage"),
      "kubernetes",
    );
    assert.deepEqual([inputs["kubeconfig"], inputs["context"]], [undefined, "blue"]);
  });

  it("ignores the stack's settings if the provider has only a context", () =>
    withEnvironment({ KUBECONFIG: "" }, async () => {
      const registered = await run(() => newBucket({}, withProvider({ context: "blue" })));
      assert.deepEqual(connectionOf(secretOf(registered)), ["~/.kube/config", "blue"]);
    }));

  it("is not taken from a provider that is only a reference, or has an unsupported setting", async () => {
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
  const disabling =
    (name: string, program: () => unknown = () => newBucket({})) =>
    () => {
      pulumi.runtime.setAllConfig({ "pulumi:disable-default-providers": JSON.stringify([name]) });
      program();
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
  const accessTo = (bucket: cosi.AppBucket, args: object = {}) =>
    new cosi.AppBucketAccess("photos", { bucket, ...args });
  for (const key of ["kubeconfig", "context"]) {
    for (const [state, value] of Object.entries({ empty: "", missing: untyped(undefined) })) {
      const args = { [key]: value };
      const besides = {
        "a provider": () => newBucket(args, withProvider({ kubeconfig: west })),
        "a provider with only another context": () => {
          const both = {
            ...westObject,
            clusters: ["east", "west"].map((name) => ({
              name,
              cluster: { server: `https://${name}.invalid` },
            })),
            contexts: ["east", "west"].map((name) => ({ name, context: { cluster: name } })),
            "current-context": "east",
          };
          newBucket(args, withProvider({ kubeconfig: JSON.stringify(both), context: "west" }));
        },
        "a provider with a cluster": () =>
          newBucket(args, withProvider({ kubeconfig: east, cluster: "west" })),
        "a provider that is only a reference": () =>
          newBucket(args, { providers: { kubernetes: new DependencyProviderResource(reference) } }),
        "its bucket's cluster": () => accessTo(newBucket({ kubeconfig: west }, {}, "data"), args),
        "a disabled default provider": disabling("kubernetes", () => newBucket(args)),
        "a disabled default provider, in its bucket": disabling("*", () =>
          accessTo(newBucket(args, {}, "data")),
        ),
      };
      for (const [other, program] of Object.entries(besides))
        conflicts[`its ${key} is ${state} beside ${other}`] = [program, `${key} is empty`];
    }
  }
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

  it("installs no CRDs in the cluster to which a missing kubeconfig leads", async () => {
    const kubeconfig = untyped(undefined);
    for (const program of [
      () =>
        new cosi.objectstorage.BucketClass(
          "gold",
          { driver: newDriver(), kubeconfig: null as never },
          withProvider({ kubeconfig: west }),
        ),
      () =>
        new cosi.objectstorage.BucketClass(
          "gold",
          { driver: newDriver(), kubeconfig },
          withProvider({ kubeconfig: west }),
        ),
      disabling("kubernetes", () => {
        cosi.objectstorage.install({ kubeconfig });
      }),
    ]) {
      const { inputs } = only(await run(program), "CustomResourceDefinitions");
      await assert.rejects(
        new Lifecycle(customResourceDefinitionsProvider).check({}, wire(inputs)),
        errorWith("AmbiguousCluster", "kubeconfig is empty"),
      );
    }
  });

  it("accepts an empty setting that changes no cluster, and an unknown one", async () => {
    for (const program of [
      () => newBucket({ kubeconfig: "" }),
      () => newBucket({ kubeconfig: "" }, withProvider({ kubeconfig: east })),
      () => newBucket({ kubeconfig: untyped(east), context: "" }, withProvider({ kubeconfig: west })),
      () => newBucket({ kubeconfig: unknown() }, withProvider({ kubeconfig: west })),
      () => accessTo(newBucket({ kubeconfig: east }, {}, "data"), { context: "" }),
    ])
      assert.equal((await secretInputs(program, true))["__clusterConflict"], undefined);
  });

  it("is compared in a preview, where the provider has no outputs for unset settings", async () => {
    const registered = await run(contextAlone(west), { preview: true });
    assert.match(JSON.stringify(only(registered, "Bucket").inputs["__clusterConflict"]), /west\.invalid/);
  });

  it("is accepted if the provider leads to the same server, or a preview cannot compare them yet", async () => {
    for (const form of [inherited, contextAlone]) {
      for (const [kubeconfig, preview] of [
        [east.replaceAll('"test"', '"renamed"'), false],
        [unknown(), true],
        ["/missing/kubeconfig", true],
      ] as const) {
        assert.equal((await secretInputs(form(kubeconfig), preview))["__clusterConflict"], undefined);
      }
    }
  });
});
