import assert from "node:assert/strict";
import { requireSecretCreatable } from "../../../../provider/kubernetes/dry-run";
import { KubernetesClient } from "../../../../provider/kubernetes/client";
import { RejectedError } from "../../../../provider/kubernetes/kubernetes-error";
import { secretKind } from "../../../../provider/kubernetes/object";
import { ClaimWorld } from "../../../support/models/objectstorage/world";
import { deniedText, deny } from "../../../support/faults/denying-policy";
import { fillQuota } from "../../../support/faults/quota";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { asNobody, cluster, newNamespace } from "../../../support/kubernetes/shared-cluster";
import { openTransport } from "../../../../provider/kubernetes/transport";
import { beginRun, ctx } from "../../../support/run";

describe("a cluster that rejects new Secrets (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(120_000);
  let world: ClaimWorld;

  before(async () => {
    world = await ClaimWorld.start();
  });

  after(() => world.stop());

  beforeEach(() => {
    world.reset();
    beginRun();
  });

  it("issues no key while the quota is exhausted, and up completes once quota is available", async () => {
    const fixture = await world.stack();
    const lift = await fillQuota(world.cluster.client, fixture.namespace);
    for (let attempt = 1; attempt <= 2; attempt += 1) {
      const { stoppedAt, message } = await fixture.stack.up();
      assert.equal(stoppedAt, "access", message);
      assert.match(
        message,
        /^\[KubernetesRejected\] .*dry run.*create Secret \S+\/rw-creds: 403 Forbidden: /,
      );
      assert.match(message, /exceeded quota: full.*raise the quota/);
      assert.deepEqual(world.driver.rpcs(), ["create"]);
    }
    await lift();
    assertSucceeded(await fixture.stack.up());
    assert.deepEqual(world.driver.rpcs(), ["create", "grant"]);
    await world.assertBound(fixture);
    // An existing Secret needs no additional quota.
    const full = await fillQuota(world.cluster.client, fixture.namespace);
    assertSucceeded(await fixture.stack.up());
    assertSucceeded(await fixture.stack.destroy());
    await full();
    await world.assertNothingLeft(fixture);
  });

  it("reports a policy denial when the actual Secret is written, and does not lose the key", async () => {
    const fixture = await world.stack();
    const reference = { namespace: fixture.namespace, name: "rw-creds" };
    const lift = await deny(world.cluster.client, "CREATE", secretKind, reference);
    try {
      const { stoppedAt, message } = await fixture.stack.up();
      assert.equal(stoppedAt, "Secret", message);
      assert.ok(message.includes(deniedText), message);
    } finally {
      await lift();
    }
    assertSucceeded(await fixture.stack.up());
    assert.deepEqual(world.driver.rpcs(), ["create", "grant"]);
    await world.assertBound(fixture);
    assertSucceeded(await fixture.stack.destroy());
    await world.assertNothingLeft(fixture);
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
