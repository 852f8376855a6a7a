import assert from "node:assert/strict";
import { secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { newNamespace } from "../../../support/kubernetes/shared-cluster";
import { kinds, specOf } from "../../../support/models/cosi-2020-07/crds";
import { Fixture202007 } from "../../../support/models/cosi-2020-07/fixture";
import { objectKeys, type Tenant } from "../../../support/models/cosi-2020-07/tenant";
import { assertInOrder } from "../../../support/models/in-order";
import { Timeline } from "../../../support/models/timeline";

describe("the lifecycle of a bucket request and its access (COSI proposal of 2020-07-08)", function () {
  this.timeout(180_000);
  const parameters = { tier: "gold", region: "eu-1", "cosi.io/note": "kept" };
  let fixture: Fixture202007;
  let tenant: Tenant;
  let otherNamespace: string;
  let events: string[];
  /** The objects after `up`. */
  let request: KubernetesObject, bucket: KubernetesObject;
  let accessRequest: KubernetesObject, access: KubernetesObject;
  /** The objects' finalizers during each RPC. */
  const during: Record<string, readonly string[]> = {};

  const statusEvents = (object = "") =>
    events.filter((event) => event.startsWith(object) && event.includes(" status "));
  const phasesOf = (object: string) =>
    statusEvents(`${object} `)
      .map((event) => /"phase":"(\w+)"/.exec(event)?.[1])
      .filter((phase, index, all) => phase !== all[index - 1]);

  before(async () => {
    fixture = await Fixture202007.start();
    const { cluster, driver } = fixture;
    tenant = await fixture.tenant();
    otherNamespace = await newNamespace(cluster);
    const timeline = await Timeline.start(cluster.client, cluster.target.kubeconfig ?? "", tenant.namespace, [
      ...objectKeys.map((key) => ({ kind: kinds[key], namespaced: key.endsWith("Request") })),
      { kind: secretKind, namespaced: true },
    ]);
    await timeline.whenWatchable();
    driver.on("received", async ({ rpc }) => {
      await timeline.mark(`RPC ${rpc}`);
      const finalizers = await Promise.all(objectKeys.map((key) => tenant.finalizers(key)));
      during[rpc] = finalizers.map((each) => each?.join() ?? "none");
      return undefined;
    });
    const additionalPermittedNamespaces = [{ name: otherNamespace }];
    await tenant.up({
      bucketClass: { anonymousAccessMode: "ro", additionalPermittedNamespaces, parameters },
      request: { bucketPrefix: "yosemite-photos-" },
      accessClass: {
        parameters: { role: "writer" },
        policyActions: { allow: ["*", "s3:Get"], deny: ["s3:Put"] },
      },
    });
    const get = async (key: (typeof objectKeys)[number]) =>
      (await tenant.get(key)) ?? assert.fail(`no ${key}`);
    [request, bucket] = [await get("bucketRequest"), await get("bucket")];
    [accessRequest, access] = [await get("bucketAccessRequest"), await get("bucketAccess")];
    await tenant.destroy();
    // Other tests have cluster-scoped objects too.
    const isOwn = (event: string) =>
      !/^Bucket(Access)? /.test(event) || event.includes(`-${tenant.namespace} `);
    events = (await timeline.texts()).filter(isOwn);
  });

  after(() => fixture.stop());

  it("requests a bucket named from the prefix and the request's UID, and records the response [K07-023]", () => {
    const bucketName = `yosemite-photos-${request.metadata.uid}`;
    const { create, grant } = fixture.driver.requests();
    assert.deepEqual(fixture.driver.rpcs(), ["create", "grant", "revoke", "delete"]);
    assert.deepEqual([create[0]?.bucketName, grant[0]?.bucketName], [bucketName, bucketName]);
    assert.equal(create[0]?.accessMode, 1);
    assert.deepEqual(specOf(bucket)["protocol"], {
      protocolSignature: "s3",
      s3: { bucketName, region: "eu-1" },
    });
  });

  it("names the Bucket after the request, and copies only the class's fields [K07-034] [K07-054] [K07-057] [K07-058]", () => {
    const { permittedNamespaces, protocol, bindings, ...copied } = specOf(bucket);
    assert.equal(bucket.metadata.name, `bucket-photos-${tenant.namespace}`);
    assert.deepEqual(copied, {
      provisioner: fixture.provisioner,
      releasePolicy: "Delete",
      anonymousAccessMode: "ro",
      bucketClassName: `gold-${tenant.namespace}`,
      parameters,
    });
    assert.ok(Array.isArray(permittedNamespaces) && protocol !== undefined && Array.isArray(bindings));
  });

  it("permits the namespaces of the class, and the request's own, each with its UID [K07-044] [K07-045] [K07-055]", async () => {
    assert.deepEqual(specOf(bucket)["permittedNamespaces"], [
      await fixture.permitted(otherNamespace),
      await fixture.permitted(tenant.namespace),
    ]);
  });

  it("labels all four objects with the provisioner, and writes no binding label [K07-015] [K07-043]", () => {
    for (const { metadata } of [request, bucket, accessRequest, access]) {
      assert.equal(metadata.labels?.["cosi.io/provisioner"], "default-rgw.example.com", metadata.name);
    }
    assert.deepEqual(Object.keys(bucket.metadata.labels ?? {}), ["cosi.io/provisioner"]);
  });

  it("holds the finalizer on all objects involved in a running call [K07-016]", () => {
    const own = "cosi.io/finalizer";
    const [ofBucket, ofAccess] = [
      [own, own, "none", "none"],
      [own, own, own, own],
    ];
    assert.deepEqual(during, { create: ofBucket, grant: ofAccess, revoke: ofAccess, delete: ofBucket });
  });

  it("creates one BucketAccess from the fields of the request and the class [K07-070] [K07-071]", () => {
    assert.deepEqual(specOf(access), {
      bucketAccessRequestName: "web",
      bucketAccessRequestNamespace: tenant.namespace,
      accessSecretName: `bucketaccess-web-${tenant.namespace}`,
      provisioner: fixture.provisioner,
      parameters: { role: "writer" },
    });
  });

  it("sends the policy actions unchanged [K07-077]", () => {
    const permissions = fixture.driver.requests().grant[0]?.permissions;
    assert.deepEqual([permissions?.get("allow"), permissions?.get("deny")], ["*,s3:Get", "s3:Put"]);
  });

  it("records the results on the requests and the bindings on the Bucket [K07-042] [K07-068]", () => {
    assert.equal(specOf(request)["bucketInstanceName"], tenant.bucketName);
    assert.equal(specOf(accessRequest)["bucketAccessName"], tenant.accessName);
    assert.deepEqual(specOf(bucket)["bindings"], [`${tenant.accessName}:${tenant.namespace}/photos`]);
  });

  it("writes each request, then its Bucket or BucketAccess, then calls the driver [K07-079] [K07-080] [K07-082]", () => {
    assertInOrder(
      events,
      "BucketRequest photos +finalizer",
      'BucketRequest photos status {"phase":"Creating"}',
      `Bucket ${tenant.bucketName} added`,
      `Bucket ${tenant.bucketName} status {"message":"the bucket is being created","phase":"Creating"}`,
      "RPC create",
      `Bucket ${tenant.bucketName} status {"message":"the bucket is there; no access is bound to it","phase":"Creating"}`,
      "BucketAccessRequest web +finalizer",
      'BucketAccessRequest web status {"phase":"Pending"}',
      `BucketAccess ${tenant.accessName} added`,
      "RPC grant",
    );
  });

  it("sets Bound on all four objects last, after the Secret exists", () => {
    const secret = events.indexOf("Secret web-creds added");
    const bound = events.flatMap((event, index) => (event.includes('"phase":"Bound"') ? [index] : []));
    assert.equal(bound.length, 4);
    assert.ok(secret >= 0 && bound.every((index) => index > secret), events.join("\n"));
  });

  it("deletes in the proposal's order: Secrets, Revoke, binding, access, Delete, Bucket, request [K07-091]", () => {
    const object = `Bucket ${tenant.bucketName}`;
    assertInOrder(
      events.slice(events.findLastIndex((event) => event.includes('"phase":"Bound"'))),
      'BucketAccessRequest web status {"phase":"Deleting"}',
      "Secret web-creds deleted",
      "RPC revoke",
      `${object} spec changed`,
      `BucketAccess ${tenant.accessName} deleted`,
      "BucketAccessRequest web deleted",
      `${object} status {"message":"the backend's bucket is being deleted","phase":"Deleting"}`,
      'BucketRequest photos status {"phase":"Deleting"}',
      "RPC delete",
      `${object} status {"message":"the backend's bucket is deleted","phase":"Deleted"}`,
      `${object} -finalizer`,
      `${object} deleted`,
      "BucketRequest photos deleted",
    );
  });

  it("takes the requests and the Bucket through their phases [K07-105] [K07-107] [K07-109]", () => {
    // Both return to Creating when the access is deleted.
    const phases = ["Creating", "Bound", "Creating", "Deleting", "Deleted"];
    assert.deepEqual([phasesOf("BucketRequest"), phasesOf("Bucket")], [phases, phases]);
    assert.deepEqual(phasesOf("BucketAccessRequest"), ["Pending", "Bound", "Deleting"]);
  });

  it("gives a reason and no credential in each status message; a BucketRequest has no message [K07-051]", () => {
    assert.match(statusEvents().join("\n"), /"message":"the bucket is being created"/);
    assert.doesNotMatch(statusEvents().join("\n"), /s3cr3t|AK-bucketaccess|message.*"phase":"Bound"/);
    assert.doesNotMatch(statusEvents("BucketRequest").join("\n"), /message/);
  });

  it("leaves no object, Secret, bucket or account", () =>
    fixture.assertNothingLeft({
      stack: tenant.stack,
      namespace: tenant.namespace,
      driverNamespace: tenant.namespace,
    }));
});
