import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import {
  createResource,
  lifecycles,
  Steps202007,
  specOf,
  type AccessSteps,
  type RequestSteps,
} from "../../../support/models/cosi-2020-07/steps";
import { Workflow202007 } from "../../../support/models/cosi-2020-07/workflow";
import { errorWith } from "../../../support/errors";
import { printed } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { kinds } from "../../../support/models/cosi-2020-07/crds";

/** A permanent error: the driver reports that the call had no effect. */
const denied = { code: status.PERMISSION_DENIED, message: "not yours" };

describe("deletion of a shared Bucket (COSI proposal of 2020-07-08)", function () {
  this.timeout(180_000);
  let workflow: Workflow202007;
  let count = 0;
  /** The creator's stack, and a stack in another namespace. */
  let mine: Steps202007;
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
  });

  after(async () => {
    await closeConnections();
    await workflow.stop();
  });

  const bucketObject = (name: string): Promise<KubernetesObject | undefined> =>
    workflow.cluster.client.get(kinds.bucket, { name });
  const phaseOf = async (name: string): Promise<unknown> =>
    ((await bucketObject(name))?.["status"] as { phase?: string } | undefined)?.phase;

  interface Shared {
    readonly created: RequestSteps;
    readonly own: AccessSteps;
    readonly joined: RequestSteps;
    readonly guest: AccessSteps;
  }

  /** A bucket of the first stack, which the second shares. */
  async function share(releasePolicy: "Delete" | "Retain" = "Delete"): Promise<Shared> {
    const additionalPermittedNamespaces = [{ name: theirs.namespace }];
    const created = await mine.create(`photos-${count}`, {
      bucketClass: { releasePolicy, additionalPermittedNamespaces },
    });
    const own = await mine.grant(`web-${count}`, created);
    const joined = await theirs.create(`guest-${count}`, { bucketInstanceName: created.bucketName });
    const guest = await theirs.grant(`reader-${count}`, joined);
    return { created, own, joined, guest };
  }

  it("shares one bucket: one create, two grants with the Bucket's data, two bindings", async () => {
    const { created, own, joined, guest } = await share();
    const { create, grant } = workflow.driver.requests();
    assert.equal(create.length, 1);
    assert.equal(grant.length, 2);
    assert.equal(grant[1]?.bucketName, create[0]?.bucketName);
    assert.deepEqual(grant[1]?.providerContext, grant[0]?.providerContext);
    assert.equal((specOf(await bucketObject(created.bucketName))["bindings"] as unknown[]).length, 2);
    await theirs.destroyAccess(guest);
    await theirs.destroyRequest(joined);
    await mine.destroyAccess(own);
    await mine.destroyRequest(created);
    assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "grant", "revoke", "revoke", "delete"]);
    assert.equal(await bucketObject(created.bucketName), undefined);
  });

  it("keeps the data while another stack is bound, and the last stack deletes it [K07-095]", async () => {
    const { created, own, joined, guest } = await share();
    const lines = await printed(async () => {
      await mine.destroyAccess(own);
      await mine.destroyRequest(created);
    });
    assert.match(lines.join("\n"), new RegExp(`still bound: bucketaccess-reader-${count}-`));
    const waiting = await bucketObject(created.bucketName);
    assert.notEqual(waiting?.metadata.deletionTimestamp, undefined);
    assert.deepEqual(waiting?.metadata.finalizers, ["cosi.io/finalizer"]);
    assert.equal(await phaseOf(created.bucketName), "Bound");
    assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "grant", "revoke"]);
    await theirs.destroyAccess(guest);
    assert.deepEqual(workflow.driver.rpcs().slice(4), ["revoke", "delete"]);
    const { delete: deletes, create } = workflow.driver.requests();
    assert.equal(deletes[0]?.bucketName, create[0]?.bucketName);
    assert.deepEqual(deletes[0]?.driverParameters, create[0]?.driverParameters);
    assert.equal(await bucketObject(created.bucketName), undefined);
    await theirs.destroyRequest(joined);
    assert.equal(workflow.driver.buckets.size, 0);
  });

  for (const policy of ["Retain", "Delete"] as const) {
    for (const last of ["owner", "guest"]) {
      it(`applies the program's ${policy} to a Bucket set to Delete and deleted by hand (${last} last) [K07-094]`, async () => {
        const { created, own, joined, guest } = await share(policy);
        const reference = { name: created.bucketName };
        await workflow.cluster.client.patch(kinds.bucket, reference, { spec: { releasePolicy: "Delete" } });
        await workflow.cluster.client.delete(kinds.bucket, reference);
        await mine.destroyAccess(own);
        const steps = [() => theirs.destroyAccess(guest), () => mine.destroyRequest(created)];
        for (const step of last === "owner" ? steps : steps.reverse()) {
          assert.equal(workflow.driver.buckets.size, 1);
          await step();
        }
        await theirs.destroyRequest(joined);
        assert.equal(workflow.driver.buckets.size, policy === "Retain" ? 1 : 0);
        assert.equal(workflow.driver.accounts.size, 0);
        assert.equal(await bucketObject(created.bucketName), undefined);
      });
    }
  }

  it("deletes the bucket once when both stacks are destroyed concurrently [K07-018]", async () => {
    const { created, own, joined, guest } = await share();
    await Promise.all([mine.deleteBindingAndSecrets(own), theirs.deleteBindingAndSecrets(guest)]);
    await Promise.all([
      lifecycles.access.delete(own.access.outputs),
      lifecycles.access.delete(guest.access.outputs),
    ]);
    await Promise.all([
      (async () => {
        await lifecycles.accessRequest.delete(own.binding.outputs);
        await mine.destroyRequest(created);
      })(),
      (async () => {
        await lifecycles.accessRequest.delete(guest.binding.outputs);
        await theirs.destroyRequest(joined);
      })(),
    ]);
    assert.deepEqual(
      workflow.driver.rpcs().filter((rpc) => rpc === "delete"),
      ["delete"],
    );
    assert.equal(await bucketObject(created.bucketName), undefined);
  });

  for (const point of ["between the swap and DeleteBucket", "after DeleteBucket"] as const) {
    it(`resumes in the next run if the last stack was killed ${point} [K07-096]`, async () => {
      const { created, own, joined, guest } = await share();
      await mine.destroyAccess(own);
      await mine.destroyRequest(created);
      // The run stops at the delete call or the step after it.
      const stop = workflow.driver.on(point === "after DeleteBucket" ? "done" : "received", ({ rpc }) =>
        Promise.resolve(rpc === "delete" ? { ...denied, message: "stopped here" } : undefined),
      );
      await theirs.deleteBindingAndSecrets(guest);
      await assert.rejects(lifecycles.access.delete(guest.access.outputs), /stopped here/);
      stop();
      beginRun();
      workflow.driver.forget();
      await lifecycles.access.delete(guest.access.outputs);
      assert.deepEqual(workflow.driver.rpcs(), ["delete"]);
      assert.equal(await bucketObject(created.bucketName), undefined);
      await lifecycles.accessRequest.delete(guest.binding.outputs);
      await theirs.destroyRequest(joined);
    });
  }

  it("leaves a Retain Bucket Released, without finalizers, and able to be rebound by name [K07-097] [K07-089] [K07-017]", async () => {
    const { created, own, joined, guest } = await share("Retain");
    await mine.destroyAccess(own);
    await mine.destroyRequest(created);
    assert.equal(await phaseOf(created.bucketName), "Bound");
    assert.equal((await bucketObject(created.bucketName))?.metadata.deletionTimestamp, undefined);
    await theirs.destroyAccess(guest);
    await theirs.destroyRequest(joined);
    const kept = await bucketObject(created.bucketName);
    assert.equal(await phaseOf(created.bucketName), "Released");
    assert.deepEqual(specOf(kept)["bindings"] ?? [], []);
    assert.equal(kept?.metadata.finalizers, undefined);
    assert.equal(kept?.metadata.deletionTimestamp, undefined);
    assert.equal(workflow.driver.buckets.size, 1);

    workflow.driver.forget();
    await assert.rejects(mine.create(created.request.name), errorWith("ForeignObject", "bucketInstanceName"));
    const again = await theirs.create(`again-${count}`, { bucketInstanceName: created.bucketName });
    const access = await theirs.grant(`again-${count}`, again);
    assert.deepEqual(workflow.driver.rpcs(), ["grant"]);
    assert.equal(await phaseOf(created.bucketName), "Bound");
    assert.deepEqual((await bucketObject(created.bucketName))?.metadata.finalizers, ["cosi.io/finalizer"]);
    await theirs.destroyAccess(access);
    await theirs.destroyRequest(again);
    assert.equal(await phaseOf(created.bucketName), "Released");
    await workflow.cluster.client.delete(kinds.bucket, { name: created.bucketName });
    assert.equal(await bucketObject(created.bucketName), undefined);
  });

  it("leaves a Retain Bucket Released when two stacks are destroyed concurrently", async () => {
    const { created, own, joined, guest } = await share("Retain");
    await Promise.all([mine.deleteBindingAndSecrets(own), theirs.deleteBindingAndSecrets(guest)]);
    await Promise.all([
      (async () => {
        await lifecycles.access.delete(own.access.outputs);
        await lifecycles.accessRequest.delete(own.binding.outputs);
        await mine.destroyRequest(created);
      })(),
      (async () => {
        await lifecycles.access.delete(guest.access.outputs);
        await lifecycles.accessRequest.delete(guest.binding.outputs);
        await theirs.destroyRequest(joined);
      })(),
    ]);
    assert.equal(await phaseOf(created.bucketName), "Released");
    assert.equal((await bucketObject(created.bucketName))?.metadata.finalizers, undefined);
    assert.equal(workflow.driver.buckets.size, 1);
  });

  it("uses the Bucket's policy at deletion time, and deletes nothing if the Bucket is missing [K07-039]", async () => {
    const patched = await mine.create(`patched-${count}`);
    await workflow.cluster.client.patch(
      kinds.bucket,
      { name: patched.bucketName },
      { spec: { releasePolicy: "Retain" } },
    );
    await mine.destroyRequest(patched);
    assert.equal(await phaseOf(patched.bucketName), "Released");

    const lost = await mine.create(`lost-${count}`);
    await workflow.cluster.client.patch(
      kinds.bucket,
      { name: lost.bucketName },
      { metadata: { finalizers: [] } },
    );
    await workflow.cluster.client.delete(kinds.bucket, { name: lost.bucketName });
    const lines = await printed(() => mine.destroyRequest(lost));
    assert.match(
      lines.join("\n"),
      new RegExp(`${lost.request.uid} .*${workflow.provisioner} is not deleted`),
    );
    assert.deepEqual(workflow.driver.rpcs(), ["create", "create"]);
  });

  it("rejects the deletion of a bound request, and lists its bindings [K07-100]", async () => {
    const created = await mine.create(`bound-${count}`);
    const access = await mine.grant(`user-${count}`, created);
    workflow.driver.forget();
    const before = await bucketObject(created.bucketName);
    beginRun();
    await assert.rejects(
      lifecycles.bucket.delete(created.bucket?.outputs ?? {}),
      new RegExp(`BucketInUse.* bucketaccess-user-${count}-`),
    );
    assert.deepEqual(await bucketObject(created.bucketName), before);
    assert.deepEqual(workflow.driver.rpcs(), []);
    await mine.destroyAccess(access);
    await mine.destroyRequest(created);
  });

  it("keeps the Bucket and data when only the access is deleted, and reports that it awaits access [K07-094] [K07-108]", async () => {
    const created = await mine.create(`alone-${count}`);
    const access = await mine.grant(`gone-${count}`, created);
    await mine.destroyAccess(access);
    assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "revoke"]);
    const bucket = await bucketObject(created.bucketName);
    assert.deepEqual(specOf(bucket)["bindings"], []);
    assert.deepEqual(bucket?.["status"], {
      phase: "Creating",
      message: "the bucket is there; no access is bound to it",
    });
    await mine.destroyRequest(created);
  });

  it("stops at a failed revoke, keeping everything up needs to restore the access [K07-092] [K07-016]", async () => {
    const created = await mine.create(`kept-${count}`);
    const access = await mine.grant(`kept-${count}`, created);
    await mine.deleteBindingAndSecrets(access);
    workflow.driver.reject("revoke", denied);
    await assert.rejects(
      lifecycles.access.delete(access.access.outputs),
      errorWith("DriverCallFailed", "not yours"),
    );
    const bucket = await bucketObject(created.bucketName);
    assert.deepEqual(specOf(bucket)["bindings"], [
      `bucketaccess-kept-${count}-${mine.namespace}:${mine.namespace}/kept-${count}`,
    ]);
    assert.equal(bucket?.metadata.deletionTimestamp, undefined);
    const name = `kept-${count}`;
    for (const [kind, reference] of [
      [kinds.bucketRequest, { namespace: mine.namespace, name }],
      [kinds.bucketAccessRequest, { namespace: mine.namespace, name }],
      [kinds.bucket, { name: created.bucketName }],
      [kinds.bucketAccess, { name: `bucketaccess-${name}-${mine.namespace}` }],
    ] as const) {
      const object = await workflow.cluster.client.get(kind, reference);
      assert.deepEqual(object?.metadata.finalizers, ["cosi.io/finalizer"], kind.kind);
    }

    // The program is unchanged, so `up` recreates the Secrets and the binding without an RPC.
    beginRun();
    workflow.driver.forget();
    const outputs = await lifecycles.access.update(access.access.outputs, access.access.inputs);
    const restored = await mine.complete({ ...access, access: { ...access.access, outputs } });
    assert.deepEqual(workflow.driver.rpcs(), []);
    const request = { namespace: mine.namespace, name };
    for (const [kind, reference] of [
      [kinds.bucketRequest, request],
      [kinds.bucketAccessRequest, request],
      [kinds.bucket, { name: created.bucketName }],
      [kinds.bucketAccess, { name: `bucketaccess-kept-${count}-${mine.namespace}` }],
    ] as const) {
      const object = await workflow.cluster.client.get(kind, reference);
      assert.ok(object);
      assert.equal((object["status"] as { phase: string }).phase, "Bound", kind.kind);
    }
    await mine.destroyAccess(restored);
    await mine.destroyRequest(created);
    assert.deepEqual(workflow.driver.rpcs(), ["revoke", "delete"]);
  });

  it("revokes an access whose BucketAccess and Secret were deleted manually", async () => {
    const created = await mine.create(`removed-${count}`);
    const access = await mine.grant(`removed-${count}`, created);
    const { client } = workflow.cluster;
    const name = `bucketaccess-removed-${count}-${mine.namespace}`;
    await client.patch(kinds.bucketAccess, { name }, { metadata: { finalizers: [] } });
    await client.delete(kinds.bucketAccess, { name });
    await mine.destroyAccess(access);
    await mine.destroyRequest(created);
    assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "revoke", "delete"]);
  });

  it("revokes a grant whose Bucket was deleted concurrently, and binds nothing [K07-083]", async () => {
    const created = await mine.create(`going-${count}`);
    const steps = await mine.bindAccess(`late-${count}`, created);
    const stop = workflow.driver.on("done", async ({ rpc }) => {
      if (rpc === "grant") {
        await workflow.cluster.client.patchStatus(
          kinds.bucket,
          { name: created.bucketName },
          { phase: "Deleting" },
        );
      }
      return undefined;
    });
    await assert.rejects(
      createResource(lifecycles.access, mine.accessInputs(steps)),
      errorWith("ObjectTerminating", "phase Deleting", "was revoked"),
    );
    stop();
    assert.deepEqual(workflow.driver.rpcs(), ["create", "grant", "revoke"]);
    assert.deepEqual(specOf(await bucketObject(created.bucketName))["bindings"] ?? [], []);
    assert.equal(workflow.driver.accounts.size, 0);
  });
});
