import assert from "node:assert/strict";
import {
  namespaceKind,
  secretKind,
  serviceAccountKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { ownerAnnotation, stackIdAnnotation } from "../../../../provider/kubernetes/ownership";
import { accessRequestAnnotation } from "../../../../provider/models/cosi-2020-07/kinds";
import { accessNameOf } from "../../../../provider/models/cosi-2020-07/names";
import {
  createResource,
  lifecycles,
  Steps202007,
  specOf,
  type AccessOptions,
  type RequestOptions,
  type RequestSteps,
} from "../../../support/models/cosi-2020-07/steps";
import { Workflow202007 } from "../../../support/models/cosi-2020-07/workflow";
import { errorWith } from "../../../support/errors";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { kinds } from "../../../support/models/cosi-2020-07/crds";
import { owner } from "../../../support/models/objectstorage/objects";
import { nameGuardProvider as nameGuard } from "../../../support/providers";

describe("request validation (COSI proposal of 2020-07-08)", function () {
  this.timeout(120_000);
  let workflow: Workflow202007;
  let steps: Steps202007;
  let count = 0;

  before(async () => {
    workflow = await Workflow202007.start();
    steps = new Steps202007(workflow);
  });

  beforeEach(() => {
    count += 1;
    beginRun();
    workflow.driver.forget();
  });

  after(async () => {
    await closeConnections();
    await workflow.stop();
  });

  const find = (kind: KubernetesKind, name: string): Promise<KubernetesObject | undefined> =>
    workflow.cluster.client.get(
      kind,
      kind === kinds.bucketRequest || kind === kinds.bucketAccessRequest || kind === secretKind
        ? { name, namespace: workflow.namespace }
        : { name },
    );
  const statusOf = async (kind: KubernetesKind, name: string): Promise<Properties> =>
    ((await find(kind, name))?.["status"] ?? {}) as Properties;

  /** Creates a Bucket manually, as an admin would. */
  async function adminBucket(name: string, changes: Properties = {}): Promise<void> {
    const uid = await workflow.uidOfNamespace(workflow.namespace);
    await workflow.cluster.client.create(kinds.bucket, {
      metadata: { name },
      spec: {
        provisioner: workflow.provisioner,
        permittedNamespaces: [{ name: workflow.namespace, uid }],
        protocol: { protocolSignature: "s3", s3: { bucketName: `${name}-backend`, region: "eu-2" } },
        ...changes,
      },
    });
  }

  async function bucketClass(name: string, changes: Properties = {}): Promise<string> {
    await workflow.cluster.client.create(kinds.bucketClass, {
      metadata: { name },
      provisioner: workflow.provisioner,
      protocol: "s3",
      ...changes,
    });
    return name;
  }

  /** Asserts that a request is rejected, with its phase set, its finalizer removed and no RPC sent. */
  async function refused(options: RequestOptions, reason: RegExp, phase: string): Promise<void> {
    const name = `request-${count}`;
    const { inputs } = await steps.request(name, options);
    await assert.rejects(lifecycles.request.create(inputs), reason);
    const object = await find(kinds.bucketRequest, name);
    assert.equal(((object?.["status"] ?? {}) as Properties)["phase"], phase);
    assert.equal(object?.metadata.finalizers, undefined);
    assert.deepEqual(workflow.driver.rpcs(), []);
    assert.equal(await find(kinds.bucket, `bucket-${name}-${workflow.namespace}`), undefined);
  }

  const lookedUp = (inputs: Properties): RequestOptions => ({
    inputs: { bucketClass: undefined, ...inputs },
  });

  it("rejects a missing class [K07-025]", async () => {
    const named = lookedUp({ bucketClassName: "nowhere" });
    await refused(named, /\[ClassNotFound\].* BucketClass "nowhere"/, "ErrBucketClassNotFound");
  });

  it("rejects a request without a class if only another protocol has a default", async () => {
    await bucketClass(`azure-${count}`, { protocol: "azureBlob", isDefaultBucketClass: true });
    await refused(lookedUp({}), /\[ClassNotFound\].* default .*"s3"/, "ErrBucketClassNotFound");
  });

  it("uses the default class whoever created it, rejects multiple defaults, and keeps its choice [K07-026] [K07-027]", async () => {
    const first = await bucketClass(`default-${count}`, {
      isDefaultBucketClass: true,
      releasePolicy: "Delete",
    });
    await bucketClass(`other-${count}`);
    const created = await steps.bindRequest(`default-${count}`, lookedUp({}));
    assert.equal(specOf(await find(kinds.bucket, created.bucketName))["bucketClassName"], first);
    assert.equal(specOf(await find(kinds.bucketRequest, created.request.name))["bucketClassName"], undefined);

    await bucketClass(`second-${count}`, { isDefaultBucketClass: true });
    const { changes, replaces } = await lifecycles.request.diff(
      created.binding.outputs,
      created.binding.inputs,
    );
    assert.deepEqual([changes, replaces], [false, []]);
    await refused(
      lookedUp({}),
      new RegExp(`DefaultClassConflict.*: default-${count}, second-${count}`),
      "ErrBucketClassNotFound",
    );
    await steps.destroyRequest(created);
    for (const name of [first, `second-${count}`])
      await workflow.cluster.client.delete(kinds.bucketClass, { name });
  });

  it("rejects a class for another protocol until the class is corrected [K07-028]", async () => {
    const name = await bucketClass(`gcs-${count}`, { protocol: "gcs" });
    const { request, inputs } = await steps.request(`fits-${count}`, lookedUp({ bucketClassName: name }));
    await assert.rejects(
      lifecycles.request.create(inputs),
      /\[IncompatibleClass\].* "s3".* BucketClass .* "gcs"/,
    );
    assert.equal(
      (await statusOf(kinds.bucketRequest, request.name))["phase"],
      "ErrBucketClassDoesNotSupportProtocol",
    );
    await workflow.cluster.client.patch(kinds.bucketClass, { name }, { protocol: "s3" });
    const binding = await createResource(lifecycles.request, inputs);
    assert.deepEqual(await statusOf(kinds.bucketRequest, request.name), { phase: "Creating" });
    await steps.destroyRequest({ request, binding, bucketName: binding.id });
  });

  it("matches azureBlob between request and class, ignoring case [K07-021]", async () => {
    const name = await bucketClass(`blob-${count}`, { protocol: "azureblob" });
    const created = await steps.create(
      `blob-${count}`,
      lookedUp({ bucketClassName: name, protocol: "azureBlob" }),
    );
    assert.deepEqual(specOf(await find(kinds.bucket, created.bucketName))["protocol"], {
      protocolSignature: "azureBlob",
      azureBlob: { containerName: created.request.uid },
    });
    await steps.destroyRequest(created);
  });

  it("rejects the name of a request applied outside a program, and leaves that request unchanged [K07-002]", async () => {
    const reference = { namespace: workflow.namespace, name: `applied-${count}` };
    await workflow.cluster.client.create(kinds.bucketRequest, {
      metadata: reference,
      spec: { protocol: "s3" },
    });
    const before = await find(kinds.bucketRequest, reference.name);
    const guard = { kind: kinds.bucketRequest, ...reference, owner, resource: "applied" };
    const { target } = workflow.cluster;
    await assert.rejects(
      new Lifecycle(nameGuard).create({ ...guard, kubernetes: target }),
      errorWith(
        "ForeignObject",
        /BucketRequest \S+\/applied-\d+ /,
        "not created by pulumi-cosi",
        "another name",
      ),
    );
    await steps.destroyRequest(await steps.create(`beside-${count}`));
    assert.deepEqual(await find(kinds.bucketRequest, reference.name), before);
    assert.equal(await find(kinds.bucket, `bucket-applied-${count}-${workflow.namespace}`), undefined);
  });

  it("rejects a class whose provisioner has no registered driver", async () => {
    const name = await bucketClass(`far-${count}`, { provisioner: "far/away" });
    const reason = /\[IncompatibleClass\].* provisioner "far\/away"/;
    await refused(lookedUp({ bucketClassName: name }), reason, "ErrBucketClassNotFound");
  });

  it("rejects a missing Bucket and does not create it [K07-031]", async () => {
    const named = { bucketInstanceName: "nowhere" };
    await refused(named, /\[ObjectMissing\].* Bucket "nowhere"/, "ErrBucketNotFound");
    assert.equal(await find(kinds.bucket, "nowhere"), undefined);
  });

  it("rejects a Bucket that is being deleted or has another protocol [K07-086] [K07-106]", async () => {
    const name = `going-${count}`;
    await adminBucket(name);
    for (const phase of ["Deleting", "Deleted"]) {
      await workflow.cluster.client.patchStatus(kinds.bucket, { name }, { phase });
      await refused(
        { bucketInstanceName: name },
        new RegExp(`\\[ObjectTerminating\\].* phase ${phase}`),
        "ErrBucketDeletionInProgress",
      );
      count += 100;
    }
    await adminBucket(`gcs-${count}`, { protocol: { protocolSignature: "gcs", gcs: { bucketName: "x" } } });
    const other = { bucketInstanceName: `gcs-${count}` };
    await refused(other, /\[IncompatibleClass\].* "s3".* Bucket .* "gcs"/, "ErrBucketDoesNotSupportProtocol");
    count += 100;
    await adminBucket(`held-${count}`);
    const reference = { name: `held-${count}` };
    await workflow.cluster.client.patch(kinds.bucket, reference, {
      metadata: { finalizers: ["example.com/held"] },
    });
    await workflow.cluster.client.delete(kinds.bucket, reference);
    await refused(
      { bucketInstanceName: reference.name },
      /\[ObjectTerminating\].* being deleted/,
      "ErrBucketDeletionInProgress",
    );
    await workflow.cluster.client.patch(kinds.bucket, reference, { metadata: { finalizers: [] } });
  });

  it("rejects a namespace that the Bucket does not permit, by name or UID [K07-045]", async () => {
    const uid = await workflow.uidOfNamespace(workflow.namespace);
    const cases = [
      [],
      [{ name: workflow.namespace, uid: "of-before" }],
      [{ name: workflow.namespace }],
      [{ name: "elsewhere", uid: "x" }],
      [{ name: "elsewhere", uid }],
    ];
    for (const permittedNamespaces of cases) {
      count += 100;
      const name = `closed-${count}`;
      await adminBucket(name, { permittedNamespaces });
      const before = await find(kinds.bucket, name);
      await refused(
        { bucketInstanceName: name },
        /\[NamespaceNotPermitted\].*permittedNamespaces/,
        "ErrNamespaceNotPermitted",
      );
      assert.deepEqual(await find(kinds.bucket, name), before);
    }
  });

  it("rejects a class that permits a missing namespace, whose UID is unknown [K07-045]", async () => {
    const additionalPermittedNamespaces = [{ name: "default" }, { name: `gone-${workflow.namespace}` }];
    await refused(
      { bucketClass: { additionalPermittedNamespaces } },
      /\[ObjectMissing\] Namespace gone-.*additionalPermittedNamespaces/,
      "ErrNamespaceNotPermitted",
    );
  });

  it("rejects a name collision with another request's Bucket, and leaves that Bucket unchanged [K07-035]", async () => {
    const { namespace, cluster } = workflow;
    // `a-7` in `shop` and `a` in `7-shop` produce the same name.
    const first = await steps.create(`a-${count}`);
    const before = await find(kinds.bucket, first.bucketName);
    await cluster.client.create(namespaceKind, { metadata: { name: `${count}-${namespace}` } });
    workflow.driver.forget();
    const clash = new Steps202007(workflow, `${count}-${namespace}`);
    const reason = /\[ForeignObject\].* created for .*bucketInstanceName/;
    await assert.rejects(clash.create("a"), reason);
    assert.deepEqual(await find(kinds.bucket, first.bucketName), before);
    assert.deepEqual(workflow.driver.rpcs(), []);
    // After a kill, a request resumes with its own Bucket.
    const again = await createResource(lifecycles.request, first.binding.inputs);
    assert.equal(again.id, first.bucketName);
    await steps.destroyRequest(first);
  });

  it("binds to an admin's Bucket by name, changes only its binding, label, finalizer and phase, and never deletes it [K07-085] [K07-004] [K07-022] [K07-036] [K07-098]", async () => {
    const name = `archive-${count}`;
    await adminBucket(name, { releasePolicy: "Delete" });
    const before = specOf(await find(kinds.bucket, name));
    let joined: RequestSteps | undefined;
    const lines = await printed(async () => {
      joined = await steps.create(`joined-${count}`, { bucketInstanceName: name, bucketPrefix: "ignored-" });
    });
    assert.match(lines.join("\n"), /releasePolicy "Delete".*treated as "Retain"/);
    assert.ok(joined !== undefined);
    assert.deepEqual(workflow.driver.rpcs(), []);
    const access = await steps.grant(`joined-${count}`, joined);
    const bound = await find(kinds.bucket, name);
    const entry = `${accessNameOf(access.request)}:${workflow.namespace}/joined-${count}`;
    assert.deepEqual(specOf(bound), { ...before, bindings: [entry] });
    assert.deepEqual(bound?.metadata.finalizers, ["cosi.io/finalizer"]);
    const { grant } = workflow.driver.requests();
    assert.equal(grant[0]?.bucketName, `${name}-backend`);
    assert.deepEqual(grant[0].providerContext, {
      context: { $case: "s3Context", value: { location: "eu-2" } },
    });
    await steps.destroyAccess(access);
    await steps.destroyRequest(joined);
    const left = await find(kinds.bucket, name);
    assert.ok(left);
    assert.deepEqual((left["status"] as Properties)["phase"], "Released");
    assert.equal(left.metadata.finalizers, undefined);
    assert.deepEqual(workflow.driver.rpcs(), ["grant", "revoke"]);
  });

  describe("an existing request without its ownership annotations", () => {
    const strip = (kind: KubernetesKind, name: string, marks: Record<string, string | null>) =>
      workflow.cluster.client.patch(
        kind,
        { namespace: workflow.namespace, name },
        { metadata: { annotations: marks } },
      );
    const none = { [ownerAnnotation]: null, [stackIdAnnotation]: null };
    const another = { [ownerAnnotation]: "organization/shop/other" };

    it("is identified by its recorded UID, unless another stack has annotated it", async () => {
      const name = `stripped-${count}`;
      const created = await steps.create(name);
      const access = await steps.bindAccess(`${name}-rw`, created);
      for (const [kind, of, lifecycle, { outputs, inputs }] of [
        [kinds.bucketRequest, name, lifecycles.request, created.binding],
        [kinds.bucketAccessRequest, `${name}-rw`, lifecycles.accessRequest, access.binding],
      ] as const) {
        await strip(kind, of, none);
        await lifecycle.update(outputs, inputs);
        await strip(kind, of, another);
        await assert.rejects(
          lifecycle.update(outputs, inputs),
          errorWith("ForeignObject", "stack organization/shop/other"),
        );
      }
    });
  });

  describe("a BucketAccess without its request annotation", () => {
    const unmark = (name: string) =>
      workflow.cluster.client.patch(
        kinds.bucketAccess,
        { name },
        { metadata: { annotations: { [accessRequestAnnotation]: null } } },
      );

    it("is identified by its UID: refresh reports the drift, up repairs it, and delete works regardless", async () => {
      const created = await steps.create(`unmarked-${count}`);
      const access = await steps.bindAccess(`unmarked-${count}-rw`, created);
      const name = accessNameOf(access.request);
      const before = await find(kinds.bucketAccess, name);
      await unmark(name);
      const seen = await lifecycles.accessRequest.read(access.binding.outputs);
      assert.deepEqual(seen.outputs["drift"], [
        `BucketAccess's annotation ${accessRequestAnnotation} is missing`,
      ]);
      await lifecycles.accessRequest.update(seen.outputs, access.binding.inputs);
      const after = await find(kinds.bucketAccess, name);
      assert.deepEqual(after?.metadata.annotations, before?.metadata.annotations);
      await unmark(name);
      await lifecycles.accessRequest.delete(access.binding.outputs);
      assert.equal(await find(kinds.bucketAccess, name), undefined);
    });
  });

  describe("access requests", () => {
    let created: RequestSteps;

    before(async () => {
      beginRun();
      created = await steps.create("shared");
    });

    after(async () => {
      await steps.destroyRequest(created);
    });

    async function accessRefused(options: AccessOptions, reason: RegExp): Promise<void> {
      const name = `access-${count}`;
      await assert.rejects(steps.bindAccess(name, created, options), reason);
      assert.equal((await statusOf(kinds.bucketAccessRequest, name))["phase"], "Failed");
      assert.equal((await find(kinds.bucketAccessRequest, name))?.metadata.finalizers, undefined);
      assert.equal(await find(kinds.bucketAccess, `bucketaccess-${name}-${workflow.namespace}`), undefined);
      assert.deepEqual(workflow.driver.rpcs(), []);
    }

    it("rejects a class whose protocol or provisioner differs from the Bucket's [K07-067]", async () => {
      await accessRefused(
        { accessClass: { protocol: "gcs" } },
        /\[IncompatibleClass\].* protocol gcs.* Bucket .* has .* and s3/,
      );
      count += 100;
      await accessRefused(
        { accessClass: { provisioner: "far/away" } },
        /\[IncompatibleClass\].* provisioner far\/away and/,
      );
    });

    it("rejects a missing class [K07-066]", async () => {
      const inputs = { accessClass: undefined, accessClassName: "nowhere" };
      await accessRefused({ inputs }, /\[ClassNotFound\].* BucketAccessClass "nowhere"/);
    });

    it("infers the Bucket's only BucketRequest, and fails if there are none or several [K07-065]", async () => {
      const name = `sole-${count}`;
      await adminBucket(name);
      const inputs = { bucketRequest: undefined };
      const bucket = { ...created, bucketName: name };
      await assert.rejects(
        steps.bindAccess(`none-${count}`, bucket, { inputs }),
        /\[ObjectConflict\].* no BucketRequest/,
      );
      const one = await steps.create(`one-${count}`, { bucketInstanceName: name });
      const found = await steps.bindAccess(`one-${count}`, bucket, { inputs });
      assert.deepEqual(found.binding.outputs["bucketRequest"], {
        namespace: workflow.namespace,
        name: `one-${count}`,
      });
      const two = await steps.create(`two-${count}`, { bucketInstanceName: name });
      const several = new RegExp(`several BucketRequests \\(one-${count}, two-${count}\\)`);
      await assert.rejects(steps.bindAccess(`several-${count}`, bucket, { inputs }), several);
      await lifecycles.accessRequest.delete(found.binding.outputs);
      for (const request of [one, two]) await steps.destroyRequest(request);
    });

    it("rejects a namespace that is no longer permitted, however the request is named, and keeps existing bindings [K07-045]", async () => {
      const name = `revoked-${count}`;
      await adminBucket(name);
      const joined = await steps.create(`joined-${count}`, { bucketInstanceName: name });
      const bound = await steps.grant(`bound-${count}`, joined);
      const asked = await steps.bindAccess(`asked-${count}`, joined);
      workflow.driver.forget();
      await workflow.cluster.client.patch(kinds.bucket, { name }, { spec: { permittedNamespaces: [] } });
      for (const [index, inputs] of [{}, { bucketRequest: undefined }].entries()) {
        const late = `late-${index}-${count}`;
        await assert.rejects(steps.bindAccess(late, joined, { inputs }), /\[NamespaceNotPermitted\]/);
        assert.equal(await find(kinds.bucketAccess, `bucketaccess-${late}-${workflow.namespace}`), undefined);
      }
      // This access was admitted earlier and is waiting for its grant.
      await assert.rejects(
        createResource(lifecycles.access, steps.accessInputs(asked)),
        /\[NamespaceNotPermitted\]/,
      );
      assert.deepEqual(workflow.driver.rpcs(), []);
      const { outputs, inputs } = bound.binding;
      await lifecycles.accessRequest.update(outputs, inputs);
      await steps.destroyAccess(bound);
      await lifecycles.accessRequest.delete(asked.binding.outputs);
      await steps.destroyRequest(joined);
    });

    it("rejects a name collision with another request's BucketAccess, and leaves it unchanged", async () => {
      const name = `bucketaccess-taken-${count}-${workflow.namespace}`;
      const spec = {
        bucketAccessRequestName: "other",
        bucketAccessRequestNamespace: "elsewhere",
        provisioner: workflow.provisioner,
        accessSecretName: "x",
      };
      await workflow.cluster.client.create(kinds.bucketAccess, { metadata: { name }, spec });
      const before = await find(kinds.bucketAccess, name);
      await assert.rejects(
        steps.bindAccess(`taken-${count}`, created),
        /\[ForeignObject\].* BucketAccessRequest elsewhere\/other/,
      );
      assert.deepEqual(await find(kinds.bucketAccess, name), before);
      await workflow.cluster.client.delete(kinds.bucketAccess, { name });
    });

    it("rejects a foreign Secret and leaves it unchanged [K07-064]", async () => {
      const name = `foreign-${count}`;
      await workflow.cluster.client.create(secretKind, {
        metadata: { namespace: workflow.namespace, name },
        data: { key: "dmFsdWU=" },
      });
      const before = await find(secretKind, name);
      const access = await steps.bindAccess(`secret-${count}`, created, { accessSecretName: name });
      await assert.rejects(
        createResource(lifecycles.access, steps.accessInputs(access)),
        errorWith("ForeignObject", "not belong to BucketAccessRequest"),
      );
      assert.deepEqual(await find(secretKind, name), before);
      assert.deepEqual(workflow.driver.rpcs(), []);
      const own = await steps.grant(`own-${count}`, created);
      assert.ok((await find(secretKind, `own-${count}-creds`)) !== undefined);
      await steps.destroyAccess(own);
    });

    it("rejects a missing ServiceAccount, and writes no Secret for an existing one [K07-063]", async () => {
      const access = await steps.bindAccess(`robot-${count}`, created, { serviceAccountName: "robot" });
      const inputs = steps.accessInputs(access);
      await assert.rejects(
        createResource(lifecycles.access, inputs),
        errorWith("ObjectMissing", /ServiceAccount \S*robot /, "serviceAccountName"),
      );
      assert.deepEqual(workflow.driver.rpcs(), []);
      await workflow.cluster.client.create(serviceAccountKind, {
        metadata: { namespace: workflow.namespace, name: "robot" },
      });
      workflow.driver.credentialsFor = () => [];
      const granted = await steps.complete({
        ...access,
        access: await createResource(lifecycles.access, inputs),
      });
      assert.equal(
        workflow.driver.requests().grant[0]?.permissions.get("cosi.io/service-account"),
        `${workflow.namespace}/robot`,
      );
      const secrets = await workflow.cluster.client.list(secretKind, { namespace: workflow.namespace });
      assert.deepEqual(
        secrets.filter(({ metadata }) => metadata.name.startsWith("robot")),
        [],
      );
      await steps.destroyAccess(granted);
    });

    it("rejects a missing provisioner namespace and does not create it [K07-072]", async () => {
      const provisioner = `nowhere-${count}/rgw.example.com`;
      await adminBucket(`far-${count}`, { provisioner });
      const joined = await steps.create(`far-${count}`, {
        bucketInstanceName: `far-${count}`,
        inputs: { provisioner },
      });
      const options = { accessClass: { provisioner }, inputs: { provisioner } };
      const access = await steps.bindAccess(`far-${count}`, joined, options);
      await assert.rejects(
        createResource(lifecycles.access, steps.accessInputs(access)),
        /\[ObjectMissing\] Namespace nowhere-\d+ .* provisioner/,
      );
      assert.equal(await find(namespaceKind, `nowhere-${count}`), undefined);
      assert.deepEqual(workflow.driver.rpcs(), []);
      assert.equal(
        specOf(await find(kinds.bucketAccess, accessNameOf(access.request)))["accessSecretName"],
        accessNameOf(access.request),
      );
    });
  });
});
