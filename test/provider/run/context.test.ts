import assert from "node:assert/strict";
import { createRequire } from "node:module";
import type { CompleteProvider } from "../../../provider/pulumi/hosted";
import { ownershipAnnotations } from "../../../provider/kubernetes/ownership";
import { RunContext } from "../../../provider/run/context";

describe("RunContext", () => {
  it("is shared by all providers that Pulumi loads from the state", async () => {
    const load = createRequire(__filename);
    const { processContext } = load("pulumi-cosi/provider/run/process-context") as {
      processContext: RunContext;
    };
    const manifest = load("pulumi-cosi/package.json") as { exports: object };
    const providers = Object.keys(manifest.exports)
      .filter((entry) => /^\.\/provider\/(?!\*|driver\/process)/.test(entry))
      .flatMap(
        (entry) =>
          (load(`pulumi-cosi${entry.slice(1)}`) as { provider?: CompleteProvider<object, object> })
            .provider ?? [],
      );
    assert.ok(providers.length >= 23);
    for (const [index, provider] of providers.entries()) {
      const stack = { owner: `acme/shop/${index}`, kubernetes: { stackId: "id", kubeconfig: "{}" } };
      const object = { metadata: { name: "photos", annotations: ownershipAnnotations(stack) } };
      assert.ok(!processContext.identity.owns(object));
      // The stack is recorded before the provider rejects these incomplete inputs.
      await Promise.allSettled([provider.check({}, stack)]);
      assert.ok(processContext.identity.owns(object));
    }
  });

  it("does not share secrets with another run", () => {
    const [first, second] = [new RunContext(), new RunContext()];
    first.log.secrets.remember("hunter2-key");
    assert.equal(first.log.secrets.apply("hunter2-key"), "[secret]");
    assert.equal(second.log.secrets.apply("hunter2-key"), "hunter2-key");
  });

  it("distinguishes objects by API group, but not by version", () => {
    const { objectWriters } = new RunContext();
    const gold = (apiVersion: string, resource: string) => ({
      kind: { apiVersion, kind: "BucketClass", plural: "bucketclasses" },
      name: "gold",
      resource,
    });
    assert.equal(objectWriters.problemOf(gold("objectstorage.k8s.io/v1alpha1", "a")), undefined);
    assert.equal(objectWriters.problemOf(gold("cosi.io/v1alpha1", "b")), undefined);
    assert.ok(objectWriters.writes(gold("cosi.io/v1alpha1", "b")));
    assert.match(objectWriters.problemOf(gold("cosi.io/v1alpha2", "c")) ?? "", /"b".*"c"/);
  });
});
