import assert from "node:assert/strict";
import { leaseKind } from "../../../provider/kubernetes/controller-conflict";
import {
  configMapKind,
  deploymentKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../provider/kubernetes/object";
import type { KubernetesTarget } from "../../../provider/kubernetes/target";
import {
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../../provider/models/objectbucket/kinds";
import { bucketClaimKind, controllerDeployment } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { driverName } from "../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../support/errors";
import { ObjectStorageFixture } from "../../support/models/objectstorage/fixture";
import { ClaimHarness } from "../../support/models/objectbucket/claim-harness";
import { assertSucceeded } from "../../support/program-stack";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { configMapOf, obcOf, obOf, rookClaim, secretOf } from "../../support/models/objectbucket/rook-claim";
import { beginRun } from "../../support/run";
import { asNobody, newNamespace, stackId } from "../../support/kubernetes/shared-cluster";
import { owner } from "../../support/models/objectstorage/objects";
import { nameGuardProvider as guardProvider } from "../../support/providers";

describe("detection of controllers that would act on the same claims", function () {
  this.timeout(120_000);
  const guard = new Lifecycle(guardProvider);
  const created: [KubernetesKind, KubernetesObject][] = [];
  let fixture: ObjectStorageFixture;
  let namespace: string;
  let runs = 0;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
  });
  beforeEach(async () => {
    beginRun();
    fixture.reset();
    namespace = await newNamespace(fixture.cluster);
  });
  afterEach(async () => {
    for (const [kind, { metadata }] of created.splice(0)) await fixture.cluster.client.delete(kind, metadata);
  });
  after(() => fixture.stop());

  /** Lookups are cached per client, and a different kubeconfig text gets a new client, as a new run does. */
  function newTarget(kubeconfig = fixture.cluster.kubeconfig): KubernetesTarget {
    return { kubeconfig: kubeconfig + "\n".repeat(++runs), stackId };
  }

  async function create(kind: KubernetesKind, object: KubernetesObject): Promise<void> {
    created.push([kind, await fixture.cluster.client.create(kind, object)]);
  }

  function lease(name: string, { ageSeconds = 60, holderIdentity = "pod-1" } = {}): Promise<void> {
    const renewTime = new Date(Date.now() - ageSeconds * 1000).toISOString().replace("Z", "000Z");
    const spec = { holderIdentity, leaseDurationSeconds: 150, renewTime };
    return create(leaseKind, { metadata: { namespace, name }, spec });
  }

  async function deployment(name: string): Promise<void> {
    const labels = { app: name };
    const template = { metadata: { labels }, spec: { containers: [{ name: "a", image: "a" }] } };
    const metadata = { namespace, name };
    await create(deploymentKind, { metadata, spec: { selector: { matchLabels: labels }, template } });
    const status = { replicas: 1, readyReplicas: 1, availableReplicas: 1 };
    await fixture.cluster.client.patchStatus(deploymentKind, metadata, status);
  }

  describe("COSI [OS1-006]", () => {
    const claim = (changes: Properties = {}): Properties => ({
      kubernetes: newTarget(),
      kind: bucketClaimKind,
      namespace,
      name: "photos",
      owner,
      resource: "photos",
      conflictingDeployment: controllerDeployment,
      conflictingSidecar: "VersityGW.cosi.dev",
      ...changes,
    });

    const allowing = "cosi.objectstorage.install({ allowController: true });";
    const sidecarLease = `${driverName.replaceAll(".", "-")}-cosi`;

    for (const name of ["container-object-storage-controller", "objectstorage-controller"]) {
      it(`rejects a claim beside the Deployment ${name}`, async () => {
        await deployment(name);
        await assert.rejects(
          guard.create(claim()),
          errorWith("ControllerConflict", "COSI controller", `${namespace}/${name}`),
        );
      });
    }

    it("finds the controller by its Lease", async () => {
      await lease("leader-lock-cosi-controller-manager");
      await assert.rejects(
        guard.create(claim()),
        errorWith("ControllerConflict", "COSI controller", "(Lease "),
      );
    });

    it("rejects a claim beside the driver's sidecar, unless the check is disabled", async () => {
      await lease("versitygw-cosi-dev-cosi");
      await assert.rejects(
        guard.create(claim()),
        errorWith("ControllerConflict", "sidecar", "VersityGW.cosi.dev"),
      );
      await guard.create(claim({ conflictingDeployment: undefined }));
    });

    it("ignores expired, released and unrelated Leases", async () => {
      await lease("versitygw-cosi-dev-cosi", { ageSeconds: 151 });
      await lease("leader-lock-cosi-controller-manager", { holderIdentity: "" });
      await lease("cert-manager-controller");
      assert.deepEqual(await printed(() => guard.create(claim())), []);
    });

    it("warns about the sidecar of another driver", async () => {
      await lease("ceph-objectstorage-k8s-io-cosi");
      const lines = await printed(() => guard.create(claim()));
      assert.match(lines.join("\n"), /^warning: Lease \S+\/ceph-\S+ .*another driver.*$/);
    });

    it("warns and continues for a user who may list neither Leases nor Deployments", async () => {
      const apiVersion = "rbac.authorization.k8s.io/v1";
      const metadata = { namespace, name: "claims" };
      const rules = [{ apiGroups: ["*"], resources: ["*"], verbs: ["get"] }];
      await create({ apiVersion, kind: "Role", plural: "roles" }, { metadata, rules });
      await create(
        { apiVersion, kind: "RoleBinding", plural: "rolebindings" },
        { metadata, roleRef: { kind: "Role", name: "claims" }, subjects: [{ kind: "User", name: "nobody" }] },
      );
      const lines = await printed(() =>
        guard.create(claim({ kubernetes: newTarget(asNobody(fixture.cluster)) })),
      );
      assert.deepEqual(lines.map((line) => /may not list (\w+)/.exec(line)?.[1]).sort(), [
        "Deployments",
        "Leases",
      ]);
    });

    it("shows no diff for a claim that was created without the sidecar check", async () => {
      const inputs = claim();
      const { outputs } = await guard.create({ ...inputs, conflictingSidecar: undefined });
      const checked = await guard.check(outputs, inputs);
      assert.equal((await guard.diff(outputs, checked.inputs)).changes, false);
    });

    it("sends no grant for an access that is recreated beside the sidecar", async () => {
      const { stack } = await fixture.stack();
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.destroy({ targets: ["cosi:BucketAccess::rw"] }));
      fixture.driver.forget();
      await lease(sidecarLease);
      const { stoppedAt, message } = await stack.up();
      assert.equal(stoppedAt, "access");
      assertCode(message, "ControllerConflict", "sidecar");
      assert.deepEqual(fixture.driver.rpcs(), []);
      assertSucceeded(await stack.destroy());
    });

    it("keeps the key of an access that is replaced beside the sidecar, unless the program allows it", async () => {
      const { stack } = await fixture.stack();
      assertSucceeded(await stack.up());
      await lease(sidecarLease);
      stack.program = stack.program.replace('"keys-"', '"other-keys-"');
      assertCode((await stack.up()).message, "ControllerConflict", "sidecar");
      assert.deepEqual(fixture.driver.rpcs(), ["create", "grant"]);
      stack.program = allowing + stack.program;
      assertSucceeded(await stack.up());
      assert.deepEqual(fixture.driver.rpcs(), ["create", "grant", "revoke", "grant"]);
      assertSucceeded(await stack.destroy());
    });

    it("leaves an existing access unchanged, and destroys it beside controller and sidecar", async () => {
      const deployed = await fixture.stack();
      const { stack } = deployed;
      const { program } = stack;
      stack.program = allowing + program;
      assertSucceeded(await stack.up());
      const before = stack.outputs("access");
      await lease(sidecarLease);
      stack.program = program;
      assertSucceeded(await stack.up());
      await deployment(controllerDeployment);
      assertSucceeded(await stack.up());
      assert.deepEqual(stack.outputs("access"), before);
      assertSucceeded(await stack.destroy());
      await fixture.assertNothingLeft(deployed);
    });
  });

  describe("Rook and NooBaa [OBC-036]", () => {
    let harness: ClaimHarness;
    const served = (provisioner: string) => ({
      storageClass: { provisioner, allowOperatorProvisioner: true },
    });

    beforeEach(async () => {
      harness = await ClaimHarness.start({ namespace });
    });
    afterEach(() => harness.stop());

    for (const [name, suffix] of [
      ["rook-ceph-operator", "ceph.rook.io/bucket"],
      ["noobaa-operator", "noobaa.io/obc"],
    ] as const) {
      it(`rejects a claim that ${name} serves, and accepts it with the default provisioner`, async () => {
        await deployment(name);
        const stack = await harness.stack("photos", served(`${namespace}.${suffix}`));
        const { message } = await stack.up();
        assertCode(message, "ControllerConflict", "create ObjectBucketClaim", "operator");
        assert.deepEqual(await fixture.cluster.client.list(objectBucketClaimKind, { namespace }), []);
        assertSucceeded(await stack.edit({}).up());
        assertSucceeded(await stack.destroy());
      });
    }

    it("only warns when the provisioner's prefix is not the operator's namespace", async () => {
      await deployment("rook-ceph-operator");
      const stack = await harness.stack("photos", served("retired.ceph.rook.io/bucket"));
      const result = await stack.up();
      assertSucceeded(result);
      assert.match(result.warnings.join("\n"), /Rook operator .* provisioner retired\./);
      assertSucceeded(await stack.destroy());
    });

    it("adopts a claim beside its operator only after the StorageClass is deleted", async () => {
      const { client } = fixture.cluster;
      const known = { ...rookClaim, namespace, storageClassName: namespace };
      const { metadata } = await client.create(objectBucketClaimKind, obcOf({ ...known, uid: "" }));
      const bound = { ...known, uid: metadata.uid ?? "" };
      await client.create(secretKind, secretOf(bound));
      await client.create(configMapKind, configMapOf(bound));
      const bucket = await client.create(objectBucketKind, obOf(bound));
      await client.patchStatus(objectBucketKind, bucket.metadata, { phase: "Bound" });
      await client.patchStatus(objectBucketClaimKind, metadata, { phase: "Bound" });
      await create(storageClassKind, { metadata: { name: namespace }, provisioner: "ceph.rook.io/bucket" });
      await deployment("rook-ceph-operator");
      const stack = await harness.stack("photos", {
        claim: { adopt: true, storageClassName: namespace, generateBucketName: undefined },
      });
      assertCode(
        (await stack.up()).message,
        "ControllerConflict",
        "adopt ObjectBucketClaim",
        "Rook operator",
      );
      await client.delete(storageClassKind, { name: namespace });
      assertSucceeded(await stack.up());
    });
  });
});
