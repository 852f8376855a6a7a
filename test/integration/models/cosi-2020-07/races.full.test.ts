import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { namespaceKind, type KubernetesObject, identityString } from "../../../../provider/kubernetes/object";
import { createSentAnnotation } from "../../../../provider/lifecycle/pending-operation";
import { bind } from "../../../../provider/models/cosi-2020-07/bindings";
import { accessRequestAnnotation, grantingAnnotation } from "../../../../provider/models/cosi-2020-07/kinds";
import { accessNameOf } from "../../../../provider/models/cosi-2020-07/names";
import {
  createResource,
  lifecycles,
  Steps202007,
  specOf,
  type AccessSteps,
  type StoredResource,
  type RequestSteps,
} from "../../../support/models/cosi-2020-07/steps";
import { Workflow202007 } from "../../../support/models/cosi-2020-07/workflow";
import { assertCode, errorWith } from "../../../support/errors";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { forceDelete } from "../../../support/kubernetes/manual-changes";
import { model202007, kinds } from "../../../support/models/cosi-2020-07/crds";
import { createOwned, owner } from "../../../support/models/objectstorage/objects";
import { adminBucketProvider202007 as adminBucketProvider } from "../../../support/providers";

/** A permanent grant error. */
const refused = { code: status.INVALID_ARGUMENT, message: "no such principal" };

