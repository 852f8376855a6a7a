import assert from "node:assert/strict";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { customResourceDefinitionKind } from "../../../../provider/kubernetes/object";
import { crds } from "../../../../provider/models/objectbucket/crds";
import { modelName, objectBucketClaimKind } from "../../../../provider/models/objectbucket/kinds";
import { startControlPlane } from "../../../../tools/local/control-plane";
import type { ControlPlane } from "../../../../tools/local/control-plane-access";
import { errorWith } from "../../../support/errors";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { owner } from "../../../support/models/objectstorage/objects";
import { ctx } from "../../../support/run";
import { customResourceDefinitionsProvider as provider } from "../../../support/providers";

const claims = "objectbucketclaims.objectbucket.io";
const buckets = "objectbuckets.objectbucket.io";

describe("the object bucket claim CRDs on a server without CRDs", function () {
  this.timeout(180_000);
  const installed = new Lifecycle(provider);
  let plane: ControlPlane;
  let client: KubernetesClient;

  // One server per test, because deleting a newly established CRD sometimes takes minutes.
  beforeEach(async () => {
    plane = await startControlPlane({ controllerManager: false });
    client = await ctx.clusters.connect({ kubeconfig: plane.kubeconfig });
  });

  afterEach(() => plane.stop());

  const inputs = (changes: Properties = {}): Properties => ({
    kubernetes: { kubeconfig: plane.kubeconfig },
    model: modelName,
    owner,
    ...changes,
  });
  /** Only the name and UID of the existing CRDs, because their status changes asynchronously. */
  const present = async (): Promise<[name: string, uid: string][]> =>
    (await client.list(customResourceDefinitionKind))
      .map(({ metadata }): [string, string] => [metadata.name, metadata.uid ?? ""])
      .filter(([name]) => name.endsWith(".objectbucket.io"))
      .sort();
  const names = async (): Promise<string[]> => (await present()).map(([name]) => name);

  it("are installed by the first up and retained on destroy [OBC-013]", async () => {
    assert.deepEqual(await names(), []);
    const { outputs } = await installed.create(inputs());
    assert.deepEqual(await names(), [claims, buckets]);
    const before = await present();
    await installed.delete(outputs);
    assert.deepEqual(await present(), before);
  });

  it("are deleted with removeCrds unless a foreign claim exists, which is reported [OBC-013]", async () => {
    const { outputs } = await installed.create(inputs({ removeCrds: true }));
    const foreign = { namespace: "default", name: "of-others" };
    await client.create(objectBucketClaimKind, { metadata: foreign, spec: { storageClassName: "theirs" } });
    await assert.rejects(
      installed.delete(outputs),
      errorWith("ObjectConflict", "removeCrds", "ObjectBucketClaim default/of-others"),
    );
    assert.deepEqual(await names(), [claims, buckets]);
    await client.delete(objectBucketClaimKind, foreign);
    await installed.delete(outputs);
    assert.deepEqual(await names(), []);
  });

  it("are deleted with removeCrds only if this stack created them [OBC-013]", async () => {
    const theirs = crds.find(({ metadata }) => metadata.name === claims);
    assert.ok(theirs !== undefined);
    await client.create(customResourceDefinitionKind, theirs);
    const before = await present();
    const { outputs } = await installed.create(inputs({ removeCrds: true }));
    assert.deepEqual(await names(), [claims, buckets]);
    await installed.delete(outputs);
    assert.deepEqual(await present(), before);
  });
});
