import assert from "node:assert/strict";
import { deploymentKind } from "../../../../provider/kubernetes/object";
import {
  ownerAnnotation,
  resourceAnnotation,
  stackIdAnnotation,
} from "../../../../provider/kubernetes/ownership";
import { bucketClaimKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { assertCode, errorWith } from "../../../support/errors";
import { Lifecycle, printed } from "../../../support/lifecycle";
import { beginRun } from "../../../support/run";
import {
  asNobody,
  cluster,
  newNamespace,
  stackId,
  type Cluster,
} from "../../../support/kubernetes/shared-cluster";
import {
  createOwned,
  installDefinitions,
  ownerAnnotations,
  owner,
} from "../../../support/models/objectstorage/objects";
import {
  deletionGuardProvider as deletionGuard,
  nameGuardProvider as provider,
} from "../../../support/providers";

const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
const resource = "cosi:objectstorage:BucketClaim::photos";
const spec = { bucketClassName: "gold", protocols: ["S3"] };

describe("the name guard", function () {
  this.timeout(120_000);
  const guard = new Lifecycle(provider);
  let kube: Cluster;
  let inputs: { namespace: string; name: string } & Record<string, unknown>;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  beforeEach(async () => {
    const namespace = await newNamespace(kube);
    const writer = { owner, resource };
    inputs = { kubernetes: kube.target, kind: bucketClaimKind, namespace, name: "photos", ...writer };
  });

  const claim = (annotations: Record<string, string>) =>
    createOwned(kube, bucketClaimKind, { namespace: inputs.namespace, name: "photos", spec, annotations });

  it("accepts an unused name and does nothing on delete", async () => {
    const { id, outputs } = await guard.create(inputs);
    assert.equal(id, `bucketclaim/${inputs.namespace}/photos`);
    await guard.delete(outputs);
  });

  it("reports a missing namespace immediately, only once, and continues", async () => {
    const lines = await printed(async () => {
      await guard.create(inputs);
      await guard.create({ ...inputs, namespace: "nowhere" });
      await guard.create({ ...inputs, namespace: "nowhere", name: "films" });
    });
    assert.deepEqual(lines, [
      "warning: Namespace nowhere: does not exist. @pulumi/kubernetes waits a minute for it. If this program " +
        "creates it, pass its metadata.name output as namespace. Otherwise create the namespace, or correct its name.",
    ]);
  });

  it("rejects a foreign claim and leaves it unchanged [OS1-018]", async () => {
    const found = await claim({});
    await assert.rejects(
      guard.create(inputs),
      errorWith(
        "ForeignObject",
        `BucketClaim ${inputs.namespace}/photos`,
        "not created by pulumi-cosi",
        "another name",
      ),
    );
    const after = await kube.client.get(bucketClaimKind, inputs);
    assert.equal(after?.metadata.resourceVersion, found.metadata.resourceVersion);
  });

  it("rejects another stack's claim and names the stack", async () => {
    await claim({ [ownerAnnotation]: "organization/shop/production" });
    await assert.rejects(
      guard.create(inputs),
      errorWith("ForeignObject", "stack organization/shop/production"),
    );
  });

  it("accepts an object that this component wrote in a killed run", async () => {
    await claim({ ...ownerAnnotations, [resourceAnnotation]: resource });
    await guard.create(inputs);
  });

  it("rejects an object from a differently named component, and suggests the alias for a rename", async () => {
    await claim({ ...ownerAnnotations, [resourceAnnotation]: "cosi:objectstorage:BucketClaim::pictures" });
    await assert.rejects(
      guard.create(inputs),
      /\[ForeignObject\] .*BucketClaim::photos".* aliases: \[\{ name: "pictures" \}\]/,
    );
  });

  it("suggests no alias for an object that a component of another type wrote", async () => {
    await claim({ ...ownerAnnotations, [resourceAnnotation]: "cosi:index:AppBucket::pictures" });
    await assert.rejects(
      guard.create(inputs),
      /\[ForeignObject\] .*AppBucket::pictures" of this stack\. Choose another name for "\S+BucketClaim::photos"\.$/,
    );
  });

  it("rejects an object from a same-named stack with different state, and reports both ids and how to recover", async () => {
    const other = "0b2f4f3c-6f2c-4d0e-9a57-0d2f6f0f7a11";
    await claim({ ...ownerAnnotations, [stackIdAnnotation]: other, [resourceAnnotation]: resource });
    await assert.rejects(
      guard.create(inputs),
      errorWith(
        "ForeignObject",
        `stack ${owner} `,
        `pulumi-cosi/stack-id is ${other}`,
        `stack's is ${stackId}`,
        new RegExp(`install\\(\\{ stackId: "${other}" \\}\\)$`),
      ),
    );
  });

  it("explains how to fix an invalid stack id", async () => {
    await claim({ ...ownerAnnotations, [stackIdAnnotation]: "other", [resourceAnnotation]: resource });
    await assert.rejects(
      guard.create(inputs),
      errorWith(
        "ForeignObject",
        new RegExp(
          `kubectl annotate --overwrite -n ${inputs.namespace} ` +
            `bucketclaims\\.objectstorage\\.k8s\\.io photos pulumi-cosi/stack-id=${stackId}$`,
        ),
      ),
    );
  });

  it("rejects an object that a same-named stack wrote without an id", async () => {
    await claim({ [ownerAnnotation]: owner, [resourceAnnotation]: resource });
    await assert.rejects(guard.create(inputs), errorWith("ForeignObject", "pulumi-cosi/stack-id is absent"));
    const withoutId = { ...inputs, kubernetes: { ...kube.target, stackId: null } };
    await assert.rejects(guard.create(withoutId), errorWith("ForeignObject", "stack's is absent"));
  });

  it("rejects an object that the component wrote under another parent, and suggests the alias for the move", async () => {
    const moved = (before: string, now: string) => {
      beginRun();
      return claim({ ...ownerAnnotations, [resourceAnnotation]: before })
        .then(() =>
          assert.rejects(guard.create({ ...inputs, resource: now }), (error: Error) => {
            assertCode(error.message, "ForeignObject", "aliases");
            seen.push(/aliases: \[\{ (.*) \}\]/.exec(error.message)?.[1] ?? "");
            return true;
          }),
        )
        .then(() => kube.client.delete(bucketClaimKind, inputs));
    };
    const seen: string[] = [];
    await moved(resource, `my:App$${resource}`);
    await moved(`my:App$${resource}`, resource);
    await moved(resource, "my:App$cosi:objectstorage:BucketClaim::films");
    assert.deepEqual(seen, [
      "parent: pulumi.rootStackResource",
      'parent: "<URN of the previous parent>"',
      'name: "photos", parent: pulumi.rootStackResource',
    ]);
  });

  it("accepts an object written under an aliased parent and name when it checks again", async () => {
    const { outputs } = await guard.create(inputs);
    await claim({ ...ownerAnnotations, [resourceAnnotation]: resource });
    const now = { ...inputs, resource: `my:App$${resource}` };
    const unchanged = { ...now, copied: null, told: null };
    assert.deepEqual(await guard.diff(outputs, unchanged), { changes: false, replaces: [] });
    beginRun();
    await guard.update({ ...outputs, drift: ["seen"] }, now);
  });

  it("rejects two components with the same object name in the preview", async () => {
    const other = { ...inputs, resource: `my:App$${resource}` };
    assert.deepEqual((await guard.check({}, inputs)).failures, []);
    assert.deepEqual((await guard.check({}, inputs)).failures, []);
    const { failures } = await guard.check({}, other);
    assert.match(
      failures.join("\n"),
      /\[DuplicateName\] BucketClaim .*photos .*"cosi:.*" and "my:App\$cosi:/,
    );
    for (const free of [{ name: unknown }, { name: "films" }, { kubernetes: { kubeconfig: "other" } }]) {
      assert.deepEqual((await guard.check({}, { ...other, ...free })).failures, []);
    }
  });

  it("allows only one component per name in a run", async () => {
    await guard.create(inputs);
    await assert.rejects(
      guard.create({ ...inputs, resource: "other" }),
      /\[DuplicateName\] .*::photos" and "other"/,
    );
  });

  it("validates name formats in the preview and skips unknown values", async () => {
    const { failures } = await guard.check({}, { ...inputs, namespace: "Shop", name: "photos_rw" });
    assert.equal(failures.length, 2);
    assert.match(failures.join("\n"), /namespace is "Shop".*\n.*name is "photos_rw"/);
    assert.deepEqual((await guard.check({}, { ...inputs, namespace: unknown, name: unknown })).failures, []);
  });

  it("is replaced when the name changes, and ignores other changes", async () => {
    const { outputs } = await guard.create(inputs);
    const diff = (changes: object) =>
      guard.diff(outputs, { ...inputs, copied: null, told: null, ...changes });
    assert.deepEqual(await diff({ name: "films" }), { changes: true, replaces: ["name"] });
    assert.deepEqual(await diff({ name: unknown }), { changes: true, replaces: ["name"] });
    assert.deepEqual(await diff({ warnings: ["new"], conflictingDeployment: "x" }), {
      changes: false,
      replaces: [],
    });
  });

  it("detects a foreign replacement on refresh and fails the next up", async () => {
    const { outputs } = await guard.create(inputs);
    const ours = await claim({ ...ownerAnnotations, [resourceAnnotation]: resource });
    const unchanged = await guard.read(outputs);
    assert.deepEqual(await guard.diff(unchanged.outputs, unchanged.inputs), { changes: false, replaces: [] });

    await kube.client.delete(bucketClaimKind, inputs);
    const gone = await guard.read(unchanged.outputs);
    assert.deepEqual(await guard.diff(gone.outputs, gone.inputs), { changes: true, replaces: [] });

    const theirs = await claim({});
    assert.notEqual(theirs.metadata.uid, ours.metadata.uid);
    let seen = gone;
    const lines = await printed(async () => {
      seen = await guard.read(gone.outputs);
    });
    assert.deepEqual(lines, [
      `warning: BucketClaim ${inputs.namespace}/photos: the live object was not created by pulumi-cosi. The next update will fail without changing it.`,
    ]);
    assert.deepEqual(await guard.diff(seen.outputs, seen.inputs), { changes: true, replaces: [] });
    await assert.rejects(
      guard.update(seen.outputs, inputs),
      errorWith("ForeignObject", "photos", "not created by pulumi-cosi", "another name", "delete it"),
    );
    assert.deepEqual(await kube.client.get(bucketClaimKind, inputs), theirs);

    await kube.client.delete(bucketClaimKind, inputs);
    const free = await guard.update(seen.outputs, inputs);
    assert.deepEqual(free["drift"], []);
  });

  describe("for an object that lost its ownership annotations", () => {
    const strip = (...keys: string[]) =>
      kube.client.patch(bucketClaimKind, inputs, {
        metadata: { annotations: Object.fromEntries(keys.map((key) => [key, null])) },
      });
    const ours = () => claim({ ...ownerAnnotations, [resourceAnnotation]: resource });

    it("accepts it if an earlier refresh recorded its UID", async () => {
      const { outputs } = await guard.create(inputs);
      const { uid } = (await ours()).metadata;
      const recorded = await guard.read(outputs);
      assert.equal(recorded.outputs["uid"], uid);
      assert.deepEqual(await guard.diff(recorded.outputs, recorded.inputs), { changes: false, replaces: [] });
      for (const keys of [[ownerAnnotation], [ownerAnnotation, stackIdAnnotation, resourceAnnotation]]) {
        await strip(...keys);
        beginRun();
        const seen = await guard.read(recorded.outputs);
        assert.deepEqual(seen.outputs["drift"], []);
        const after = await guard.update({ ...seen.outputs, drift: ["seen"] }, inputs);
        assert.equal(after["uid"], uid);
      }
    });

    it("accepts it if another resource in this run recorded its UID", async () => {
      const { outputs } = await guard.create(inputs);
      const { namespace } = inputs;
      const { uid } = (await ours()).metadata;
      await strip(ownerAnnotation);
      // The UID is unknown until that resource is read.
      const early = await printed(() => guard.read(outputs));
      assert.match(early.join(), /no pulumi-cosi\/owner.* pulumi-cosi\/stack-id/);
      const entry = {
        kubernetes: kube.target,
        kind: bucketClaimKind,
        object: { namespace, name: "photos", uid },
        owner,
      };
      await new Lifecycle(deletionGuard).read(entry);
      assert.equal((await guard.update({ ...outputs, drift: ["seen"] }, inputs))["uid"], uid);
      assert.deepEqual((await guard.read(outputs)).outputs["drift"], []);
    });

    it("rejects it despite a matching UID if another stack has annotated it", async () => {
      const { outputs } = await guard.create(inputs);
      await ours();
      const recorded = await guard.read(outputs);
      const annotations = { [ownerAnnotation]: "organization/shop/successor" };
      await kube.client.patch(bucketClaimKind, inputs, { metadata: { annotations } });
      const seen = await guard.read(recorded.outputs);
      await assert.rejects(
        guard.update(seen.outputs, inputs),
        errorWith("ForeignObject", "stack organization/shop/successor"),
      );
    });

    it("rejects it if no UID is recorded, and advises restoring the annotation instead of replacing the claim", async () => {
      const { outputs } = await guard.create(inputs);
      await ours();
      await strip(ownerAnnotation);
      const seen = await guard.read(outputs);
      await assert.rejects(guard.update(seen.outputs, inputs), (error: Error) => {
        assert.equal(
          error.message,
          `[ForeignObject] BucketClaim ${inputs.namespace}/photos exists and has no pulumi-cosi/owner, but the pulumi-cosi/stack-id of this ` +
            "stack. If it belongs to someone else, choose another name. If it belongs to this stack, run: kubectl annotate " +
            `--overwrite -n ${inputs.namespace} bucketclaims.objectstorage.k8s.io photos pulumi-cosi/owner=${owner}`,
        );
        return true;
      });
      // Without annotations, only the state shows that the stack had this object.
      await strip(stackIdAnnotation, resourceAnnotation);
      await assert.rejects(guard.update(seen.outputs, inputs), (error: Error) => {
        assert.match(
          error.message,
          /: kubectl annotate --overwrite .* pulumi-cosi\/owner=\S+ pulumi-cosi\/stack-id=\S+$/,
        );
        assert.doesNotMatch(error.message, /delete it first/);
        return true;
      });
      await kube.client.patch(bucketClaimKind, inputs, {
        metadata: { annotations: { ...ownerAnnotations, [resourceAnnotation]: resource } },
      });
      await guard.update(seen.outputs, inputs);
    });
  });

  it("is updated when the stack is renamed, because the stack name identifies its object", async () => {
    const { outputs } = await guard.create(inputs);
    await claim({
      ...ownerAnnotations,
      [ownerAnnotation]: "organization/shop/renamed",
      [resourceAnnotation]: resource,
    });
    const renamed = { ...inputs, owner: "organization/shop/renamed", copied: null, told: null };
    assert.deepEqual(await guard.diff(outputs, renamed), { changes: true, replaces: [] });
    const after = await guard.read(await guard.update(outputs, renamed));
    assert.deepEqual(after.outputs["drift"], []);
  });

  it("keeps a copied value while its key is unchanged, and old values that are unknown in the preview", async () => {
    const copied = { key: "gold", value: { tier: "hot" } };
    const olds = { ...inputs, copied, told: { driverName: "a" } };
    const checked = (changes: object) => guard.check(olds, { ...olds, ...changes });
    const edited = await checked({ copied: { key: "gold", value: { tier: "cold" } } });
    assert.deepEqual(edited.inputs["copied"], copied);
    const other = { key: "silver", value: { tier: "cold" } };
    assert.deepEqual((await checked({ copied: other })).inputs["copied"], other);
    assert.deepEqual((await checked({ told: { driverName: unknown } })).inputs["told"], { driverName: "a" });
    assert.deepEqual((await checked({ told: { driverName: "b" } })).inputs["told"], { driverName: "b" });
  });

  describe("beside a controller that would act on the same claims", () => {
    // Each test uses its own name, because the lookup is cached per run.
    const deployment = async (name: string, availableReplicas: number) => {
      const { namespace } = inputs;
      const labels = { app: name };
      const template = { metadata: { labels }, spec: { containers: [{ name: "a", image: "a" }] } };
      const deploymentSpec = { selector: { matchLabels: labels }, template };
      await kube.client.create(deploymentKind, { metadata: { namespace, name }, spec: deploymentSpec });
      const status = { replicas: 1, readyReplicas: availableReplicas, availableReplicas };
      await kube.client.patchStatus(deploymentKind, { namespace, name }, status);
    };

    it("fails before anything is written [OS1-006]", async () => {
      await deployment("running-controller", 1);
      await assert.rejects(
        guard.create({ ...inputs, conflictingDeployment: "running-controller" }),
        errorWith("ControllerConflict", "COSI controller", /\(Deployment \S+\/running-controller\)/),
      );
      await guard.create(inputs);
    });

    it("continues if the controller is stopped or listing Deployments is forbidden", async () => {
      await deployment("stopped-controller", 0);
      await guard.create({ ...inputs, conflictingDeployment: "stopped-controller" });
      const kubernetes = { kubeconfig: asNobody(kube) };
      const other = { ...inputs, name: "other", kubernetes, conflictingDeployment: "stopped-controller" };
      // A forbidden list is tolerated, but a forbidden name lookup is not.
      await assert.rejects(
        guard.create(other),
        errorWith("KubernetesRejected", /get BucketClaim .*: 403 Forbidden/),
      );
    });
  });
});
