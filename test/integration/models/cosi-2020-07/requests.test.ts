import assert from "node:assert/strict";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { namespaceKind, secretKind, serviceAccountKind } from "../../../../provider/kubernetes/object";
import { ownerAnnotation, stackIdAnnotation } from "../../../../provider/kubernetes/ownership";
import { accessRequestAnnotation } from "../../../../provider/models/cosi-2020-07/kinds";
import { assertCode } from "../../../support/errors";
import { kinds } from "../../../support/models/cosi-2020-07/crds";
import { Fixture202007 } from "../../../support/models/cosi-2020-07/fixture";
import type { StoringController } from "../../../support/models/cosi-2020-07/storing-controller";
import type { Parts, Tenant } from "../../../support/models/cosi-2020-07/tenant";

describe("request validation (COSI proposal of 2020-07-08)", function () {
  this.timeout(120_000);
  let fixture: Fixture202007;
  let driver: StoringController;
  let client: KubernetesClient;
  let provisioner: string;
  let tenant: Tenant;
  let namespace: string;
  /** A program that binds to the Bucket of `createAdminBucket`. */
  let brownfield: Parts;

  before(async () => {
    fixture = await Fixture202007.start();
    ({ driver, provisioner } = fixture);
    ({ client } = fixture.cluster);
  });
  beforeEach(async () => {
    fixture.reset();
    tenant = await fixture.tenant();
    ({ namespace } = tenant);
    brownfield = { request: { bucketInstanceName: tenant.bucketName } };
  });
  after(() => fixture.stop());

  const createClass = (name: string, fields: object = {}, kind = kinds.bucketClass) =>
    client.create(kind, { metadata: { name }, provisioner, protocol: "s3", ...fields });

  /** Asserts that `up` rejects the request and sets its phase, without a finalizer, an RPC or a write to the Bucket. */
  async function assertRejected(reason: RegExp, phase: string, by = tenant): Promise<void> {
    const before = await by.get("bucket");
    driver.forget();
    assert.match(await by.failUp(), reason);
    assert.deepEqual(
      [await by.phase("bucketRequest"), await by.finalizers("bucketRequest")],
      [phase, undefined],
    );
    assert.deepEqual([await by.get("bucket"), driver.rpcs()], [before, []]);
  }

  /** Asserts that `up` rejects the access request, without a finalizer, a grant or a write to the BucketAccess. */
  async function assertAccessRejected(reason: RegExp, by = tenant): Promise<void> {
    const before = await by.get("bucketAccess");
    assert.match(await by.failUp(), reason);
    assert.equal(await by.phase("bucketAccessRequest"), "Failed");
    assert.equal(await by.finalizers("bucketAccessRequest"), undefined);
    assert.deepEqual([await by.get("bucketAccess"), driver.requests().grant], [before, []]);
  }

  it("rejects a class that is missing, or for another protocol or driver, until it is corrected [K07-021] [K07-025] [K07-028]", async () => {
    const name = `blobs-${namespace}`;
    tenant.write({ request: { protocol: "azureBlob", bucketClassName: name }, access: null });
    await assertRejected(/\[ClassNotFound\].* BucketClass "blobs-/, "ErrBucketClassNotFound");
    await createClass(name, { protocol: "gcs", provisioner: "far/away" });
    await assertRejected(/\[IncompatibleClass\].* provisioner "far\/away"/, "ErrBucketClassNotFound");
    await client.patch(kinds.bucketClass, { name }, { provisioner });
    const mismatch = /\[IncompatibleClass\].* "azureBlob".* BucketClass .* "gcs"/;
    await assertRejected(mismatch, "ErrBucketClassDoesNotSupportProtocol");
    // The protocol's case is ignored.
    await client.patch(kinds.bucketClass, { name }, { protocol: "azureblob" });
    await tenant.up();
    assert.deepEqual(await tenant.status("bucketRequest"), { phase: "Creating" });
    assert.deepEqual((await tenant.spec("bucket"))["protocol"], {
      protocolSignature: "azureBlob",
      azureBlob: { containerName: (await tenant.get("bucketRequest"))?.metadata.uid },
    });
  });

  it("uses the only default class of its protocol, whoever created it, and keeps its choice [K07-026] [K07-027]", async () => {
    const [azure, first, second] = [`azure-${namespace}`, `first-${namespace}`, `second-${namespace}`];
    const parts = { bucketClass: null, access: null };
    tenant.write(parts);
    try {
      await createClass(azure, { protocol: "azureBlob", isDefaultBucketClass: true });
      await createClass(`other-${namespace}`);
      await assertRejected(/\[ClassNotFound\].* default .*"s3"/, "ErrBucketClassNotFound");
      await createClass(first, { isDefaultBucketClass: true });
      await tenant.up();
      await createClass(second, { isDefaultBucketClass: true });
      await tenant.up();
      assert.deepEqual(driver.rpcs(), ["create"]);
      assert.equal((await tenant.spec("bucket"))["bucketClassName"], first);
      assert.equal((await tenant.spec("bucketRequest"))["bucketClassName"], undefined);
      const late = await fixture.tenant();
      late.write(parts);
      await assertRejected(
        new RegExp(`DefaultClassConflict.*: ${first}, ${second}`),
        "ErrBucketClassNotFound",
        late,
      );
    } finally {
      for (const name of [azure, first, second]) await client.delete(kinds.bucketClass, { name });
    }
  });

  it("rejects the name of a request applied outside a program, and leaves that request unchanged [K07-002]", async () => {
    const metadata = { namespace, name: "photos" };
    await client.create(kinds.bucketRequest, { metadata, spec: { protocol: "s3" } });
    const before = await tenant.get("bucketRequest");
    const error = await tenant.failUp({ access: null });
    assertCode(
      error,
      "ForeignObject",
      `BucketRequest ${namespace}/photos `,
      "not created by pulumi-cosi",
      "another name",
    );
    await tenant.up({ request: { name: "beside" }, access: null });
    assert.deepEqual([await tenant.get("bucketRequest"), await tenant.get("bucket")], [before, undefined]);
  });

  it("rejects a Bucket that is missing, has another protocol or is being deleted [K07-031] [K07-086] [K07-106]", async () => {
    tenant.write({ ...brownfield, access: null });
    await assertRejected(/\[ObjectMissing\].* Bucket "bucket-photos-/, "ErrBucketNotFound");
    await fixture.createAdminBucket(tenant, {
      protocol: { protocolSignature: "gcs", gcs: { bucketName: "x" } },
    });
    await assertRejected(/\[IncompatibleClass\].* "s3".* Bucket .* "gcs"/, "ErrBucketDoesNotSupportProtocol");
    for (const phase of ["Deleting", "Deleted"]) {
      await client.patchStatus(kinds.bucket, { name: tenant.bucketName }, { phase });
      await assertRejected(
        new RegExp(`\\[ObjectTerminating\\].* phase ${phase}`),
        "ErrBucketDeletionInProgress",
      );
    }
    await client.patchStatus(kinds.bucket, { name: tenant.bucketName }, { phase: "Released" });
    await tenant.patch("bucket", { metadata: { finalizers: ["example.com/held"] } });
    await tenant.delete("bucket");
    await assertRejected(/\[ObjectTerminating\].* being deleted/, "ErrBucketDeletionInProgress");
    await tenant.patch("bucket", { metadata: { finalizers: [] } });
  });

  it("rejects a namespace that the Bucket does not permit, by name or UID [K07-045]", async () => {
    const { uid } = await fixture.permitted(namespace);
    tenant.write({ ...brownfield, access: null });
    await fixture.createAdminBucket(tenant);
    const entries = [{ name: namespace, uid: "of-before" }, { name: namespace }, { name: "elsewhere", uid }];
    for (const permittedNamespaces of [[], entries]) {
      await tenant.patch("bucket", { spec: { permittedNamespaces } });
      await assertRejected(/\[NamespaceNotPermitted\].*permittedNamespaces/, "ErrNamespaceNotPermitted");
    }
  });

  it("rejects a class that permits a missing namespace, whose UID is unknown [K07-045]", async () => {
    const additionalPermittedNamespaces = [{ name: "default" }, { name: `gone-${namespace}` }];
    tenant.write({ bucketClass: { additionalPermittedNamespaces }, access: null });
    const reason = /\[ObjectMissing\] Namespace gone-.*additionalPermittedNamespaces/;
    await assertRejected(reason, "ErrNamespaceNotPermitted");
  });

  it("gives a request that derives the same Bucket name neither the Bucket nor access to it [K07-035]", async () => {
    await tenant.up({ access: null });
    const before = await tenant.get("bucket");
    // `photos` in `test-7` and `photos-test` in `7` produce the same name.
    const name = namespace.replace("test-", "");
    await client.create(namespaceKind, { metadata: { name } });
    const clash = await fixture.tenant(name);
    const error = await clash.failUp({ request: { name: "photos-test" }, access: null });
    assertCode(error, "ForeignObject", /created for .*bucketInstanceName/);
    clash.write({ request: null, access: { bucketInstance: tenant.bucketName } });
    await assertAccessRejected(/\[ObjectConflict\].* no BucketRequest/, clash);
    assert.deepEqual([await tenant.get("bucket"), driver.rpcs()], [before, ["create"]]);
    // After a kill, a request resumes with its own Bucket.
    for (const label of ["bucket", "request"]) tenant.stack.forget(label);
    await tenant.up();
    assert.equal((await tenant.get("bucket"))?.metadata.uid, before?.metadata.uid);
  });

  it("binds to an admin's Bucket by name, changes only its binding, label, finalizer and phase, and never deletes it [K07-085] [K07-004] [K07-022] [K07-036] [K07-098]", async () => {
    await fixture.createAdminBucket(tenant, { releasePolicy: "Delete" });
    const before = await tenant.spec("bucket");
    const warnings = await tenant.up({ request: { ...brownfield.request, bucketPrefix: "ignored-" } });
    assert.match(warnings, /releasePolicy "Delete".*treated as "Retain"/);
    assert.deepEqual(await tenant.spec("bucket"), {
      ...before,
      bindings: [`${tenant.accessName}:${namespace}/photos`],
    });
    assert.deepEqual(await tenant.finalizers("bucket"), ["cosi.io/finalizer"]);
    const [grant] = driver.requests().grant;
    assert.equal(grant?.bucketName, "legacy");
    assert.deepEqual(grant.providerContext, { context: { $case: "s3Context", value: { location: "eu-2" } } });
    await tenant.destroy();
    assert.deepEqual(
      [await tenant.phase("bucket"), await tenant.finalizers("bucket")],
      ["Released", undefined],
    );
    assert.deepEqual(driver.rpcs(), ["grant", "revoke"]);
  });

  for (const key of ["bucketRequest", "bucketAccessRequest"] as const) {
    it(`identifies a ${kinds[key].kind} without ownership annotations by its UID, unless another stack has annotated it`, async () => {
      await tenant.up(key === "bucketRequest" ? { access: null } : {});
      // A missing finalizer makes the next `up` update the binding.
      const strip = async (annotations: object) => {
        await tenant.patch(key, { metadata: { annotations, finalizers: null } });
        return (await tenant.stack.up({ refresh: true })).message;
      };
      assert.equal(await strip({ [ownerAnnotation]: null, [stackIdAnnotation]: null }), "");
      assert.deepEqual(await tenant.finalizers(key), ["cosi.io/finalizer"]);
      const other = { [ownerAnnotation]: "organization/shop/other", [stackIdAnnotation]: null };
      assertCode(await strip(other), "ForeignObject", "stack organization/shop/other");
    });
  }

  it("identifies a BucketAccess without its request annotation by its UID, to repair or delete it", async () => {
    await tenant.up({});
    const annotations = async () => (await tenant.get("bucketAccess"))?.metadata.annotations;
    const strip = () =>
      tenant.patch("bucketAccess", { metadata: { annotations: { [accessRequestAnnotation]: null } } });
    const before = await annotations();
    await strip();
    await tenant.stack.refresh();
    const drift = [`BucketAccess's annotation ${accessRequestAnnotation} is missing`];
    assert.deepEqual(tenant.stack.outputs("accessRequest")["drift"], drift);
    await tenant.up();
    assert.deepEqual(await annotations(), before);
    await strip();
    await tenant.destroy();
    assert.equal(await tenant.get("bucketAccess"), undefined);
  });

  describe("an access request", () => {
    beforeEach(() => fixture.createAdminBucket(tenant));

    it("rejects a class that is missing, or whose protocol or provisioner differs from the Bucket's [K07-066] [K07-067]", async () => {
      const name = `named-${namespace}`;
      tenant.write({ ...brownfield, access: { bucketAccessClassName: name } });
      await assertAccessRejected(/\[ClassNotFound\].* BucketAccessClass "named-/);
      await createClass(name, { protocol: "gcs" }, kinds.bucketAccessClass);
      await assertAccessRejected(/\[IncompatibleClass\].* protocol gcs.* Bucket .* has .* and s3/);
      await client.patch(kinds.bucketAccessClass, { name }, { protocol: "s3", provisioner: "far/away" });
      await assertAccessRejected(/\[IncompatibleClass\].* provisioner far\/away and/);
    });

    it("infers the Bucket's only BucketRequest, and fails if there are none or several [K07-065]", async () => {
      const createRequest = (name: string, protocol = "s3") =>
        client.create(kinds.bucketRequest, {
          metadata: { namespace, name },
          spec: { protocol, ...brownfield.request },
        });
      tenant.write({ request: null, access: { bucketInstance: tenant.bucketName } });
      await createRequest("other-protocol", "gcs");
      await assertAccessRejected(/\[ObjectConflict\].* no BucketRequest/);
      for (const name of ["one", "two"]) await createRequest(name);
      await assertAccessRejected(/several BucketRequests \(one, two\)/);
      await client.delete(kinds.bucketRequest, { namespace, name: "two" });
      await tenant.up();
      assert.deepEqual((await tenant.spec("bucket"))["bindings"], [`${tenant.accessName}:${namespace}/one`]);
    });

    it("rejects a namespace that is no longer permitted, however the request is named, and keeps existing bindings [K07-045]", async () => {
      const withAccess = (name: string, bucket: string) => ({
        ...brownfield,
        more: `new july.BucketAccessRequest("${name}", { namespace, ${bucket}, bucketAccessClass, serviceAccountName: "none" });`,
      });
      await tenant.up(brownfield);
      // This access is admitted, but its grant waits for a ServiceAccount.
      const admitted = withAccess("admitted", "bucketRequest");
      assertCode(await tenant.failUp(admitted), "ObjectMissing");
      await tenant.patch("bucket", { spec: { permittedNamespaces: [] } });
      assertCode(await tenant.failUp(admitted), "NamespaceNotPermitted");
      const buckets = { given: "bucketRequest", inferred: `bucketInstance: "${tenant.bucketName}"` };
      for (const [name, bucket] of Object.entries(buckets)) {
        assertCode(await tenant.failUp(withAccess(name, bucket)), "NamespaceNotPermitted");
        assert.equal(
          await client.get(kinds.bucketAccess, { name: `bucketaccess-${name}-${namespace}` }),
          undefined,
        );
      }
      await tenant.up({ ...brownfield, access: { accessSecretName: "moved" } });
      assert.deepEqual(driver.rpcs(), ["grant"]);
    });

    it("adopts an existing BucketAccess only if it has the same request and spec [K07-070]", async () => {
      const { accessName: name } = tenant;
      const request = { bucketAccessRequestName: "web", bucketAccessRequestNamespace: namespace };
      const spec = { ...request, provisioner, accessSecretName: name, parameters: { role: "writer" } };
      const create = (changes: object) =>
        client.create(kinds.bucketAccess, { metadata: { name }, spec: { ...spec, ...changes } });
      tenant.write({ ...brownfield, accessClass: { parameters: spec.parameters } });
      for (const [changes, reason] of [
        [{ bucketAccessRequestName: "other" }, /\[ForeignObject\].* BucketAccessRequest \S+\/other/],
        [{ parameters: { role: "admin" } }, /\[ForeignObject\].* another UID or spec/],
      ] as const) {
        await create(changes);
        await assertAccessRejected(reason);
        await tenant.delete("bucketAccess");
      }
      const { metadata } = await create({});
      await tenant.up();
      assert.equal(tenant.stack.id("accessRequest"), metadata.uid);
    });

    it("rejects a foreign Secret and leaves it unchanged [K07-064]", async () => {
      const metadata = { namespace, name: "web-creds" };
      await client.create(secretKind, { metadata, stringData: { key: "value" } });
      const before = await client.get(secretKind, metadata);
      assertCode(await tenant.failUp(brownfield), "ForeignObject", "not belong to BucketAccessRequest");
      assert.deepEqual([await client.get(secretKind, metadata), driver.rpcs()], [before, []]);
    });

    it("rejects a missing ServiceAccount, and writes no Secret for an existing one [K07-063] [K07-071] [K07-077]", async () => {
      tenant.write({ ...brownfield, access: { accessSecretName: undefined, serviceAccountName: "robot" } });
      assertCode(await tenant.failUp(), "ObjectMissing", /ServiceAccount \S*robot /, "serviceAccountName");
      assert.deepEqual(driver.rpcs(), []);
      await client.create(serviceAccountKind, { metadata: { namespace, name: "robot" } });
      driver.credentialsFor = () => [];
      await tenant.up();
      assert.deepEqual(Object.fromEntries(driver.requests().grant[0]?.permissions ?? []), {
        "cosi.io/bucket-access": tenant.accessName,
        "cosi.io/service-account": `${namespace}/robot`,
      });
      assert.deepEqual(await tenant.spec("bucketAccess"), {
        bucketAccessRequestName: "web",
        bucketAccessRequestNamespace: namespace,
        serviceAccountName: "robot",
        provisioner,
        parameters: {},
      });
      assert.deepEqual(await client.list(secretKind, { namespace }), []);
    });

    it("rejects a missing provisioner namespace and does not create it [K07-072]", async () => {
      const driverName = "nowhere/rgw.example.com";
      await tenant.patch("bucket", { spec: { provisioner: driverName } });
      const error = await tenant.failUp({ ...brownfield, driver: { driverName } });
      assertCode(error, "ObjectMissing", /Namespace nowhere .* provisioner/);
      assert.deepEqual(
        [await client.get(namespaceKind, { name: "nowhere" }), driver.rpcs()],
        [undefined, []],
      );
      assert.equal((await tenant.spec("bucketAccess"))["accessSecretName"], tenant.accessName);
    });
  });
});
