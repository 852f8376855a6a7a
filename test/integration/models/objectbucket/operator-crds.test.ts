import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import {
  customResourceDefinitionKind,
  namespaceKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import {
  modelName,
  objectBucketClaimKind,
  objectBucketKind,
} from "../../../../provider/models/objectbucket/kinds";
import { startControlPlane } from "../../../../tools/local/control-plane";
import type { ControlPlane } from "../../../../tools/local/control-plane-access";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/program-stack";
import { Lifecycle } from "../../../support/lifecycle";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";
import { stackId, type Cluster } from "../../../support/kubernetes/shared-cluster";
import { owner } from "../../../support/models/objectstorage/objects";
import { ctx } from "../../../support/run";
import { customResourceDefinitionsProvider as definitionsProvider } from "../../../support/providers";

/** The CRDs that operators install, with fewer ObjectBucket fields or different phases. */
function definition(
  names: { readonly kind: string; readonly plural: string },
  scope: "Cluster" | "Namespaced",
  properties: object,
  phase: object,
): KubernetesObject {
  const { kind, plural } = names;
  return {
    metadata: { name: `${plural}.objectbucket.io` },
    spec: {
      group: "objectbucket.io",
      scope,
      names: { kind, plural, singular: kind.toLowerCase(), listKind: `${kind}List` },
      versions: [
        {
          name: "v1alpha1",
          served: true,
          storage: true,
          subresources: { status: {} },
          schema: {
            openAPIV3Schema: {
              type: "object",
              properties: {
                spec: { type: "object", properties },
                status: { type: "object", properties: { phase: { type: "string", ...phase } } },
              },
            },
          },
        },
      ],
    },
  };
}

const text = { type: "string" };
const open = { type: "object", "x-kubernetes-preserve-unknown-fields": true };
const claimFields = {
  storageClassName: text,
  bucketName: text,
  generateBucketName: text,
  objectBucketName: text,
  additionalConfig: open,
};

describe("object bucket claims with an operator's CRDs installed", function () {
  this.timeout(180_000);
  let plane: ControlPlane;
  let cluster: Cluster;
  let harness: ClaimHarness;
  const generation = async (plural: string): Promise<unknown> => {
    const found = await cluster.client.get(customResourceDefinitionKind, {
      name: `${plural}.objectbucket.io`,
    });
    assert.ok(found);
    return [found.metadata.uid, (found.metadata as { generation?: number }).generation];
  };

  before(async () => {
    plane = await startControlPlane({ controllerManager: false });
    const target = { kubeconfig: plane.kubeconfig, stackId };
    cluster = {
      target,
      client: await ctx.clusters.connect(target),
      server: plane.server,
      kubeconfig: await readFile(plane.kubeconfig, "utf8"),
    };
    const { client } = cluster;
    await client.create(namespaceKind, { metadata: { name: "shop" } });
    const phases = { enum: ["Pending", "Bound", "Released", "Failed"] };
    for (const wanted of [
      definition(objectBucketClaimKind, "Namespaced", claimFields, phases),
      // The claim reference exists, but all its fields are pruned.
      definition(
        objectBucketKind,
        "Cluster",
        {
          storageClassName: text,
          reclaimPolicy: text,
          claimRef: { type: "object" },
          endpoint: open,
          additionalState: open,
        },
        {},
      ),
    ])
      await client.create(customResourceDefinitionKind, wanted);
    harness = await ClaimHarness.start({ cluster, namespace: "shop" });
  });

  after(async () => {
    await harness.stop();
    await plane.stop();
  });

  it("uses the CRDs unchanged and does not delete them [OBC-013] [OBC-018]", async () => {
    const before = [await generation("objectbuckets"), await generation("objectbucketclaims")];
    const installed = new Lifecycle(definitionsProvider);
    const inputs = { kubernetes: cluster.target, model: modelName, owner, removeCrds: true };
    const { outputs } = await installed.create(inputs);
    assert.deepEqual(outputs["created"], []);
    await installed.delete(outputs);
    assert.deepEqual([await generation("objectbuckets"), await generation("objectbucketclaims")], before);
  });

  it("stores a pruned claim reference in an ObjectBucket annotation, warns once, and finds it on deletion [OBC-018]", async () => {
    const stack = await harness.stack("photos");
    const upResult = await stack.up();
    assertSucceeded(upResult);
    const told = upResult.warnings.filter((line) => line.includes("pulumi-cosi/claim-ref"));
    assert.equal(told.length, 1);
    const found = await cluster.client.get(objectBucketKind, { name: "obc-shop-photos" });
    assert.ok(found);
    assert.deepEqual((found["spec"] as Record<string, unknown>)["claimRef"], {});
    assert.match(found.metadata.annotations?.["pulumi-cosi/claim-ref"] ?? "", /"name":"photos".*"uid":"/);
    const again = await stack.refresh();
    assertSucceeded(again);
    assertSucceeded(await stack.up());
    assert.deepEqual(harness.driver.rpcs(), ["create", "grant"]);
    assertSucceeded(await stack.destroy());
    for (const kind of [objectBucketKind, objectBucketClaimKind])
      assert.deepEqual(await cluster.client.list(kind), []);
  });

  it("rejects phases that the CRDs do not allow, before any call [OBC-095]", async () => {
    harness.driver.forget();
    const stack = await harness.stack("lower", { claim: { dialect: "seed" } });
    const { message } = await stack.up();
    assertCode(
      message,
      "UnusableCrd",
      "objectbucketclaims.objectbucket.io",
      "Pending, Bound, Released, Failed",
    );
    assert.deepEqual(harness.driver.rpcs(), []);
  });

  it("rejects the design document's fields if they are pruned, before any call [OBC-028]", async () => {
    const { client } = cluster;
    await client.delete(customResourceDefinitionKind, { name: "objectbucketclaims.objectbucket.io" });
    for (;;) {
      try {
        await client.create(
          customResourceDefinitionKind,
          definition(objectBucketClaimKind, "Namespaced", claimFields, {}),
        );
        break;
      } catch {
        // Its deletion takes the server a moment.
      }
    }
    const stack = await harness.stack("fields", { claim: { dialect: "seed" } });
    const { message } = await stack.up();
    assertCode(message, "UnusableCrd", "spec.connection", "objectbuckets.objectbucket.io");
    assert.deepEqual(harness.driver.rpcs(), []);
  });
});
