import assert from "node:assert/strict";
import { requireSecretCreatable } from "../../../../provider/kubernetes/dry-run";
import { KubernetesClient } from "../../../../provider/kubernetes/client";
import { RejectedError } from "../../../../provider/kubernetes/kubernetes-error";
import { secretKind } from "../../../../provider/kubernetes/object";
import { ObjectStorageFixture } from "../../../support/models/objectstorage/fixture";
import { deniedText, deny } from "../../../support/faults/denying-policy";
import { fillQuota } from "../../../support/faults/quota";
import { assertSucceeded } from "../../../support/program-stack";
import { asNobody, cluster, newNamespace } from "../../../support/kubernetes/shared-cluster";
import { openTransport } from "../../../../provider/kubernetes/transport";
import { beginRun, ctx } from "../../../support/run";

describe("a cluster that rejects new Secrets (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(120_000);
  let fixture: ObjectStorageFixture;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
  });

  after(() => fixture.stop());

  beforeEach(() => {
    fixture.reset();
    beginRun();
  });

  it("issues no key while the quota is exhausted, and up completes once quota is available", async () => {
    const created = await fixture.stack();
    const lift = await fillQuota(fixture.cluster.client, created.namespace);
    for (let attempt = 1; attempt <= 2; attempt += 1) {
      const { stoppedAt, message } = await created.stack.up();
      assert.equal(stoppedAt, "access", message);
      assert.match(
        message,
        /^\[KubernetesRejected\] .*dry run.*create Secret \S+\/rw-creds: 403 Forbidden: /,
      );
      assert.match(message, /exceeded quota: full.*raise the quota/);
      assert.deepEqual(fixture.driver.rpcs(), ["create"]);
    }
    await lift();
    assertSucceeded(await created.stack.up());
    assert.deepEqual(fixture.driver.rpcs(), ["create", "grant"]);
    await fixture.assertBound(created);
    // An existing Secret needs no additional quota.
    const full = await fillQuota(fixture.cluster.client, created.namespace);
    assertSucceeded(await created.stack.up());
    assertSucceeded(await created.stack.destroy());
    await full();
    await fixture.assertNothingLeft(created);
  });

  it("reports a policy denial when the actual Secret is written, and does not lose the key", async () => {
    const created = await fixture.stack();
    const reference = { namespace: created.namespace, name: "rw-creds" };
    const lift = await deny(fixture.cluster.client, "CREATE", secretKind, reference);
    try {
      const { stoppedAt, message } = await created.stack.up();
      assert.equal(stoppedAt, "Secret", message);
      assert.ok(message.includes(deniedText), message);
    } finally {
      await lift();
    }
    assertSucceeded(await created.stack.up());
    assert.deepEqual(fixture.driver.rpcs(), ["create", "grant"]);
    await fixture.assertBound(created);
    assertSucceeded(await created.stack.destroy());
    await fixture.assertNothingLeft(created);
  });

  it("rejects a user without permission", async () => {
    const kube = await cluster();
    const nobody = await KubernetesClient.open(await openTransport(ctx.log, asNobody(kube), undefined));
    await assert.rejects(
      requireSecretCreatable(nobody, { namespace: "default", name: "rw-creds" }),
      (error) =>
        error instanceof RejectedError &&
        error.message.includes('User "nobody" cannot create resource "secrets"'),
    );
  });

  it("checks once per namespace and run, and again after a rejection", async () => {
    const kube = await cluster();
    const namespaces = [await newNamespace(kube), await newNamespace(kube)];
    const asked: string[] = [];
    const connect = async (): Promise<KubernetesClient> => {
      const client = await ctx.clusters.connect({ kubeconfig: kube.kubeconfig });
      const create = client.create.bind(client);
      client.create = (kind, object, options) => {
        if (options?.dryRun === true) asked.push(object.metadata.namespace ?? "");
        return create(kind, object, options);
      };
      return client;
    };
    let client = await connect();
    const ask = (): Promise<unknown> =>
      Promise.all(
        namespaces.flatMap((namespace) =>
          ["a", "b", "c"].map((name) => requireSecretCreatable(client, { namespace, name })),
        ),
      );
    await ask();
    await ask();
    assert.deepEqual(asked, namespaces);
    beginRun();
    client = await connect();
    const [namespace = ""] = namespaces;
    const lift = await fillQuota(kube.client, namespace);
    await assert.rejects(ask(), RejectedError);
    await lift();
    await ask();
    assert.equal(asked.filter((each) => each === namespace).length, 3);
  });
});
