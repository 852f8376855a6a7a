import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { requireNamespace } from "../../../../provider/kubernetes/missing-namespace";
import { namespaceKind, secretKind } from "../../../../provider/kubernetes/object";
import { errorWith } from "../../../support/errors";
import { Lifecycle } from "../../../support/lifecycle";
import { bucketAccessProvider, bucketProvider } from "../../../support/providers";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";
import { asNobody, cluster, newNamespace, type Cluster } from "../../../support/kubernetes/shared-cluster";

describe("the cluster and namespace of an AppBucket's Secret", function () {
  this.timeout(120_000);
  const [bucket, access] = [new Lifecycle(bucketProvider), new Lifecycle(bucketAccessProvider)];
  const missing = errorWith("KubernetesRejected", "nowhere", "Create the namespace");
  let kube: Cluster;
  let driver: StoringDriver;
  let logged: string[];

  const inputs = (__secretTarget: object) => ({
    driver: {
      endpoint: driver.fake.endpoint,
      contract: "cosi.v1alpha1",
      driverName: "fake.example.com",
      seed: "s",
    },
    logicalName: "photos",
    __secretTarget,
  });

  beforeEach(async () => {
    beginRun();
    logged = [];
    ctx.log.redirect((line) => logged.push(line));
    kube = await cluster();
    driver = await new StoringDriver().start();
  });
  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  it("are not contacted by check, and not stored", async () => {
    const checked = await bucket.check({}, inputs({ kubeconfig: "/missing/kubeconfig", namespace: "shop" }));
    assert.deepEqual(checked.failures, []);
    assert.doesNotMatch(JSON.stringify(checked.inputs), /kubeconfig|shop/);
  });

  it("fail a bucket and an access before any driver call if the kubeconfig is missing", async () => {
    const given = inputs({ kubeconfig: "/missing/kubeconfig", namespace: "shop" });
    await assert.rejects(bucket.create(given), errorWith("InvalidKubeconfig"));
    const ofAccess = { ...given, logicalName: "backup", bucketName: "photos", bucketId: "photos" };
    await assert.rejects(access.create(ofAccess), errorWith("InvalidKubeconfig"));
    assert.deepEqual(driver.fake.paths(), []);
  });

  it("delay the bucket until a namespace that is created in parallel exists", async () => {
    const created = bucket.create(inputs({ kubeconfig: kube.kubeconfig, namespace: "late" }));
    while (logged.length === 0) await sleep(20);
    assert.match(logged.join(), /^Namespace late does not exist\. Waiting/);
    assert.deepEqual(driver.fake.paths(), []);
    await kube.client.create(namespaceKind, { metadata: { name: "late" } });
    assert.equal(typeof (await created).outputs["bucketId"], "string");
  });

  it("advise creating a namespace that does not appear", async () => {
    await assert.rejects(requireNamespace(ctx.log, kube.client, "nowhere", 0), missing);
    await assert.rejects(
      kube.client.create(secretKind, { metadata: { namespace: "nowhere", name: "a" } }),
      missing,
    );
  });

  it("do not stop a caller that may not read namespaces", async () => {
    await bucket.create(inputs({ kubeconfig: asNobody(kube), namespace: await newNamespace(kube) }));
    assert.deepEqual(logged, []);
  });

  it("are checked by a dry run for a caller that may only create Secrets", async () => {
    const apiGroup = "rbac.authorization.k8s.io";
    const kindOf = (kind: string) => ({
      apiVersion: `${apiGroup}/v1`,
      kind,
      plural: `${kind.toLowerCase()}s`,
    });
    const name = "secret-writer";
    const rules = [{ apiGroups: [""], resources: ["secrets"], verbs: ["create"] }];
    await kube.client.create(kindOf("ClusterRole"), { metadata: { name }, rules });
    await kube.client.create(kindOf("ClusterRoleBinding"), {
      metadata: { name },
      roleRef: { apiGroup, kind: "ClusterRole", name },
      subjects: [{ apiGroup, kind: "User", name }],
    });
    const client = await ctx.clusters.connect({
      kubeconfig: asNobody(kube).replace('"nobody"', `"${name}"`),
    });
    const namespace = await newNamespace(kube);
    // The binding takes effect asynchronously.
    const probe = { metadata: { namespace, name } };
    while (!(await client.create(secretKind, probe, { dryRun: true }).catch(() => undefined)))
      await sleep(20);
    await requireNamespace(ctx.log, client, namespace, 0);
    assert.deepEqual(await kube.client.list(secretKind, { namespace }), []);
    await assert.rejects(requireNamespace(ctx.log, client, "nowhere", 0), missing);
  });
});
