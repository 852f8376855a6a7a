import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { install, type InstallArgs } from "../../../components/objectstorage";
import { run } from "../objectstorage/mocks";
import { errorWith } from "../../support/errors";

/** Name of the shared resources of each cluster, by kubeconfig. */
async function names(...clusters: InstallArgs[]): Promise<Record<string, string>> {
  const registered = await run(() => {
    for (const cluster of clusters) install(cluster);
  });
  const providers = registered.filter(({ type }) => type === "pulumi:providers:kubernetes");
  const definitions = registered.filter(({ type }) => type.endsWith(":CustomResourceDefinitions"));
  assert.deepEqual(definitions.map(({ name }) => name).sort(), providers.map(({ name }) => name).sort());
  return Object.fromEntries(providers.map(({ name, inputs }) => [String(inputs["kubeconfig"]), name]));
}

describe("names of the resources that a cluster's components share", () => {
  const [a, b, c] = [{ kubeconfig: "a" }, { kubeconfig: "b", context: "blue" }, { kubeconfig: "c" }];
  const pinned = { ...b, resourceName: "objectstorage-blue" };

  it("keep the released defaults, also when one of them is pinned", async () => {
    const released = { a: "objectstorage", b: "objectstorage-blue", c: "objectstorage-3" };
    assert.deepEqual(await names(a, b, c), released);
    assert.deepEqual(await names(a, pinned, c), released);
  });

  it("do not depend on the position with resourceName", async () => {
    assert.deepEqual(await names(pinned), { b: "objectstorage-blue" });
  });

  it("differ for kubeconfigs with the same context", async () => {
    assert.deepEqual(await names(...[a, b, c].map((cluster) => ({ ...cluster, context: "default" }))), {
      a: "objectstorage",
      b: "objectstorage-default",
      c: "objectstorage-default-3",
    });
  });

  it("reject a duplicate, empty or computed resourceName", async () => {
    await assert.rejects(
      names(a, { ...b, resourceName: "objectstorage" }),
      errorWith("InvalidArgument", '"objectstorage"', "two clusters"),
    );
    await assert.rejects(
      names({ resourceName: "" }),
      errorWith("InvalidArgument", "resourceName", "non-empty string"),
    );
    await assert.rejects(
      names({ resourceName: pulumi.output("a") as never }),
      errorWith("InvalidArgument", "resourceName", "non-empty string"),
    );
  });
});
