import assert from "node:assert/strict";
import { secretKind } from "../../../provider/kubernetes/object";
import { bucketAccessKind, finalizers } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { accessLifecycle } from "../../../provider/resources/model-registry";
import { ctx } from "../../support/run";
import { cluster, newNamespace, type Cluster } from "../../support/kubernetes/shared-cluster";
import {
  accessTo,
  claimedBucket,
  finalizersOf,
  installDefinitions,
} from "../../support/models/objectstorage/objects";

describe("a Secret written by a killed run and missing from the state", function () {
  this.timeout(120_000);
  let kube: Cluster;
  let namespace: string;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
    namespace = await newNamespace(kube);
  });

  /** Sets up an access and its Secret, whose owner has this UID. @returns the finalizers after the revoke. */
  async function revokedWithSecretOf(name: string, ownerUid?: string): Promise<string[] | undefined> {
    const objects = await accessTo(kube, await claimedBucket(kube, namespace, `of-${name}`), name);
    const { apiVersion, kind } = bucketAccessKind;
    await kube.client.create(secretKind, {
      metadata: {
        namespace,
        name: objects.secretName,
        finalizers: [finalizers.secret],
        ownerReferences: [{ apiVersion, kind, name, uid: ownerUid ?? objects.access.uid, controller: true }],
      },
    });
    await accessLifecycle(ctx, objects).revoked({ name: "ba", accountId: "account" });
    return finalizersOf(kube, secretKind, { namespace, name: objects.secretName });
  }

  it("loses its finalizer when its access is revoked, so it is deleted with its owner", async () => {
    assert.deepEqual(await revokedWithSecretOf("ours"), []);
  });

  it("keeps its finalizer if it belongs to another access", async () => {
    const other = "00000000-0000-4000-8000-000000000000";
    assert.deepEqual(await revokedWithSecretOf("theirs", other), [finalizers.secret]);
  });
});
