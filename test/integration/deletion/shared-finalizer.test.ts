import assert from "node:assert/strict";
import * as fs from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { removeFinalizers } from "../../../provider/kubernetes/finalizers";
import type { AccessLifecycle } from "../../../provider/lifecycle/access-lifecycle";
import {
  bucketAccessKind,
  bucketKind,
  finalizers,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { accessLifecycle, bucketLifecycle } from "../../../provider/resources/model-registry";
import { ClusterProxy } from "../../support/faults/cluster-proxy";
import { ctx } from "../../support/run";
import { cluster, newNamespace, stackId, type Cluster } from "../../support/kubernetes/shared-cluster";
import {
  accessTo,
  claimedBucket,
  finalizersOf,
  installDefinitions,
} from "../../support/models/objectstorage/objects";

describe("the finalizer that all accesses of a Bucket share (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(120_000);
  const asked = { name: "ba", rotates: false };
  const account = { name: "ba", accountId: "account" };
  const both = [finalizers.bucket, finalizers.bucketInUse];
  let kube: Cluster;
  let proxy: ClusterProxy;
  let objects: Awaited<ReturnType<typeof claimedBucket>>;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
    proxy = await ClusterProxy.start(kube);
  });

  beforeEach(async () => {
    const kubernetes = { kubeconfig: fs.readFileSync(proxy.api.kubeconfig, "utf8"), stackId };
    objects = { ...(await claimedBucket(kube, await newNamespace(kube))), kubernetes };
    const lifecycle = bucketLifecycle(ctx, objects, { driverName: "cosi.example.com" });
    await lifecycle.beforeCreate();
    await lifecycle.created({ bucketId: "id-1" });
  });

  afterEach(() => {
    proxy.api.atRead = () => undefined;
  });

  after(() => proxy.stop());

  async function access(name: string) {
    const about = { ...(await accessTo(kube, objects, name)), kubernetes: objects.kubernetes };
    return { about, lifecycle: accessLifecycle(ctx, about) };
  }

  /** Pauses a revoke after it finds no other granted access. @returns a function that resumes and awaits it. */
  async function held(lifecycle: AccessLifecycle): Promise<() => Promise<void>> {
    const { promise: going, resolve: go } = Promise.withResolvers<undefined>();
    const { promise: there, resolve: arrive } = Promise.withResolvers<undefined>();
    proxy.api.atRead = async (path) => {
      if (!path.endsWith("/bucketaccesses")) return;
      arrive(undefined);
      await going;
    };
    const revoked = lifecycle.revoked(account);
    await there;
    return async () => {
      go(undefined);
      await revoked;
    };
  }

  it("is restored by a grant that saw it, then waited while the last access was revoked [OS1-036]", async () => {
    const last = await access("last");
    await last.lifecycle.beforeGrant(asked);
    await last.lifecycle.granted({ ...account, bucketId: "id-1" });
    const next = await access("next");
    const letGo = await held(last.lifecycle);
    const granting = next.lifecycle.beforeGrant(asked);
    // The reads before the lock take a few milliseconds, and nothing signals when the grant starts waiting.
    await pause(500);
    await letGo();
    await granting;
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), both);
    assert.deepEqual(await finalizersOf(kube, bucketAccessKind, next.about.access), [finalizers.access]);
  });

  it("is restored if another run removed it after this run wrote it [OS1-036]", async () => {
    await (await access("first")).lifecycle.beforeGrant(asked);
    await removeFinalizers(kube.client, bucketKind, objects.bucket, undefined, [finalizers.bucketInUse]);
    await (await access("second")).lifecycle.beforeGrant(asked);
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), both);
  });
});
