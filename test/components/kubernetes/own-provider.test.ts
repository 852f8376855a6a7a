import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import * as objectstorage from "../../../components/objectstorage";
import { Driver } from "../../../provider/resources/driver/driver";
import { only, run } from "../objectstorage/mocks";

describe("the kubernetes provider of a component's cluster", () => {
  let ofEnvironment: string | undefined;

  beforeEach(() => {
    ofEnvironment = process.env["KUBECONFIG"];
    process.env["KUBECONFIG"] = "/home/somebody/kubeconfig";
  });

  afterEach(() => {
    if (ofEnvironment === undefined) delete process.env["KUBECONFIG"];
    else process.env["KUBECONFIG"] = ofEnvironment;
    pulumi.runtime.setAllConfig({});
  });

  const makeClass = (cluster: objectstorage.ClusterArgs) =>
    run(() => {
      const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
      new objectstorage.BucketClass("gold", { driver, ...cluster });
    });
  const providerOf = async (cluster: objectstorage.ClusterArgs) => {
    const registered = await makeClass(cluster);
    const [provider, ...others] = registered.filter(({ type }) => type === "pulumi:providers:kubernetes");
    assert.deepEqual(others, []);
    const { kubeconfig, context, clusterIdentifier } = provider?.inputs ?? {};
    const { kubernetes } = only(registered, "CustomResourceDefinitions").inputs;
    return { provider: { kubeconfig, context, clusterIdentifier }, kubernetes };
  };
  const clusterIdentifier = "pulumi-cosi";

  it("has the component's settings and a cluster identifier, so that CA renewal replaces nothing", async () => {
    assert.deepEqual(await providerOf({ kubeconfig: "path/of/a", context: "blue" }), {
      provider: { kubeconfig: "path/of/a", context: "blue", clusterIdentifier },
      kubernetes: { kubeconfig: "path/of/a", context: "blue" },
    });
  });

  it("combines a context with the stack's kubeconfig, as dynamic resources do", async () => {
    pulumi.runtime.setAllConfig({ "kubernetes:kubeconfig": "path/of/stack", "kubernetes:context": "green" });
    const { provider } = await providerOf({ context: "blue" });
    assert.deepEqual(provider, { kubeconfig: "path/of/stack", context: "blue", clusterIdentifier });
  });

  it("stores nothing from the environment in the state", async () => {
    const { provider } = await providerOf({ context: "blue" });
    assert.deepEqual(provider, { kubeconfig: undefined, context: "blue", clusterIdentifier });
  });

  it("is omitted without cluster settings, and settings that redirect the default provider are rejected", async () => {
    const registered = await makeClass({});
    assert.deepEqual(
      registered.filter(({ type }) => type === "pulumi:providers:kubernetes"),
      [],
    );
    const elsewhere = { "kubernetes:cluster": "b", "kubernetes:renderYamlToDirectory": "rendered" };
    pulumi.runtime.setAllConfig(elsewhere);
    await providerOf({ kubeconfig: "path/of/a" });
    for (const [key, value] of Object.entries(elsewhere)) {
      pulumi.runtime.setAllConfig({ [key]: value });
      await assert.rejects(
        makeClass({}),
        /\[InvalidArgument\] objectstorage: .*kubernetes:(cluster|renderYamlToDirectory)/,
      );
    }
  });
});
