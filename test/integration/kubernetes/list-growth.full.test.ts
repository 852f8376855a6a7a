import assert from "node:assert/strict";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { kindOf } from "../../../provider/kubernetes/crd";
import { defineCrd, object, string } from "../../../provider/kubernetes/crd-schema";
import { customResourceDefinitionKind, type KubernetesKind } from "../../../provider/kubernetes/object";
import { requireNoForeignAccess } from "../../../provider/models/claimed/claim-accesses";
import { objectBucketClaimKind, objectBucketKind } from "../../../provider/models/objectbucket/kinds";
import { api } from "../../../provider/models/objectstorage-v1alpha1/api";
import { bucketAccessKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import {
  createCrd,
  waitUntilEstablished,
} from "../../../provider/resources/kubernetes/custom-resource-definitions";
import { errorWith } from "../../support/errors";
import { ClusterProxy } from "../../support/faults/cluster-proxy";
import { Lifecycle } from "../../support/lifecycle";
import { claimInputs } from "../../support/models/objectbucket/sample-objects";
import { installObjectBuckets } from "../../support/models/objectbucket/workflow";
import { claimProvider } from "../../support/providers";
import { ctx } from "../../support/run";
import { cluster, newNamespace, stackId, type Cluster } from "../../support/kubernetes/shared-cluster";
import { createOwned, installDefinitions, owner } from "../../support/models/objectstorage/objects";

describe("the lists that safety checks read", function () {
  this.timeout(240_000);
  let kube: Cluster;
  let proxy: ClusterProxy;
  let client: KubernetesClient;
  const stack = { owner, kubernetes: { stackId } };

  before(async () => {
    kube = await cluster();
    await Promise.all([installDefinitions(kube), installObjectBuckets(kube)]);
    proxy = await ClusterProxy.start(kube);
    client = await ctx.clusters.connect({ kubeconfig: proxy.api.kubeconfig });
  });

  after(() => proxy.stop());

  /** Runs an action for each of `count` names, eight at a time as Pulumi does on two cores. */
  async function forEach(count: number, action: (name: string) => Promise<unknown>): Promise<void> {
    const names = Array.from({ length: count }, (_, index) => `claim-${String(index).padStart(3, "0")}`);
    const work = async () => {
      for (let name = names.pop(); name !== undefined; name = names.pop()) await action(name);
    };
    await Promise.all(Array.from({ length: 8 }, work));
  }

  async function assertLinear(run: (count: number, namespace: string) => Promise<void>): Promise<void> {
    const bytes: number[] = [];
    for (const count of [30, 300]) {
      proxy.api.listedBytes = 0;
      await run(count, await newNamespace(kube));
      bytes.push(proxy.api.listedBytes);
    }
    const [few = 0, many = 0] = bytes;
    assert.ok(few > 0 && many <= 12 * few, `${few} bytes for 30 claims, ${many} for 300`);
  }

  const access = (namespace: string, name: string, bucketClaimName: string) => ({
    namespace,
    name,
    spec: { bucketClaimName, bucketAccessClassName: "keys", credentialsSecretName: name },
  });

  it("grow linearly when claims are deleted", async () => {
    await assertLinear(async (count, namespace) => {
      await forEach(count, (name) => createOwned(kube, bucketAccessKind, access(namespace, name, name)));
      await forEach(count, async (name) => {
        const found = await requireNoForeignAccess(ctx, client, api, { namespace, name }, stack, "claim");
        assert.deepEqual(
          found.map(({ metadata }) => metadata.name),
          [name],
        );
        await kube.client.delete(bucketAccessKind, { namespace, name });
      });
    });
  });

  it("show an access that was created after the previous check", async () => {
    const claim = { namespace: await newNamespace(kube), name: "photos" };
    const check = () => requireNoForeignAccess(ctx, client, api, claim, stack, "claim");
    assert.deepEqual(await check(), []);
    await createOwned(kube, bucketAccessKind, {
      ...access(claim.namespace, "theirs", "photos"),
      annotations: {},
    });
    await assert.rejects(check(), errorWith("BucketInUse", "theirs"));
  });

  describe("for object bucket claims with bucketName", () => {
    const claims = new Lifecycle(claimProvider);

    function create(namespace: string, name: string, bucketName: string) {
      const kubernetes = { kubeconfig: proxy.api.kubeconfig, stackId };
      return claims.create(claimInputs(namespace, name, { kubernetes, bucketName }));
    }

    it("grow linearly when claims are created", async () => {
      await assertLinear(async (count, namespace) => {
        await forEach(count, (name) => create(namespace, name, `${namespace}-${name}`));
        // Other test files list these kinds.
        await forEach(count, async (name) => {
          await kube.client.patch(
            objectBucketClaimKind,
            { namespace, name },
            { metadata: { finalizers: null } },
          );
          await kube.client.delete(objectBucketClaimKind, { namespace, name });
        });
      });
    });

    it("show an ObjectBucket of either dialect", async () => {
      const namespace = await newNamespace(kube);
      for (const dialect of ["rook", "design"]) {
        const name = `${namespace}-${dialect}`;
        const endpoint = { bucketName: name };
        const fields = dialect === "rook" ? { endpoint } : { connection: { endpoint } };
        const spec = { storageClassName: `gold-${namespace}`, ...fields };
        await createOwned(kube, objectBucketKind, { name, spec, annotations: {} });
        await assert.rejects(create(namespace, dialect, name), errorWith("BucketInUse", name));
        await kube.client.delete(objectBucketKind, { name });
      }
    });
  });

  for (const selectable of [["spec.one", "spec.two"], ["spec.one"], undefined]) {
    it(`have the same objects if the CRD's selectable fields are ${selectable?.join(" and ") ?? "absent"}`, async () => {
      const group = `with-${selectable?.length ?? 0}.example.com`;
      const kind: KubernetesKind = { apiVersion: `${group}/v1`, kind: "Thing", plural: "things" };
      const fields = { spec: object({ one: string("One."), two: string("Two.") }) };
      const crd = defineCrd(group, {
        kind,
        scope: "Cluster",
        fields,
        columns: [],
        ...(selectable && { selectable }),
      });
      await createCrd(kube.client, crd, owner);
      await waitUntilEstablished(kube.client, crd);
      const value = "a,b=c\\d";
      const specs = {
        first: { one: value },
        second: { two: value },
        both: { one: value, two: value },
        other: { one: "a" },
      };
      for (const [name, spec] of Object.entries(specs)) await createOwned(kube, kindOf(crd), { name, spec });
      const found = await client.listByField(kind, ["spec.one", "spec.two"], value);
      assert.deepEqual(found.map(({ metadata }) => metadata.name).sort(), ["both", "first", "second"]);
      await kube.client.delete(customResourceDefinitionKind, crd.metadata);
    });
  }
});