describe("concurrent changes (COSI proposal of 2020-07-08)", function () {
  this.timeout(180_000);
  const admin = new Lifecycle(adminBucketProvider);
  let workflow: Workflow202007;
  let count = 0;
  let mine: Steps202007;
  /** Another stack, in another namespace. */
  let theirs: Steps202007;

  before(async () => {
    workflow = await Workflow202007.start();
    mine = new Steps202007(workflow);
    const { name } = await workflow.namespaced();
    theirs = new Steps202007(workflow, name, "guest");
  });

  beforeEach(() => {
    count += 1;
    workflow.driver.forget();
    workflow.driver.buckets.clear();
    workflow.driver.accounts.clear();
    beginRun();
  });

  after(async () => {
    await closeConnections();
    await workflow.stop();
  });

  const bucketObject = (name: string): Promise<KubernetesObject | undefined> =>
    workflow.cluster.client.get(kinds.bucket, { name });
  const bindingsOf = async (name: string): Promise<unknown> =>
    specOf(await bucketObject(name))["bindings"] ?? [];
  const requestPhase = async ({ request }: Pick<RequestSteps, "request">): Promise<unknown> =>
    statusOf(await workflow.cluster.client.get(kinds.bucketRequest, request)).phase;
  const accountObject = ({ request }: Pick<AccessSteps, "request">): Promise<KubernetesObject | undefined> =>
    workflow.cluster.client.get(kinds.bucketAccess, { name: accessNameOf(request) });

  /** A bucket of the first stack, to which the second may bind. */
  const permitting = (): Promise<RequestSteps> =>
    mine.create(`photos-${count}`, {
      bucketClass: { additionalPermittedNamespaces: [{ name: theirs.namespace }] },
    });

  /** A bucket of the first stack, for which the second has a grant but no binding yet. */
  async function granting(): Promise<{
    created: RequestSteps;
    joined: RequestSteps;
    steps: Omit<AccessSteps, "secrets" | "bound">;
  }> {
    const created = await permitting();
    const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: created.bucketName });
    return { created, joined, steps: await granted(joined) };
  }

  async function granted(joined: RequestSteps): Promise<Omit<AccessSteps, "secrets" | "bound">> {
    const steps = await theirs.bindAccess(`reader-${count}`, joined);
    return { ...steps, access: await createResource(lifecycles.access, theirs.accessInputs(steps)) };
  }

  /** Inputs of an admin's Bucket for an existing backend bucket. */
  const adminInputs = (bucketName: string): Properties => ({
    kubernetes: workflow.cluster.target,
    owner,
    resource: "legacy",
    model: model202007,
    name: `legacy-${count}`,
    provisioner: workflow.provisioner,
    anonymousAccessMode: "private",
    permittedNamespaces: [{ name: theirs.namespace }],
    protocol: "s3",
    protocolFields: { bucketName },
  });

  describe("an access that names a Bucket and no request", () => {
    /** Asserts the rejection, and that nothing was sent to the driver or bound. */
    async function assertRefused(
      by: Steps202007,
      created: RequestSteps,
      request: RequestSteps["request"],
      reason: RegExp,
    ): Promise<void> {
      const name = `refused-${count}`;
      workflow.driver.forget();
      const { bucketName, binding } = created;
      const asked = by.bindAccess(
        name,
        { request, bucketName, binding },
        { inputs: { bucketRequest: undefined } },
      );
      await assert.rejects(asked, reason);
      assert.deepEqual(workflow.driver.rpcs(), []);
      assert.deepEqual(await bindingsOf(bucketName), []);
      assert.equal(await accountObject({ request: { ...request, name } }), undefined);
      await forceDelete(workflow.cluster.client, kinds.bucketAccessRequest, {
        namespace: by.namespace,
        name,
      });
    }

    it("is rejected if its namespace is not permitted, whatever its request names [K07-045]", async () => {
      const created = await mine.create(`photos-${count}`);
      const { request, inputs } = await theirs.request(`guest-${count}`, {
        bucketInstanceName: created.bucketName,
      });
      await assert.rejects(lifecycles.request.create(inputs), /\[NamespaceNotPermitted\]/);
      await assertRefused(theirs, created, request, /\[NamespaceNotPermitted\]/);

      // The name is not enough, because a recreated namespace has the same name.
      const { client } = workflow.cluster;
      const [own] = specOf(await bucketObject(created.bucketName))["permittedNamespaces"] as object[];
      const before = { name: theirs.namespace, uid: "6f2a7b9e-0000-4000-8000-000000000000" };
      await client.patch(
        kinds.bucket,
        { name: created.bucketName },
        { spec: { permittedNamespaces: [own, before] } },
      );
      await assertRefused(theirs, created, request, /\[NamespaceNotPermitted\]/);
    });

    it("is rejected if the request in its namespace asks for another protocol", async () => {
      const created = await permitting();
      const { client } = workflow.cluster;
      const { metadata } = await client.create(kinds.bucketRequest, {
        metadata: { namespace: theirs.namespace, name: `guest-${count}` },
        spec: { protocol: "gcs", bucketInstanceName: created.bucketName },
      });
      const request = { namespace: theirs.namespace, name: metadata.name, uid: metadata.uid ?? "" };
      await assertRefused(theirs, created, request, /\[ObjectConflict\].* no BucketRequest/);
    });

    it("is rejected if the request merely derives the same Bucket name [K07-035]", async () => {
      // bucket-<photos>-<test-1> and bucket-<photos-test>-<1> are the same name.
      const [first = "", ...rest] = mine.namespace.split("-");
      const namespace = rest.join("-");
      await workflow.cluster.client.create(namespaceKind, { metadata: { name: namespace } });
      const clash = new Steps202007(workflow, namespace, "clash");
      const created = await mine.create(`photos-${count}`);
      const { request, inputs } = await clash.request(`${created.request.name}-${first}`);
      await assert.rejects(
        lifecycles.request.create(inputs),
        errorWith("ForeignObject", "bucketInstanceName"),
      );
      await assertRefused(clash, created, request, /\[ObjectConflict\].* no BucketRequest/);
    });

    it("binds through the request that created or names the Bucket [K07-065]", async () => {
      const created = await permitting();
      const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: created.bucketName });
      const inputs = { bucketRequest: undefined };
      const own = await mine.grant(`web-${count}`, created, { inputs });
      const guest = await theirs.grant(`reader-${count}`, joined, { inputs });
      assert.deepEqual(await bindingsOf(created.bucketName), [
        `${accessNameOf(own.request)}:${mine.namespace}/${created.request.name}`,
        `${accessNameOf(guest.request)}:${theirs.namespace}/${joined.request.name}`,
      ]);
      await theirs.destroyAccess(guest);
      await mine.destroyAccess(own);
    });
  });

  it("replaces the access and binding when the request changes, and removes the old entry", async () => {
    const created = await permitting();
    const one = await theirs.create(`one-${count}`, { bucketInstanceName: created.bucketName });
    const two = await theirs.create(`two-${count}`, { bucketInstanceName: created.bucketName });
    const access = await theirs.grant(`reader-${count}`, one);
    const bucketRequest = { namespace: two.request.namespace, name: two.request.name };
    const objects = { ...(access.access.inputs["objects"] as object), claim: bucketRequest };
    const inputs = { ...access.binding.inputs, bucketRequest };
    assert.notDeepEqual(await replacesOf(lifecycles.accessRequest, access.binding, inputs), []);
    assert.notDeepEqual(
      await replacesOf(lifecycles.access, access.access, { ...access.access.inputs, objects }),
      [],
    );
    assert.notDeepEqual(
      await replacesOf(lifecycles.binding, access.bound, { ...access.bound.inputs, bucketRequest }),
      [],
    );
    await theirs.deleteBindingAndSecrets(access);
    await lifecycles.access.delete(access.access.outputs);
    await lifecycles.accessRequest.delete(access.binding.outputs);
    const binding = await createResource(lifecycles.accessRequest, inputs);
    const steps = { request: access.request, binding };
    const moved = await theirs.complete({
      ...steps,
      access: await createResource(lifecycles.access, theirs.accessInputs(steps)),
    });
    assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "revoke", "grant"]);
    assert.deepEqual(await bindingsOf(created.bucketName), [
      `${accessNameOf(access.request)}:${theirs.namespace}/${two.request.name}`,
    ]);
    await theirs.destroyRequest(one);
    await theirs.destroyAccess(moved);
    await theirs.destroyRequest(two);
    await mine.destroyRequest(created);
    assert.equal(await bucketObject(created.bucketName), undefined);
  });

  it("binds a recreated request to the same bucket", async () => {
    const { client } = workflow.cluster;
    const created = await mine.create(`photos-${count}`);
    await forceDelete(client, kinds.bucketRequest, created.request);
    beginRun();
    const read = await lifecycles.request.read(created.binding.outputs);
    assert.match(String(read.outputs["drift"]), /is missing/);
    const bucket = await lifecycles.bucket.read(created.bucket?.outputs ?? {});
    const again = await mine.request(created.request.name);
    const replaces = await replacesOf(
      lifecycles.request,
      { ...created.binding, outputs: read.outputs },
      again.inputs,
    );
    assert.deepEqual(replaces, []);
    const binding = {
      ...created.binding,
      outputs: await lifecycles.request.update(read.outputs, again.inputs),
    };
    const anew: RequestSteps = { request: again.request, bucketName: created.bucketName, binding };
    const outputs = await lifecycles.bucket.update(bucket.outputs, mine.bucketInputs(anew));
    assert.equal(outputs["name"], created.request.uid);
    assert.deepEqual(workflow.driver.rpcs(), ["create"]);
    await mine.destroyRequest({ ...anew, bucket: { ...(created.bucket ?? assert.fail()), outputs } });
    assert.equal(workflow.driver.buckets.size, 0);
  });

  it("does not replace the account of a recreated access request, but can revoke it and grant another", async () => {
    const { client } = workflow.cluster;
    const created = await mine.create(`photos-${count}`);
    const access = await mine.grant(`web-${count}`, created);
    const removed = await client.get(kinds.bucketAccessRequest, access.request);
    await forceDelete(client, kinds.bucketAccessRequest, access.request);
    beginRun();
    const read = await lifecycles.accessRequest.read(access.binding.outputs);
    assert.match(String(read.outputs["drift"]), /is missing/);
    const { namespace, name } = access.request;
    const { bucketAccessName, ...spec } = specOf(removed);
    assert.equal(bucketAccessName, accessNameOf(access.request));
    const { uid } = (
      await createOwned(workflow.cluster, kinds.bucketAccessRequest, { namespace, name, spec })
    ).metadata;
    const request = { namespace, name, uid };
    const inputs = { ...access.binding.inputs, request };
    const kept = { ...access.binding, outputs: read.outputs };
    assert.deepEqual(await replacesOf(lifecycles.accessRequest, kept, inputs), []);
    await mine.deleteBindingAndSecrets(access);
    await lifecycles.access.delete(access.access.outputs);
    await lifecycles.accessRequest.delete(read.outputs);
    assert.equal(await accountObject(access), undefined);
    const steps = { request, binding: await createResource(lifecycles.accessRequest, inputs) };
    const anew = await mine.complete({
      ...steps,
      access: await createResource(lifecycles.access, mine.accessInputs(steps)),
    });
    assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "revoke", "grant"]);
    await mine.destroyAccess(anew);
    await mine.destroyRequest(created);
  });

  it("writes all forty concurrent bindings of one Bucket [K07-018]", async () => {
    const created = await mine.create(`photos-${count}`);
    const entries = Array.from(
      { length: 40 },
      (_, index) => `bucketaccess-${index}-app:${mine.namespace}/photos`,
    );
    await Promise.all(
      entries.map((entry) => bind(workflow.cluster.client, kinds, created.bucketName, entry)),
    );
    const bindings = (await bindingsOf(created.bucketName)) as string[];
    assert.deepEqual([...bindings].sort(), [...entries].sort());
  });

  describe("a grant in progress", () => {
    it("defers the owner's deletion of the Bucket like a binding, until the access is deleted [K07-095]", async () => {
      const { created, joined, steps } = await granting();
      const announced = (await bucketObject(created.bucketName))?.metadata.annotations ?? {};
      assert.deepEqual(
        Object.entries(announced)
          .filter(([key]) => key.startsWith(grantingAnnotation))
          .map(([, entry]) => entry),
        [`${accessNameOf(steps.request)}:${theirs.namespace}/${joined.request.name}`],
      );
      const lines = await printed(() => mine.destroyRequest(created));
      assert.match(lines.join("\n"), new RegExp(`still bound: bucketaccess-reader-${count}-`));
      const waiting = await bucketObject(created.bucketName);
      assert.notEqual(waiting?.metadata.deletionTimestamp, undefined);
      assert.equal(workflow.driver.buckets.size, 1);
      await assert.rejects(theirs.complete(steps), errorWith("ObjectTerminating", "being deleted"));
      assert.deepEqual(await bindingsOf(created.bucketName), []);
      assert.deepEqual(workflow.driver.rpcs(), ["create", "grant"]);
      beginRun();
      await lifecycles.access.delete(steps.access.outputs);
      assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "revoke", "delete"]);
      await lifecycles.accessRequest.delete(steps.binding.outputs);
      await theirs.destroyRequest(joined);
      assert.equal(await bucketObject(created.bucketName), undefined);
    });

    it("becomes a binding, and its announcement is removed", async () => {
      const { created, joined, steps } = await granting();
      const access = await theirs.complete(steps);
      const object = await bucketObject(created.bucketName);
      assert.deepEqual(specOf(object)["bindings"], [access.bound.id]);
      assert.deepEqual(
        Object.keys(object?.metadata.annotations ?? {}).filter((key) => key.startsWith(grantingAnnotation)),
        [],
      );
      await theirs.destroyAccess(access);
      await theirs.destroyRequest(joined);
      await mine.destroyRequest(created);
    });

    it("blocks the destroy of an admin's Bucket", async () => {
      const { outputs } = await admin.create(adminInputs("legacy"));
      const name = `legacy-${count}`;
      const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: name });
      const steps = await granted(joined);
      const before = await bucketObject(name);
      assert.deepEqual(before?.metadata.finalizers, ["cosi.io/finalizer"]);
      await assert.rejects(admin.delete(outputs), errorWith("BucketInUse"));
      assert.deepEqual(await bucketObject(name), before);
      beginRun();
      await lifecycles.access.delete(steps.access.outputs);
      await lifecycles.accessRequest.delete(steps.binding.outputs);
      await theirs.destroyRequest(joined);
      assert.equal((await bucketObject(name))?.metadata.finalizers, undefined);
      await admin.delete(outputs);
      assert.equal(await bucketObject(name), undefined);
      assert.deepEqual(workflow.driver.rpcs(), ["grant", "revoke"]);
    });

    it("has its announcement removed if the driver rejects it, leaving the Bucket unchanged", async () => {
      const { outputs } = await admin.create(adminInputs("legacy"));
      const name = `legacy-${count}`;
      const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: name });
      const before = await bucketObject(name);
      const steps = await theirs.bindAccess(`reader-${count}`, joined);
      workflow.driver.reject("grant", refused);
      await assert.rejects(
        lifecycles.access.create(theirs.accessInputs(steps)),
        errorWith("DriverCallFailed", "no such principal"),
      );
      const object = await bucketObject(name);
      assert.deepEqual(object?.metadata.annotations, before?.metadata.annotations);
      assert.equal(object?.metadata.finalizers, undefined);
      await lifecycles.accessRequest.delete(steps.binding.outputs);
      await theirs.destroyRequest(joined);
      await admin.delete(outputs);
    });

    it("remains in the state if rejected while the Bucket is pending deletion, which its delete completes", async () => {
      const created = await permitting();
      const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: created.bucketName });
      const steps = await theirs.bindAccess(`reader-${count}`, joined);
      const stop = workflow.driver.on("received", async ({ rpc }) => {
        if (rpc !== "grant") return undefined;
        await mine.destroyRequest(created);
        return refused;
      });
      const kept = await failedResource(lifecycles.access.create(theirs.accessInputs(steps)));
      stop();
      assertCode(kept.message, "DriverCallFailed", "no such principal");
      assert.notEqual((await bucketObject(created.bucketName))?.metadata.deletionTimestamp, undefined);
      assert.equal(workflow.driver.buckets.size, 1);
      beginRun();
      await lifecycles.access.delete(wire(kept.properties));
      assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "delete"]);
      assert.equal(await bucketObject(created.bucketName), undefined);
      await lifecycles.accessRequest.delete(steps.binding.outputs);
      await theirs.destroyRequest(joined);
    });

    it("is not bound through a request that was deleted concurrently", async () => {
      const { created, joined, steps } = await granting();
      await forceDelete(workflow.cluster.client, kinds.bucketRequest, joined.request);
      await assert.rejects(theirs.complete(steps), /BucketRequest/);
      assert.deepEqual(await bindingsOf(created.bucketName), []);
      beginRun();
      await lifecycles.access.delete(steps.access.outputs);
      assert.equal(workflow.driver.accounts.size, 0);
      await lifecycles.accessRequest.delete(steps.binding.outputs);
      await mine.destroyRequest(created);
      assert.equal(await bucketObject(created.bucketName), undefined);
    });

    it("is not bound to another Bucket that took the name meanwhile [K07-083]", async () => {
      await admin.create(adminInputs("one"));
      const name = `legacy-${count}`;
      const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: name });
      const steps = await granted(joined);
      await forceDelete(workflow.cluster.client, kinds.bucket, { name });
      await admin.create(adminInputs("two"));
      const before = await bucketObject(name);
      await assert.rejects(theirs.complete(steps), errorWith("ForeignObject", "recreated"));
      assert.deepEqual(await bucketObject(name), before);
      beginRun();
      await lifecycles.access.delete(steps.access.outputs);
      assert.deepEqual(
        workflow.driver.requests().revoke.map(({ bucketName }) => bucketName),
        ["one"],
      );
      assert.deepEqual(await bindingsOf(name), []);
    });
  });

  describe("a Bucket that is being created", () => {
    it("remains Bound if another stack is bound to it and a repeated create fails", async () => {
      const created = await permitting();
      const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: created.bucketName });
      const guest = await theirs.grant(`reader-${count}`, joined);
      beginRun();
      workflow.driver.reject("create", { code: status.PERMISSION_DENIED, message: "not yours" });
      await assert.rejects(
        lifecycles.bucket.create(mine.bucketInputs(created)),
        errorWith("DriverCallFailed", "not yours"),
      );
      assert.equal(statusOf(await bucketObject(created.bucketName)).phase, "Bound");
      const read = await lifecycles.binding.read(guest.bound.outputs);
      assert.deepEqual(read.outputs["drift"], []);
      await theirs.destroyAccess(guest);
    });

    it("cannot be joined or accessed before its backend bucket exists [K07-082]", async () => {
      const created = await mine.bindRequest(`photos-${count}`, {
        bucketClass: { additionalPermittedNamespaces: [{ name: theirs.namespace }] },
      });
      const before = await bucketObject(created.bucketName);
      assert.equal(statusOf(before).phase, "Creating");
      const { request, inputs } = await theirs.request(`guest-${count}`, {
        bucketInstanceName: created.bucketName,
      });
      await assert.rejects(lifecycles.request.create(inputs), errorWith("BucketNotReady"));
      assert.equal(await requestPhase({ request }), "Creating");
      await assert.rejects(mine.bindAccess(`web-${count}`, created), errorWith("BucketNotReady"));
      assert.deepEqual(await bucketObject(created.bucketName), before);
      assert.deepEqual(workflow.driver.rpcs(), []);

      beginRun();
      const bucket = await createResource(lifecycles.bucket, mine.bucketInputs(created));
      const binding = await createResource(lifecycles.request, inputs);
      const guest = await theirs.grant(`reader-${count}`, {
        request,
        bucketName: created.bucketName,
        binding,
      });
      assert.deepEqual(workflow.driver.rpcs(), ["create", "grant"]);
      await theirs.destroyAccess(guest);
      await mine.destroyRequest({ ...created, bucket });
    });

    it("keeps its finalizer and other stacks' bindings if a repeated create fails", async () => {
      const created = await permitting();
      const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: created.bucketName });
      const guest = await theirs.grant(`reader-${count}`, joined);
      beginRun();
      // The creating run was killed and left no record, so the next run repeats the create.
      await workflow.cluster.client.patch(
        kinds.bucket,
        { name: created.bucketName },
        { metadata: { annotations: { [createSentAnnotation]: null } } },
      );
      workflow.driver.reject("create", { code: status.INVALID_ARGUMENT, message: "no such region" });
      await assert.rejects(
        lifecycles.bucket.create(mine.bucketInputs(created)),
        errorWith("DriverCallFailed", "INVALID_ARGUMENT", "no such region"),
      );
      const object = await bucketObject(created.bucketName);
      assert.deepEqual(object?.metadata.finalizers, ["cosi.io/finalizer"]);
      assert.deepEqual(specOf(object)["bindings"], [guest.bound.id]);
      await theirs.destroyAccess(guest);
    });
  });

  it("completes a deferred deletion without touching a newer Bucket of the same name", async () => {
    const { created, joined, steps } = await granting();
    const guest = await theirs.complete(steps);
    await mine.destroyRequest(created);
    await theirs.deleteBindingAndSecrets(guest);
    const again: RequestSteps[] = [];
    const stop = workflow.driver.on("done", async ({ rpc }) => {
      if (rpc !== "delete") return undefined;
      // Someone else completes the deletion, and the owner recreates the Bucket.
      await workflow.cluster.client.patch(
        kinds.bucket,
        { name: created.bucketName },
        { metadata: { finalizers: [] } },
      );
      again.push(await mine.create(created.request.name));
      return undefined;
    });
    await lifecycles.access.delete(guest.access.outputs);
    stop();
    const [anew = assert.fail("nobody made the Bucket again")] = again;
    const object = await bucketObject(created.bucketName);
    assert.deepEqual(object?.metadata.finalizers, ["cosi.io/finalizer"]);
    assert.equal(statusOf(object).phase, "Creating");
    const access = await mine.grant(`web-${count}`, anew);
    await mine.destroyAccess(access);
    await mine.destroyRequest(anew);
    await lifecycles.accessRequest.delete(guest.binding.outputs);
    await theirs.destroyRequest(joined);
  });

  describe("the phase of a request", () => {
    it("returns to Creating when the last access is deleted [K07-108]", async () => {
      const created = await mine.create(`photos-${count}`);
      assert.equal(await requestPhase(created), "Creating");
      const first = await mine.grant(`web-${count}`, created);
      const second = await mine.grant(`app-${count}`, created);
      await mine.destroyAccess(first);
      assert.equal(await requestPhase(created), "Bound");
      await mine.destroyAccess(second);
      assert.equal(await requestPhase(created), "Creating");
      assert.equal(statusOf(await bucketObject(created.bucketName)).phase, "Creating");
      await mine.destroyRequest(created);
    });

    it("is cleared of an error by a later successful up [K07-106]", async () => {
      const created = await permitting();
      const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: created.bucketName });
      const { client } = workflow.cluster;
      const name = created.bucketName;
      const permitted = specOf(await bucketObject(name))["permittedNamespaces"];
      await client.patch(kinds.bucket, { name }, { spec: { permittedNamespaces: [] } });
      beginRun();
      const changed = { ...joined.binding.inputs, protectData: false };
      await assert.rejects(
        lifecycles.request.update(joined.binding.outputs, changed),
        /\[NamespaceNotPermitted\]/,
      );
      assert.equal(await requestPhase(joined), "ErrNamespaceNotPermitted");
      await client.patch(kinds.bucket, { name }, { spec: { permittedNamespaces: permitted } });
      beginRun();
      await lifecycles.request.update(joined.binding.outputs, changed);
      assert.equal(await requestPhase(joined), "Creating");
      await theirs.destroyRequest(joined);
      await mine.destroyRequest(created);
    });

    it("is Deleting before deletion, whoever created its Bucket [K07-090]", async () => {
      const created = await permitting();
      const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: created.bucketName });
      const kept = await mine.create(`kept-${count}`, { bucketClass: { releasePolicy: "Retain" } });
      const unmade = await mine.bindRequest(`unmade-${count}`);
      const phases: unknown[] = [];
      const stop = workflow.driver.on("received", async ({ rpc }) => {
        if (rpc === "delete") phases.push(await requestPhase(created));
        return undefined;
      });
      await lifecycles.request.delete(joined.binding.outputs);
      phases.push(await requestPhase(joined));
      for (const { bucket, ...steps } of [kept, unmade]) {
        if (bucket !== undefined) await lifecycles.bucket.delete(bucket.outputs);
        await lifecycles.request.delete(steps.binding.outputs);
        phases.push(await requestPhase(steps));
      }
      await mine.destroyRequest(created);
      stop();
      assert.deepEqual(phases, ["Deleting", "Deleting", "Deleting", "Deleting"]);
    });
  });

  it("fails a destroy by naming a foreign finalizer on the Bucket, and never removes it", async () => {
    const created = await mine.create(`photos-${count}`);
    const { client } = workflow.cluster;
    const name = created.bucketName;
    const foreign = "example.com/audit";
    await client.patch(kinds.bucket, { name }, { metadata: { finalizers: ["cosi.io/finalizer", foreign] } });
    await assert.rejects(mine.destroyRequest(created), errorWith("DeletionBlocked", "example.com/audit"));
    assert.deepEqual(workflow.driver.rpcs(), ["create", "delete"]);
    assert.deepEqual((await bucketObject(name))?.metadata.finalizers, [foreign]);
    await client.patch(kinds.bucket, { name }, { metadata: { finalizers: [] } });
    beginRun();
    await mine.destroyRequest(created);
    assert.equal(await bucketObject(name), undefined);
    assert.equal(workflow.driver.buckets.size, 0);
  });

  describe("a pre-existing BucketAccess", () => {
    /** The spec that the package would write. */
    const specFor = (name: string): Properties => ({
      bucketAccessRequestName: name,
      bucketAccessRequestNamespace: mine.namespace,
      accessSecretName: `bucketaccess-${name}-${mine.namespace}`,
      provisioner: workflow.provisioner,
      parameters: { role: "writer" },
    });

    it("is neither adopted nor changed if its spec differs [K07-070]", async () => {
      const created = await mine.create(`photos-${count}`);
      const { client } = workflow.cluster;
      const name = `web-${count}`;
      const object = { name: `bucketaccess-${name}-${mine.namespace}` };
      for (const other of [
        { parameters: { role: "admin" } },
        { provisioner: "other/vendor" },
        { accessSecretName: "elsewhere" },
        { bucketAccessRequestName: "another" },
      ]) {
        await client.create(kinds.bucketAccess, { metadata: object, spec: { ...specFor(name), ...other } });
        const before = await client.get(kinds.bucketAccess, object);
        await assert.rejects(
          mine.bindAccess(name, created),
          errorWith("ForeignObject", "BucketAccessRequest"),
        );
        assert.deepEqual(await client.get(kinds.bucketAccess, object), before);
        await client.delete(kinds.bucketAccess, object);
        await forceDelete(client, kinds.bucketAccessRequest, { namespace: mine.namespace, name });
      }
      assert.deepEqual(workflow.driver.rpcs(), ["create"]);
    });

    it("is adopted if its spec matches, and is deleted with the access [K07-070]", async () => {
      const created = await mine.create(`photos-${count}`);
      const { client } = workflow.cluster;
      const name = `web-${count}`;
      const object = { name: `bucketaccess-${name}-${mine.namespace}` };
      const { metadata } = await client.create(kinds.bucketAccess, {
        metadata: object,
        spec: specFor(name),
      });
      const access = await mine.grant(name, created);
      assert.equal(access.binding.id, metadata.uid);
      const taken = await client.get(kinds.bucketAccess, object);
      assert.equal(taken?.metadata.annotations?.[accessRequestAnnotation], identityString(access.request));
      await mine.destroyAccess(access);
      assert.equal(await client.get(kinds.bucketAccess, object), undefined);
      await mine.destroyRequest(created);
    });
  });
});

/** The replacements in an `up` with changed inputs. */
async function replacesOf(
  lifecycle: Lifecycle,
  kept: StoredResource,
  inputs: Properties,
): Promise<readonly string[]> {
  const checked = await lifecycle.check(kept.inputs, inputs);
  return (await lifecycle.diff(kept.outputs, checked.inputs)).replaces ?? [];
}

function statusOf(object: KubernetesObject | undefined): { phase?: string; message?: string } {
  return object?.["status"] ?? {};
}
