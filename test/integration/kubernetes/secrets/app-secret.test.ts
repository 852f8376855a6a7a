import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { adoptedAnnotation } from "../../../../provider/kubernetes/adoption";
import { decoded, keyDrift, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { withNulls } from "../../../../provider/kubernetes/metadata";
import { podKind, secretKind } from "../../../../provider/kubernetes/object";
import { ownAnnotations } from "../../../../provider/resources/kubernetes/adopted-secret";
import { createProvider } from "../../../../provider/resources/kubernetes/app-secret";
import { dynamicPrefix } from "../../../../provider/util/type-token";
import { assertCode, errorWith } from "../../../support/errors";
import { requireOwnerEntry } from "../../../support/faults/denying-policy";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { beginRun, ctx, inCurrentRun } from "../../../support/run";
import { cluster, newNamespace, type Cluster } from "../../../support/kubernetes/shared-cluster";

describe("the Secret of an AppBucket", function () {
  this.timeout(120_000);
  const secret = new Lifecycle(inCurrentRun(createProvider));
  const otherCluster = "11111111-1111-4111-8111-111111111111";
  let kube: Cluster;
  let inputs: Properties & { namespace: string; name: string };

  const live = () => kube.client.get(secretKind, inputs);
  const liveData = async () => decoded(secretFormat, (await live()) ?? assert.fail("there is no Secret"));

  /** Creates the Secret in a run of its own. */
  async function created(changes: Properties = {}): Promise<Properties> {
    const { outputs } = await secret.create({ ...inputs, ...changes });
    beginRun();
    return outputs;
  }

  const nextSecond = () => pause(1050 - (Date.now() % 1000));

  async function startPod(name: string) {
    const containers = [{ name: "app", image: "app", envFrom: [{ secretRef: { name: inputs.name } }] }];
    const { metadata } = await kube.client.create(podKind, {
      metadata: { namespace: inputs.namespace, name },
      spec: { nodeName: "node", containers },
    });
    const state = { running: { startedAt: Reflect.get(metadata, "creationTimestamp") as string } };
    const container = { name: "app", image: "app", imageID: "", ready: true, restartCount: 0, state };
    await kube.client.patchStatus(podKind, metadata, { phase: "Running", containerStatuses: [container] });
    return metadata;
  }

  beforeEach(async () => {
    beginRun();
    kube = await cluster();
    inputs = {
      kubernetes: kube.target,
      stack: "organization/shop/dev",
      resource: "cosi:index:AppBucket::photos",
      namespace: await newNamespace(kube),
      name: "photos",
      isDefaultName: true,
      data: { KEY: "first-value" },
    };
  });

  it("is created again after a kill, updated in place and deleted", async () => {
    const first = await created();
    const outputs = await created();
    assert.deepEqual([outputs["uid"], outputs["schemaVersion"]], [first["uid"], 2]);
    assert.equal((await secret.diff(outputs, inputs)).changes, false);
    const updated = await secret.update(outputs, { ...inputs, data: { OTHER: "second-value" } });
    assert.deepEqual([updated["uid"], await liveData()], [first["uid"], { OTHER: "second-value" }]);
    beginRun();
    await secret.delete(updated);
    assert.equal(await live(), undefined);
  });

  it("[DATA-007] never overwrites or deletes the Secret of a person or of another stack", async () => {
    const ours = await created();
    const sameName = {
      kubernetes: { ...kube.target, stackId: "of-another-backend" },
      data: { KEY: "theirs" },
    };
    for (const other of [sameName, { stack: "organization/shop/prod" }]) {
      await assert.rejects(created(other), errorWith("ForeignObject", "/photos", "secretName"));
    }
    await kube.client.delete(secretKind, inputs, { uid: String(ours["uid"]) });
    const { namespace, name } = inputs;
    await kube.client.create(secretKind, { metadata: { namespace, name }, stringData: { KEY: "by hand" } });
    await assert.rejects(created(), errorWith("ForeignObject"));
    await assert.rejects(secret.update(ours, inputs), errorWith("ForeignObject"));
    assert.match((await printed(() => secret.delete(ours))).join(), /does not own it/);
    assert.deepEqual(await liveData(), { KEY: "by hand" });
  });

  for (const [title, change] of Object.entries({
    "a label": { labels: { team: "web" } },
    "a value": { data: { KEY: "second-value", ADDED: "new-value" }, priorData: { KEY: "second-value" } },
  })) {
    it(`keeps the data of an earlier release until ${title} changes`, async () => {
      const outputs = await created();
      const upgraded = {
        ...inputs,
        data: { KEY: "first-value", ADDED: "new-value" },
        priorData: inputs["data"],
      };
      const kept = (await secret.check(inputs, upgraded)).inputs;
      assert.deepEqual(kept, (await secret.check(inputs, inputs)).inputs);
      assert.equal((await secret.diff(outputs, kept)).changes, false);
      const changed = (await secret.check(kept, { ...upgraded, ...change })).inputs;
      const updated = await secret.update(outputs, changed);
      assert.deepEqual(await liveData(), { ...upgraded, ...change }.data);
      const again = (await secret.check(changed, { ...upgraded, ...change })).inputs;
      assert.equal((await secret.diff(updated, again)).changes, false);
    });
  }

  it("repairs drift after a refresh", async () => {
    const outputs = await created();
    assert.equal((await secret.diff((await secret.read(outputs)).outputs, inputs)).changes, false);
    await kube.client.patch(secretKind, inputs, { stringData: { KEY: "edited", EXTRA: "added" } });
    const drifted = (await secret.read(outputs)).outputs;
    assert.equal((await secret.diff(drifted, inputs)).changes, true);
    await secret.update(drifted, inputs);
    assert.deepEqual(await liveData(), inputs["data"]);
  });

  it("follows a renamed stack", async () => {
    const renamed = await secret.update(await created(), { ...inputs, stack: "organization/shop/prod" });
    assert.equal((await live())?.metadata.annotations?.["pulumi-cosi/owner"], renamed["stack"]);
  });

  for (const [title, resource] of [
    ["--replace", "cosi:index:AppBucket::photos"],
    ["a rename without an alias", "cosi:index:AppBucket::pictures"],
  ] as const) {
    it(`survives the deletion of the old resource after ${title}`, async () => {
      const old = await created();
      await secret.create({ ...inputs, resource, data: { KEY: "second-value" } });
      await secret.delete(old);
      assert.deepEqual(await liveData(), { KEY: "second-value" });
    });
  }

  describe("after a failed rename without an alias is reverted [DATA-016]", () => {
    let kept: Properties, removed: Properties;

    async function revert(): Promise<void> {
      beginRun();
      assert.equal((await secret.diff(kept, (await secret.check(kept, inputs)).inputs)).changes, false);
      await secret.delete(removed);
    }

    beforeEach(async () => {
      kept = await created();
      await startPod("early");
      await nextSecond();
      const resource = "team:index:Shop$cosi:index:AppBucket::photos";
      removed = await created({ resource, data: { KEY: "second-value" }, labels: { tier: "new" } });
    });

    it("has the declared content again, without drift", async () => {
      await revert();
      assert.deepEqual(
        [await liveData(), (await live())?.metadata.labels?.["tier"]],
        [inputs["data"], undefined],
      );
      assert.deepEqual((await secret.read(kept)).outputs["drift"], []);
    });

    it("waits for a Pod with the other key that its controller is replacing", async () => {
      const pod = await startPod("late");
      const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "deleted", uid: "1" }];
      await kube.client.patch(podKind, pod, { metadata: { ownerReferences } });
      const done = revert();
      const waiting = new Promise<string>((resolve) => {
        ctx.log.redirect((line) => {
          if (/waiting for/i.test(line)) resolve(line);
        });
      });
      assert.match(await Promise.race([waiting, done.then(() => "")]), /ReplicaSet \S+deleted/);
      await kube.client.patchStatus(podKind, pod, { phase: "Succeeded" });
      await done;
    });

    it("stops before the other key is revoked, until no Pod has it", async () => {
      const pod = await startPod("late");
      const namesOnlyLate = errorWith("RevertedKeyInUse", `use it: Pod ${inputs.namespace}/late.`);
      await assert.rejects(revert(), namesOnlyLate);
      assert.deepEqual(await liveData(), inputs["data"]);
      await assert.rejects(revert(), namesOnlyLate);
      await kube.client.patchStatus(podKind, pod, { phase: "Succeeded" });
      await nextSecond();
      await startPod("restarted");
      await revert();
      assert.equal((await live())?.metadata.annotations?.["pulumi-cosi/overwritten-at"], undefined);
    });
  });

  describe("with adoptSecret", () => {
    const original = { KEY: "original-value", OTHER: "other-value" };
    const ours = { KEY: "first-value", ADDED: "added-value" };
    const backup = () => ({ namespace: inputs.namespace, name: "photos-before-adoption" });
    const edit = (patch: object) => kube.client.patch(secretKind, inputs, patch, { fieldManager: "kubectl" });
    const annotated = (annotations: object) => ({ metadata: { annotations } });
    const secrets = async () =>
      (await kube.client.list(secretKind, { namespace: inputs.namespace })).map(
        ({ metadata: { uid, labels, annotations }, data }) => ({ uid, labels, annotations, data }),
      );
    const remove = async (outputs: Properties) => {
      beginRun();
      const lines: string[] = [];
      ctx.log.redirect((line) => lines.push(line));
      await secret.delete(outputs);
      return lines;
    };

    beforeEach(async () => {
      const { namespace, name } = inputs;
      const metadata = { namespace, name, labels: { team: "shop" }, annotations: { note: "kept" } };
      await kube.client.create(secretKind, { metadata, stringData: original });
      Object.assign(inputs, { adoptSecret: true, data: ours, labels: { team: "web", tier: "new" } });
    });

    it("[DATA-016] restores everything on removal, also after a kill and from an older state", async () => {
      await edit({ data: { KEY: "/wD+" } });
      const before = await secrets();
      await created();
      const outputs = await created();
      assert.deepEqual([await liveData(), outputs["schemaVersion"]], [{ ...original, ...ours }, 2]);
      await secret.update(outputs, { ...inputs, data: { KEY: "second-value", OTHER: "overwritten-later" } });
      assert.match((await remove(outputs)).join(), /Kept Secret .* restored/);
      assert.deepEqual(await secrets(), before);
      await remove(outputs);
      await assert.rejects(
        secret.update(outputs, { ...inputs, adoptSecret: false }),
        errorWith("ForeignObject"),
      );
      assert.deepEqual(await secrets(), before);
    });

    it("treats the move of a renamed component to another Secret as a move, and not as a revert", async () => {
      const outputs = await created();
      await startPod("late");
      const moved = {
        ...inputs,
        resource: "cosi:index:AppBucket::pictures",
        name: "other",
        isDefaultName: false,
      };
      await secret.diff(outputs, (await secret.check(outputs, moved)).inputs);
      await secret.create(moved);
      // A revert would fail with RevertedKeyInUse, although the Pod's key stays valid.
      await secret.delete(outputs);
      assert.deepEqual(await liveData(), original);
    });

    it("manages only its own keys, also once the input is removed", async () => {
      const outputs = await created();
      delete inputs["adoptSecret"];
      await edit({ stringData: { LATER: "later-value" } });
      const refreshed = (await secret.read(outputs)).outputs;
      assert.doesNotMatch(
        JSON.stringify([refreshed, (await live())?.metadata]),
        /(original|other|later)-value/,
      );
      assert.equal((await secret.diff(refreshed, inputs)).changes, false);
      await edit({ stringData: { KEY: "edited" } });
      const drifted = (await secret.read((await secret.read(outputs)).outputs)).outputs;
      assert.doesNotMatch(JSON.stringify(drifted), /edited/);
      assert.deepEqual(drifted["drift"], ["data key KEY was changed"]);
      await secret.update(drifted, { ...inputs, data: { KEY: "second-value" } });
      assert.deepEqual(await liveData(), { ...original, KEY: "second-value", LATER: "later-value" });
    });

    it("removes the overwritten keys too once the backup is deleted", async () => {
      const outputs = await created();
      await kube.client.delete(secretKind, backup());
      await remove(outputs);
      assert.deepEqual(await liveData(), { OTHER: original.OTHER });
    });

    it("keeps the other keys when a rename without an alias is reverted", async () => {
      const kept = await created();
      const removed = await created({
        resource: "cosi:index:AppBucket::pictures",
        data: { KEY: "second-value" },
      });
      await secret.check(kept, inputs);
      await secret.delete(removed);
      assert.deepEqual(await liveData(), { ...original, ...ours });
      await remove(kept);
      assert.deepEqual(await liveData(), original);
    });

    it("[DATA-016] keeps its key after a removal that fails under a Pod, and the advice completes it", async () => {
      const before = await secrets();
      await startPod("early");
      await nextSecond();
      const outputs = await created();
      const [adopted, pod] = [await secrets(), await startPod("late")];
      const namesOnlyLate = errorWith(
        "RevertedKeyInUse",
        `use it: Pod ${inputs.namespace}/late.`,
        backup().name,
      );
      // Each attempt restores the backup and then writes the key again, which advances the time of the last write.
      const undated = (all: typeof adopted) =>
        all.map((each) => ({ ...each, annotations: { ...each.annotations, "pulumi-cosi/written-at": "" } }));
      for (let attempt = 0; attempt < 2; attempt += 1) {
        await assert.rejects(remove(outputs), namesOnlyLate);
        const now = await secrets();
        assert.deepEqual(undated(now), undated(adopted));
        for (const [index, { annotations }] of now.entries()) {
          const [was, is] = [adopted[index]?.annotations, annotations].map(
            (all) => all?.["pulumi-cosi/written-at"],
          );
          if (was === undefined) assert.equal(is, undefined);
          else
            assert.ok(
              is !== undefined && is >= was && Date.parse(is) <= Date.now(),
              `${was} became ${String(is)}`,
            );
        }
      }
      await edit({ data: (await kube.client.get(secretKind, backup()))?.["data"] });
      await kube.client.patchStatus(podKind, pod, { phase: "Succeeded" });
      await startPod("restarted");
      await remove(outputs);
      assert.deepEqual(await secrets(), before);
    });

    /** Turns the Secret and its state into those of release 0.5.0. */
    async function asOfRelease5(outputs: Properties): Promise<Properties> {
      const { adoptSecret: _, __exclusive, adopted, ...rest } = outputs;
      const text = (await live())?.metadata.annotations?.[adoptedAnnotation] ?? '{"created":true}';
      const { digests: __, created: isCreated, ...record } = JSON.parse(text) as Properties;
      await edit(annotated({ [adoptedAnnotation]: isCreated === true ? null : JSON.stringify(record) }));
      return { ...rest, ...(isCreated !== true && { adopted }), schemaVersion: 1 };
    }

    /** Stores the live values, and only the drift from the previous state. No stored input has `adoptSecret` then. */
    async function refreshOfRelease5(outputs: Properties): Promise<Properties> {
      const before = outputs["data"] as Record<string, string>;
      const isManaged = ([key]: [string, string]) => outputs["adopted"] !== true || key in before;
      const data = Object.fromEntries(Object.entries(await liveData()).filter(isManaged));
      return { ...outputs, data, drift: keyDrift("data key", data, before) };
    }
    const refresh = async (outputs: Properties) => (await secret.read(outputs)).outputs;
    const session = { SESSION_KEY: "session-value" };

    for (const [release, stateOf] of Object.entries({
      "this release": () => created(),
      "release 0.5.0": async () => asOfRelease5(await created()),
    })) {
      it(`[DATA-007] leaves the values that the team wrote over those of ${release}`, async () => {
        const outputs = await stateOf();
        await edit({ stringData: { KEY: "own-key" }, metadata: { labels: { team: "own-team" } } });
        await startPod("restarted");
        const lines = await remove((await secret.read(outputs)).outputs);
        assert.match(lines.join(), /edited values of KEY are kept/);
        assert.deepEqual(await liveData(), { ...original, KEY: "own-key" });
        assert.deepEqual(
          (await secrets()).map(({ labels, annotations }) => [labels, annotations]),
          [[{ team: "own-team" }, { note: "kept" }]],
        );
      });

      describe(`if ${release} has created the Secret`, () => {
        let outputs: Properties;

        beforeEach(async () => {
          await kube.client.delete(secretKind, inputs);
          outputs = await stateOf();
        });

        it("[DATA-007] keeps an added value through a refresh, a rotation and a removal", async () => {
          await edit({ stringData: session });
          const refreshed = (await secret.read(outputs)).outputs;
          assert.equal(refreshed["schemaVersion"], outputs["schemaVersion"]);
          assert.equal((await secret.diff(refreshed, inputs)).changes, false);
          const rotated = await secret.update(refreshed, { ...inputs, data: { KEY: "second-value" } });
          assert.deepEqual(await liveData(), { ...session, KEY: "second-value" });
          assert.deepEqual([rotated["schemaVersion"], (await secrets()).length], [2, 1]);
          await remove(rotated);
          const data = secretFormat.encode(session.SESSION_KEY);
          assert.deepEqual(await secrets(), [
            { uid: outputs["uid"], labels: undefined, annotations: undefined, data: { SESSION_KEY: data } },
          ]);
        });

        it("[DATA-007] backs up an added value that a new key overwrites, and warns", async () => {
          await edit({ stringData: session });
          const data = { KEY: "second-value", SESSION_KEY: "template-value" };
          const lines = await printed(() => secret.update(outputs, { ...inputs, data }));
          assert.match(lines.join(), /values of SESSION_KEY\./);
          await remove(outputs);
          assert.deepEqual(await liveData(), session);
        });

        it("deletes it if it has only the component's values", async () => {
          await secret.update(outputs, { ...inputs, data: { KEY: "second-value" } });
          await remove(outputs);
          assert.deepEqual(await secrets(), []);
        });
      });
    }

    for (const [title, refreshes] of Object.entries({
      "no refresh": [],
      "its refresh": [refreshOfRelease5],
      "two of its refreshes": [refreshOfRelease5, refreshOfRelease5],
      "its refresh and ours": [refreshOfRelease5, refresh],
    })) {
      describe(`[DATA-007] with the state of release 0.5.0 after ${title}`, () => {
        async function editedState(stringData: object, changes: Properties = {}) {
          let outputs = await asOfRelease5(await created(changes));
          await edit({ stringData });
          for (const step of refreshes) outputs = await step(outputs);
          return outputs;
        }
        const rotation = () => ({ ...inputs, data: { KEY: "second-value" } });

        it("keeps an added value in a rotation, and backs up none of its own", async () => {
          await kube.client.delete(secretKind, inputs);
          await secret.update(await editedState(session), rotation());
          assert.deepEqual(
            [await liveData(), (await secrets()).length],
            [{ ...session, ...rotation().data }, 1],
          );
        });

        it("keeps added and edited values in a removal", async () => {
          await kube.client.delete(secretKind, inputs);
          await remove(await editedState({ ...session, KEY: "own-key" }));
          assert.deepEqual(await liveData(), { ...session, KEY: "own-key" });
        });

        it("backs up an edited value of an adopted Secret in a rotation", async () => {
          await remove(await secret.update(await editedState({ KEY: "own-key" }), rotation()));
          assert.deepEqual(await liveData(), { ...original, KEY: "own-key" });
        });

        it("previews no change for an untouched Secret without adoptSecret, and deletes it", async () => {
          await kube.client.delete(secretKind, inputs);
          const outputs = await editedState({}, { adoptSecret: false });
          for (const adoptSecret of [false, true])
            assert.equal((await secret.diff(outputs, { ...inputs, adoptSecret })).changes, false);
          await remove(outputs);
          assert.deepEqual(await secrets(), []);
        });
      });
    }

    it("[DATA-007] compares the values with the state of release 0.5.0 if managedFields are cleared", async () => {
      await kube.client.delete(secretKind, inputs);
      const outputs = await asOfRelease5(await created());
      await edit({ stringData: { ...session, KEY: "own-key" } });
      await edit({ metadata: { managedFields: [{}] } });
      await remove(await refresh(outputs));
      assert.deepEqual(await liveData(), { ...session, KEY: "own-key" });
    });

    it("[DATA-016] records the input when it is added, and owns the whole Secret until then", async () => {
      await kube.client.delete(secretKind, inputs);
      const outputs = await refresh(await created({ adoptSecret: false }));
      assert.equal((await secret.diff(outputs, inputs)).changes, true);
      await edit({ stringData: session });
      await remove(outputs);
      assert.deepEqual(await secrets(), []);
    });

    it("backs up an edited value that a rotation overwrites, and never its own", async () => {
      const outputs = await created();
      await edit({ stringData: { KEY: "own-key" } });
      const data = { KEY: "second-value", ADDED: "second-added" };
      const lines = await printed(() => secret.update(outputs, { ...inputs, data }));
      assert.match(lines.join(), /edited values of KEY\./);
      await edit({
        metadata: { annotations: withNulls(ownAnnotations((await live())?.metadata.annotations)) },
      });
      await remove(await created({ data }));
      assert.deepEqual(await liveData(), { ...original, KEY: "own-key" });
    });

    it("recreates a Secret of its own that was made immutable, unless others have added to it", async () => {
      await kube.client.delete(secretKind, inputs);
      const outputs = await created();
      await edit({ immutable: true });
      const rotated = await secret.update(outputs, { ...inputs, data: { KEY: "second-value" } });
      await edit({ stringData: { OTHER: "other-value" }, immutable: true });
      await assert.rejects(secret.update(rotated, inputs), errorWith("KubernetesRejected"));
      assert.deepEqual(await liveData(), { KEY: "second-value", OTHER: "other-value" });
    });

    it("[DATA-007] rejects the Secret of a Driver's administrator, if an entry would collide", async () => {
      const before = await secrets();
      const declareDriver = (adminTokenKey: string, name = inputs.name) => {
        const { kubeconfig } = kube;
        const credentialsFromSecret = { namespace: inputs.namespace, name, kubeconfig, adminTokenKey };
        const s3 = { provider: "garage", endpoint: "http://127.0.0.1:1", credentialsFromSecret } as const;
        ctx.drivers.record({ contract: "cosi.v1alpha1", driverName: "s3", seed: "seed", s3 });
      };
      declareDriver("KEY");
      await assert.rejects(created(), errorWith("ForeignObject", "its KEY.", "s3.credentialsFromSecret"));
      assert.deepEqual(await secrets(), before);
      for (const [key, name] of [["OTHER"], ["KEY", "copy"]] as const) {
        declareDriver(key, name);
        await remove(await created());
      }
    });

    for (const [controller, part, mark] of [
      ["Argo CD", "labels", "argocd.argoproj.io/instance"],
      ["Argo CD", "labels", "app.kubernetes.io/instance"],
      ["Kyverno", "labels", "generate.kyverno.io/policy-name"],
      ["kubernetes-replicator", "annotations", "replicator.v1.mittwald.de/replicated-at"],
    ] as const) {
      it(`adopts a Secret with ${mark}, and warns of ${controller}`, async () => {
        await edit({ metadata: { [part]: { [mark]: "shop" } } });
        assertCode((await printed(created)).join(), "SecretManaged", controller, mark, "old key");
        assert.deepEqual(await liveData(), { ...original, ...ours });
      });
    }

    describe("and a policy that requires metadata on every Secret", () => {
      const entry = { owner: "web" };
      const declared = { labels: entry, annotations: entry };
      const enforce = (part?: "annotations") =>
        requireOwnerEntry(kube.client, secretKind, { metadata: backup() }, part);
      async function backupMetadata() {
        const { metadata } =
          (await kube.client.get(secretKind, backup())) ?? assert.fail("there is no backup");
        return [metadata.labels, metadata.annotations?.["owner"]];
      }

      it("labels the backup only after a denial, and keeps the required label on removal", async () => {
        const outputs = await created(declared);
        assert.deepEqual(await backupMetadata(), [undefined, undefined]);
        await enforce();
        const updated = await secret.update(outputs, {
          ...inputs,
          ...declared,
          data: { ...ours, OTHER: "later" },
        });
        assert.deepEqual(await backupMetadata(), [entry, undefined]);
        await remove(updated);
        assert.deepEqual([await liveData(), (await secrets()).length], [original, 1]);
      });

      it("creates the backup with the labels", async () => {
        await edit({ metadata: { labels: entry } });
        await enforce();
        await assert.rejects(created(), errorWith("KubernetesRejected"));
        assert.deepEqual(await liveData(), original);
        await created(declared);
        assert.deepEqual(await backupMetadata(), [entry, undefined]);
      });

      it("adds the annotations if the labels do not satisfy the policy", async () => {
        await enforce("annotations");
        await created(declared);
        assert.deepEqual(await backupMetadata(), [entry, "web"]);
      });
    });

    const argo = "argocd.argoproj.io/tracking-id";
    const owner = { apiVersion: "bitnami.com/v1alpha1", kind: "SealedSecret", name: "sealed", uid: "1" };
    for (const [reason, obstacle, remedy] of [
      ["SealedSecret sealed owns it", { metadata: { ownerReferences: [owner] } }],
      ["it is immutable", { immutable: true }],
      [
        "it was written by acme/shop/prod",
        annotated({ "pulumi-cosi/owner": "acme/shop/prod" }),
        { "pulumi-cosi/owner": null },
      ],
      ["Argo CD manages it", annotated({ [argo]: "shop" }), { [argo]: null }],
      [
        "the Helm release web would delete it",
        annotated({ "meta.helm.sh/release-name": "web" }),
        { "helm.sh/resource-policy": "keep" },
      ],
    ] as const) {
      it(`[DATA-007] changes nothing if ${reason}`, async () => {
        await edit(obstacle);
        const before = await secrets();
        await assert.rejects(created(), errorWith("ForeignObject", reason));
        assert.deepEqual(await secrets(), before);
        if (remedy !== undefined) await edit(annotated(remedy));
        await created(remedy === undefined ? { name: "another" } : {});
      });
    }

    it("changes nothing if the write is invalid, the state is unreadable or the backup's name is taken", async () => {
      await assert.rejects(created({ labels: { team: "not valid" } }), errorWith("KubernetesRejected"));
      assert.equal((await secrets()).length, 1);
      await kube.client.create(secretKind, { metadata: backup(), stringData: { KEY: "unrelated" } });
      const before = await secrets();
      await assert.rejects(created(), errorWith("ForeignObject", backup().name));
      ctx.state.resources = () => Promise.resolve(undefined);
      await assert.rejects(created(), errorWith("ForeignObject", "pulumi stack export"));
      assert.deepEqual([await secrets(), await liveData()], [before, original]);
    });
  });

  it("keeps a default name under an alias, but not a name that the program set", async () => {
    const renamed = { ...inputs, name: "pictures", resource: "cosi:index:AppBucket::pictures" };
    assert.equal((await secret.check(inputs, renamed)).inputs["name"], "photos");
    const explicit = { ...inputs, isDefaultName: false };
    assert.equal((await secret.check(explicit, renamed)).inputs["name"], "pictures");
  });

  it("rejects two components with one Secret", async () => {
    await secret.check({}, inputs);
    const { failures } = await secret.check(
      {},
      { ...inputs, resource: "cosi:index:AppBucketAccess::photos" },
    );
    assertCode(failures.join(), "DuplicateName", "secretName");
  });

  it("moves with a changed clusterIdentifier, but not with an added or unchanged one", async () => {
    const identified = (clusterIdentifier?: string) => ({
      kubernetes: { ...kube.target, clusterIdentifier },
    });
    const elsewhere = { ...(await created()), clusterUid: otherCluster };
    const moveFrom = (before?: string) =>
      secret.update({ ...elsewhere, ...identified(before) }, { ...inputs, ...identified("new") });
    for (const before of [undefined, "new"])
      await assert.rejects(moveFrom(before), errorWith("ClusterChanged"));
    assert.equal((await moveFrom("old"))["clusterUid"], kube.client.clusterUid);
  });

  for (const [title, stored] of Object.entries({
    kubeconfig: { kubeconfig: { ciphertext: "v1:" } },
    target: { ciphertext: "v1:" },
  })) {
    it(`warns if release 0.5.0 wrote a Secret to another cluster, and its ${title} is encrypted`, async () => {
      const warnings = async (clusterUid: string | null) => {
        const entry = {
          type: `${dynamicPrefix}cosi/kubernetes:Secret`,
          outputs: { __kubernetes: stored, clusterUid },
        };
        ctx.state.resources = () => Promise.resolve([entry]);
        return (await printed(created)).join();
      };
      assert.equal(await warnings(kube.client.clusterUid), "");
      assertCode(await warnings(otherCluster), "ClusterChanged", "pulumi refresh");
    });
  }

  it("is written to another cluster only after confirmation", async () => {
    const elsewhere = { ...(await created()), clusterUid: otherCluster };
    const { clusterUid } = kube.client;
    const rejected = errorWith("ClusterChanged", `clusterUid: "${String(clusterUid)}"`);
    await assert.rejects(secret.update(elsewhere, { ...inputs, data: { KEY: "leaked" } }), rejected);
    await assert.rejects(secret.delete(elsewhere), rejected);
    assert.deepEqual(await liveData(), inputs["data"]);
    const confirmed = { ...inputs, clusterUid };
    assert.equal((await secret.diff(elsewhere, confirmed)).changes, true);
    const moved = await secret.update(elsewhere, confirmed);
    assert.equal((await secret.diff(moved, inputs)).changes, false);
  });
});
