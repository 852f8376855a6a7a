import assert from "node:assert/strict";
import { revokeSentAnnotation } from "../../../../provider/lifecycle/pending-operation";
import { customResourceDefinitionsProvider as definitions } from "../../../support/providers";
import { secretKind } from "../../../../provider/kubernetes/object";
import { accountsAnnotation } from "../../../../provider/lifecycle/account-record";
import {
  accountAnnotation,
  modelName,
  objectBucketClaimKind,
} from "../../../../provider/models/objectbucket/kinds";
import { accessLifecycle } from "../../../../provider/resources/model-registry";
import { ctx } from "../../../support/run";
import { cluster, newNamespace, type Cluster } from "../../../support/kubernetes/shared-cluster";
import { createOwned, ownerAnnotations, owner } from "../../../support/models/objectstorage/objects";

describe("a claim's account that is in use", function () {
  this.timeout(120_000);
  let kube: Cluster;

  before(async () => {
    kube = await cluster();
    await definitions.create({ kubernetes: kube.target, model: modelName, owner });
  });

  it("is not revoked during a pending grant while the Secret holds its keys, but is once the Secret is deleted", async () => {
    const namespace = await newNamespace(kube);
    const since = new Date().toISOString();
    const records = [
      { name: "first", account: "u-1", state: "retiring", since },
      { name: "second", state: "granting", since },
    ];
    const { metadata } = await createOwned(kube, objectBucketClaimKind, {
      namespace,
      name: "photos",
      spec: { storageClassName: "gold" },
      annotations: {
        ...ownerAnnotations,
        [accountAnnotation]: "u-1",
        [accountsAnnotation]: JSON.stringify(records),
      },
    });
    const { apiVersion, kind } = objectBucketClaimKind;
    const ownerReferences = [{ apiVersion, kind, name: "photos", uid: metadata.uid }];
    const secret = { namespace, name: "photos" };
    const stringData = { AWS_SECRET_ACCESS_KEY: "s3cr3t" };
    await kube.client.create(secretKind, { metadata: { ...secret, ownerReferences }, stringData });

    const lifecycle = accessLifecycle(ctx, {
      model: modelName,
      kubernetes: kube.target,
      access: { namespace, name: "photos", uid: metadata.uid },
      bucket: { name: "obc-photos", uid: "" },
      claim: { namespace, name: "photos" },
      secretName: "photos",
    });
    const containsCredentials = (values: readonly string[]): boolean => values.includes("s3cr3t");
    const account = { name: "first", accountId: "u-1", containsCredentials };
    await assert.rejects(
      lifecycle.beforeRevoke(account),
      /\[SecretNotRotated\] Account u-1 .*Secret .*photos/,
    );
    const isMarked = async (): Promise<boolean> => {
      const found = await kube.client.get(objectBucketClaimKind, secret);
      return found?.metadata.annotations?.[revokeSentAnnotation] !== undefined;
    };
    assert.equal(await isMarked(), false);

    await kube.client.delete(secretKind, secret);
    assert.deepEqual(await lifecycle.beforeRevoke(account), { earlierAttempt: false });
    assert.equal(await isMarked(), true);
  });
});
