import assert from "node:assert/strict";
import { secretKind, serviceAccountKind, type KubernetesKind } from "../../../../provider/kubernetes/object";
import { accessNameOf } from "../../../../provider/models/cosi-2020-07/names";
import {
  lifecycles,
  Steps202007,
  specOf,
  type AccessSteps,
  type RequestSteps,
} from "../../../support/models/cosi-2020-07/steps";
import { printed } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { assertInOrder } from "../../../support/models/in-order";
import { Workflow202007 } from "../../../support/models/cosi-2020-07/workflow";
import { kinds } from "../../../support/models/cosi-2020-07/crds";

describe("the lifecycle of a bucket request and its access (COSI proposal of 2020-07-08)", function () {
  this.timeout(180_000);
  let workflow: Workflow202007;
  let steps: Steps202007;
  let photos: RequestSteps;
  let web: AccessSteps;
  let created: string[];
  let ended: string[];
  /** Objects after the last step of `up`, by kind. */
  let objects: Record<"request" | "bucket" | "accessRequest" | "access", ReturnType<typeof specOf>>;
  let metadata: Awaited<ReturnType<typeof all>>;
  /** The objects as the driver sees them during its calls. */
  const during: Record<string, readonly string[]> = {};

  const find = (kind: KubernetesKind, name: string, namespace?: string) =>
    workflow.cluster.client.get(kind, { name, namespace });
  const all = async () => ({
    request: await find(kinds.bucketRequest, "photos", workflow.namespace),
    bucket: await find(kinds.bucket, photos.bucketName),
    accessRequest: await find(kinds.bucketAccessRequest, "web", workflow.namespace),
    access: await find(kinds.bucketAccess, accessNameOf(web.request)),
  });

  before(async () => {
    workflow = await Workflow202007.start();
    steps = new Steps202007(workflow);
    const extra = await workflow.namespaced();
    workflow.driver.on("received", async ({ rpc }) => {
      const name = `bucket-photos-${workflow.namespace}`;
      const found = [
        await find(kinds.bucketRequest, "photos", workflow.namespace),
        await find(kinds.bucket, name),
        await find(kinds.bucketAccessRequest, "web", workflow.namespace),
        await find(kinds.bucketAccess, `bucketaccess-web-${workflow.namespace}`),
      ];
      during[rpc] = found.map((object) => object?.metadata.finalizers?.join() ?? "none");
      return undefined;
    });
    photos = await steps.create("photos", {
      bucketPrefix: "yosemite-photos-",
      bucketClass: {
        anonymousAccessMode: "ro",
        additionalPermittedNamespaces: [{ name: extra.name }],
        parameters: { tier: "gold", region: "eu-1", "cosi.io/note": "kept" },
      },
    });
    const waiting = await find(kinds.bucket, photos.bucketName);
    assert.deepEqual(waiting?.["status"], {
      phase: "Creating",
      message: "the bucket is there; no access is bound to it",
    });
    web = await steps.grant("web", photos, {
      accessClass: { policyActions: { allow: ["*", "s3:Get"], deny: ["s3:Put"] } },
    });
    metadata = await all();
    objects = {
      request: specOf(metadata.request),
      bucket: specOf(metadata.bucket),
      accessRequest: specOf(metadata.accessRequest),
      access: specOf(metadata.access),
    };
    created = await workflow.timeline.texts();
    await steps.destroyAccess(web);
    await steps.destroyRequest(photos);
    ended = (await workflow.timeline.texts()).slice(created.length);
    assert.equal(objects.bucket["bucketClassName"], `gold-${workflow.namespace}`);
    assert.deepEqual(objects.bucket["permittedNamespaces"], [
      extra,
      { name: workflow.namespace, uid: await workflow.uidOfNamespace(workflow.namespace) },
    ]);
  });

  after(async () => {
    await closeConnections();
    await workflow.stop();
  });

  it("sends one CreateBucket and one Grant, in this order, and then Revoke and DeleteBucket", () => {
    assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "revoke", "delete"]);
  });

  it("requests a bucket named from the prefix and the request's UID, never a placeholder [K07-023]", () => {
    const [create] = workflow.driver.requests().create;
    assert.equal(create?.bucketName, `yosemite-photos-${photos.request.uid}`);
    assert.equal(workflow.driver.requests().grant[0]?.bucketName, create.bucketName);
  });

  it("names the Bucket after request and namespace [K07-034]", () => {
    assert.equal(metadata.bucket?.metadata.name, `bucket-photos-${workflow.namespace}`);
  });

  it("copies only the class's fields to the Bucket [K07-054] [K07-057] [K07-058]", () => {
    const { permittedNamespaces, protocol, bindings, ...copied } = objects.bucket;
    assert.deepEqual(copied, {
      provisioner: workflow.provisioner,
      releasePolicy: "Delete",
      anonymousAccessMode: "ro",
      bucketClassName: `gold-${workflow.namespace}`,
      parameters: { tier: "gold", region: "eu-1", "cosi.io/note": "kept" },
    });
    assert.ok(Array.isArray(permittedNamespaces) && protocol !== undefined && Array.isArray(bindings));
  });

  it("permits the namespaces of the class, and the request's own, each with its UID [K07-044] [K07-045] [K07-055]", async () => {
    const permitted = objects.bucket["permittedNamespaces"] as { name: string; uid: string }[];
    assert.equal(permitted.length, 2);
    for (const { name, uid } of permitted) assert.equal(uid, await workflow.uidOfNamespace(name));
    assert.equal(permitted[1]?.name, workflow.namespace);
  });

  it("sends the anonymous access mode only on create", () => {
    assert.equal(workflow.driver.requests().create[0]?.accessMode, 1);
  });

  it("writes the driver's response to the Bucket's protocol, alongside the requested name", () => {
    assert.deepEqual(objects.bucket["protocol"], {
      protocolSignature: "s3",
      s3: { bucketName: `yosemite-photos-${photos.request.uid}`, region: "eu-1" },
    });
  });

  it("labels all four objects with the provisioner [K07-015]", () => {
    const value = workflow.provisioner.replace("/", "-");
    for (const [kind, object] of Object.entries(metadata)) {
      assert.equal(object?.metadata.labels?.["cosi.io/provisioner"], value, kind);
    }
  });

  it("holds the finalizer on all objects involved in a running call [K07-016]", () => {
    const own = "cosi.io/finalizer";
    assert.deepEqual(during["create"], [own, own, "none", "none"]);
    assert.deepEqual(during["grant"], [own, own, own, own]);
    assert.deepEqual(during["revoke"], [own, own, own, own]);
    assert.deepEqual(during["delete"], [own, own, "none", "none"]);
  });

  it("creates one BucketAccess from the fields of the request and the class [K07-070] [K07-071]", async () => {
    assert.deepEqual(objects.access, {
      bucketAccessRequestName: "web",
      bucketAccessRequestNamespace: workflow.namespace,
      accessSecretName: `bucketaccess-web-${workflow.namespace}`,
      provisioner: workflow.provisioner,
      parameters: { role: "writer" },
    });
    await serviceAccount(workflow, "robot");
    const other = await steps.create("films");
    const access = await steps.grant("bot", other, { serviceAccountName: "robot" });
    const found = await find(kinds.bucketAccess, accessNameOf(access.request));
    assert.deepEqual(specOf(found), {
      bucketAccessRequestName: "bot",
      bucketAccessRequestNamespace: workflow.namespace,
      serviceAccountName: "robot",
      provisioner: workflow.provisioner,
      parameters: { role: "writer" },
    });
    await steps.destroyAccess(access);
    await steps.destroyRequest(other);
  });

  it("sends the policy actions unchanged, and omits unset lists [K07-077]", () => {
    const [first, second] = workflow.driver.requests().grant;
    assert.equal(first?.permissions.get("allow"), "*,s3:Get");
    assert.equal(first.permissions.get("deny"), "s3:Put");
    assert.deepEqual([second?.permissions.has("allow"), second?.permissions.has("deny")], [false, false]);
  });

  it("records the results on the requests and the bindings on the Bucket [K07-042] [K07-068]", () => {
    assert.equal(objects.request["bucketInstanceName"], photos.bucketName);
    assert.equal(objects.accessRequest["bucketAccessName"], accessNameOf(web.request));
    assert.deepEqual(objects.bucket["bindings"], [
      `${accessNameOf(web.request)}:${workflow.namespace}/photos`,
    ]);
  });

  it("writes no binding label [K07-043]", () => {
    assert.deepEqual(Object.keys(metadata.bucket?.metadata.labels ?? {}), ["cosi.io/provisioner"]);
  });

  it("writes each request, then its Bucket or BucketAccess, then calls the driver [K07-079] [K07-080] [K07-082]", () => {
    const { namespace } = workflow;
    assertInOrder(
      created,
      "BucketRequest photos +finalizer",
      'BucketRequest photos status {"phase":"Creating"}',
      `Bucket bucket-photos-${namespace} added`,
      `Bucket bucket-photos-${namespace} status {"message":"the bucket is being created","phase":"Creating"}`,
      "CreateBucket received",
      "CreateBucket done",
      "BucketAccessRequest web +finalizer",
      'BucketAccessRequest web status {"phase":"Pending"}',
      `BucketAccess bucketaccess-web-${namespace} added`,
      "GrantBucketAccess received",
    );
  });

  it("sets Bound on all four objects last, after the Secret exists", () => {
    const secret = created.indexOf("Secret web-creds added");
    const bound = created.flatMap((event, index) => (event.includes('"phase":"Bound"') ? [index] : []));
    assert.equal(bound.length, 4);
    assert.ok(secret >= 0 && bound.every((index) => index > secret), created.join("\n"));
  });

  it("deletes in the proposal's order: Secrets, Revoke, binding, access, Delete, Bucket, request [K07-091]", () => {
    const { namespace } = workflow;
    assertInOrder(
      ended,
      'BucketAccessRequest web status {"phase":"Deleting"}',
      "Secret web-creds deleted",
      "RevokeBucketAccess received",
      `Bucket bucket-photos-${namespace} spec changed`,
      `BucketAccess bucketaccess-web-${namespace} deleted`,
      "BucketAccessRequest web deleted",
      `Bucket bucket-photos-${namespace} status {"message":"the backend's bucket is being deleted","phase":"Deleting"}`,
      'BucketRequest photos status {"phase":"Deleting"}',
      "DeleteBucket received",
      `Bucket bucket-photos-${namespace} status {"message":"the backend's bucket is deleted","phase":"Deleted"}`,
      `Bucket bucket-photos-${namespace} -finalizer`,
      `Bucket bucket-photos-${namespace} deleted`,
      "BucketRequest photos deleted",
    );
  });

  it("takes a request through every phase [K07-105]", () => {
    const phases = [...created, ...ended]
      .filter((event) => event.startsWith("BucketRequest photos status"))
      .map((event) => /"phase":"(\w+)"/.exec(event)?.[1]);
    // The request returns to Creating when its access is deleted.
    assert.deepEqual(phases, ["Creating", "Bound", "Creating", "Deleting", "Deleted"]);
  });

  it("takes a Bucket through every phase except Released [K07-107]", () => {
    const phases = [...created, ...ended]
      .filter((event) => event.startsWith("Bucket ") && event.includes(" status "))
      .map((event) => /"phase":"(\w+)"/.exec(event)?.[1])
      .filter((phase, index, all) => phase !== all[index - 1]);
    assert.deepEqual(phases, ["Creating", "Bound", "Creating", "Deleting", "Deleted"]);
  });

  it("takes an access request through every phase [K07-109]", () => {
    const phases = [...created, ...ended]
      .filter((event) => event.startsWith("BucketAccessRequest web status"))
      .map((event) => /"phase":"(\w+)"/.exec(event)?.[1]);
    assert.deepEqual(phases, ["Pending", "Bound", "Deleting"]);
  });

  it("gives a reason and no credential in each status message; a BucketRequest has no message [K07-051]", () => {
    const statusEvents = [...created, ...ended].filter((event) => event.includes(" status "));
    assert.ok(statusEvents.some((event) => event.includes('"message":"the bucket is being created"')));
    assert.ok(statusEvents.every((event) => !event.includes("s3cr3t") && !event.includes("AK-bucketaccess")));
    assert.ok(
      statusEvents
        .filter((event) => event.startsWith("BucketRequest"))
        .every((event) => !event.includes("message")),
    );
    const bound = statusEvents.filter((event) => event.includes('"phase":"Bound"'));
    assert.ok(
      bound.every((event) => !event.includes("message")),
      bound.join("\n"),
    );
  });

  it("gives a request without an access a bucket, but no grant, Secret or Bound phase [K07-081]", async () => {
    workflow.driver.forget();
    const lone = await steps.create("lone");
    assert.deepEqual(workflow.driver.rpcs(), ["create"]);
    const [request, bucket] = [
      await find(kinds.bucketRequest, "lone", workflow.namespace),
      await find(kinds.bucket, lone.bucketName),
    ];
    assert.deepEqual(request?.["status"], { phase: "Creating" });
    assert.equal(specOf(request)["bucketInstanceName"], undefined);
    assert.deepEqual(bucket?.["status"], {
      phase: "Creating",
      message: "the bucket is there; no access is bound to it",
    });
    assert.deepEqual(specOf(bucket)["bindings"] ?? [], []);
    await steps.destroyRequest(lone);
  });

  it("reports manually deleted objects, does not recreate them, and completes their deletion [K07-103]", async () => {
    const { client } = workflow.cluster;
    const doomed = await steps.create("doomed");
    const access = await steps.grant("doomed", doomed);
    const reference = { namespace: workflow.namespace, name: "doomed" };
    await client.delete(kinds.bucketAccessRequest, reference);
    await client.delete(kinds.bucketRequest, reference);
    await client.delete(kinds.bucket, { name: doomed.bucketName });
    await client.delete(kinds.bucketAccess, { name: accessNameOf(access.request) });
    beginRun();
    const lines = await printed(async () => {
      await lifecycles.request.read(doomed.binding.outputs);
      await lifecycles.bucket.read(doomed.bucket?.outputs ?? {});
      await lifecycles.accessRequest.read({ ...access.binding.outputs });
      await lifecycles.access.read(access.access.outputs);
    });
    for (const kind of ["BucketRequest", "Bucket", "BucketAccess"]) {
      assert.ok(
        lines.some((line) => line.startsWith(`warning: ${kind} `) && line.includes("terminating since")),
        `${kind}\n${lines.join("\n")}`,
      );
    }
    await assert.rejects(
      lifecycles.bucket.update({ ...doomed.bucket?.outputs, bucketId: null }, doomed.bucket?.inputs ?? {}),
      /being deleted/,
    );
    workflow.driver.forget();
    await steps.destroyAccess(access);
    await steps.destroyRequest(doomed);
    assert.deepEqual(workflow.driver.rpcs(), ["revoke", "delete"]);
    assert.equal(await find(kinds.bucket, doomed.bucketName), undefined);
    assert.equal(await find(kinds.bucketRequest, "doomed", workflow.namespace), undefined);
  });

  it("keeps a Secret that is rewritten before its old state entry is deleted, as with --replace", async () => {
    const newlyCreated = await steps.create("anew");
    const access = await steps.grant("anew", newlyCreated);
    const [, copy] = access.secrets;
    assert.ok(copy !== undefined);
    const { uid } = (await find(secretKind, "anew-creds", workflow.namespace))?.metadata ?? {};
    beginRun();
    await lifecycles.secret.create(copy.inputs);
    await lifecycles.secret.delete(copy.outputs);
    assert.equal((await find(secretKind, "anew-creds", workflow.namespace))?.metadata.uid, uid);
    await steps.destroyAccess(access);
    assert.equal(await find(secretKind, "anew-creds", workflow.namespace), undefined);
    await steps.destroyRequest(newlyCreated);
  });

  it("leaves no object, Secret, bucket or account", async () => {
    const left = await Promise.all([
      workflow.cluster.client.list(kinds.bucketRequest, { namespace: workflow.namespace }),
      workflow.cluster.client.list(kinds.bucketAccessRequest, { namespace: workflow.namespace }),
      workflow.cluster.client.list(secretKind, { namespace: workflow.namespace }),
    ]);
    assert.deepEqual(left.flat(), []);
    assert.equal(await find(kinds.bucket, photos.bucketName), undefined);
    assert.deepEqual([workflow.driver.buckets.size, workflow.driver.accounts.size], [0, 0]);
  });
});

async function serviceAccount({ cluster, namespace }: Workflow202007, name: string): Promise<void> {
  await cluster.client.create(serviceAccountKind, { metadata: { namespace, name } });
}
