import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { assertCode } from "../../support/errors";
import { useNamespaceStack } from "../../support/kubernetes/namespace-stack";
import { languageVariables } from "../../support/programs/languages/project";

describe("a default Kubernetes provider that gets another address", function () {
  this.timeout(600_000);
  const world = useNamespaceStack(() => languageVariables("yaml"));
  const up = ["up", "--yes", "--skip-preview"];

  /** Changes the address without a preview, and follows the advice until the provider has an identifier. */
  async function repairAndContinue(namespace: string, change?: () => void): Promise<void> {
    const stack = world.stack();
    world.configure(world.kubeconfig("127.0.0.1"));
    await stack.succeed(up);
    const before = await world.objects(namespace);
    change?.();
    world.configure(world.kubeconfig("localhost"));
    const error = await stack.fail(up);
    assertCode(error, "ProviderReplaced", "awaits its deletion");
    await world.repair(error);
    world.configure(world.kubeconfig("localhost"), "test");
    assert.doesNotMatch(await stack.succeed(up), /replaced/);
    assert.deepEqual(await world.objects(namespace), before);
  }

  it("keeps a literal namespace if the plugin's version changes too", async () => {
    const body = 'new cosi.AppBucket("photos", { namespace: "literal", driver });';
    world.write("literal", "const opts = {};", body);
    await repairAndContinue("literal", () => {
      world.write("literal", `const opts = ${world.newVersion()};`, body);
    });
  });

  it("keeps the namespace of a YAML program", async () => {
    const metadata = { namespace: "${space.metadata.name}", name: "data" };
    const resources = {
      space: { type: "kubernetes:core/v1:Namespace", properties: { metadata: { name: "yaml" } } },
      data: {
        type: "kubernetes:core/v1:PersistentVolumeClaim",
        properties: {
          metadata: { ...metadata, annotations: { "pulumi.com/skipAwait": "true" } },
          spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
        },
      },
      store: {
        type: "cosi:Driver",
        properties: { s3: { endpoint: world.endpoint(), credentialsFromEnv: "STORE" } },
      },
      photos: {
        type: "cosi:AppBucket",
        properties: { namespace: metadata.namespace, driver: "${store.reference}" },
      },
    };
    const plugins = { providers: [{ name: "cosi", path: "node_modules/.bin" }] };
    const project = JSON.stringify({ name: "program", runtime: "yaml", plugins, resources });
    fs.writeFileSync(path.join(world.stack().folder, "Pulumi.yaml"), project);
    await repairAndContinue("yaml");
  });

  it("keeps the namespace of a claim in the revert of an update without a preview", async () => {
    const stack = world.stack();
    const body = `const bucketClass = new cosi.objectstorage.BucketClass("gold", { driver });
new cosi.objectstorage.BucketClaim("files", { namespace, bucketClass, protocols: ["S3"] });`;
    world.write("claims", "const opts = {};", body);
    world.configure(world.kubeconfig("127.0.0.1"));
    await stack.succeed(up);
    const before = await world.objects("claims");
    world.configure(world.kubeconfig("localhost"));
    assertCode(await stack.fail(up), "ClusterChanged");
    world.configure(world.kubeconfig("127.0.0.1"));
    const revert = await stack.run(up);
    // The first update may have stopped before it reached the namespace.
    if (revert.code !== 0) {
      assertCode(revert.text, "ProviderReplaced", "awaits its deletion");
      await world.repair(revert.text);
    }
    world.configure(world.kubeconfig("127.0.0.1"), "test");
    await stack.succeed(up);
    world.configure(world.kubeconfig("localhost"), "test");
    assert.doesNotMatch(await stack.succeed(up), /replaced|deleted/);
    assert.deepEqual(await world.objects("claims"), before);
  });
});
