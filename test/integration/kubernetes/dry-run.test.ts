import assert from "node:assert/strict";
import { KubernetesClient } from "../../../provider/kubernetes/client";
import {
  requireCreatable,
  requireDeletable,
  type DeletionTarget,
} from "../../../provider/kubernetes/dry-run";
import { KubernetesError, RejectedError } from "../../../provider/kubernetes/kubernetes-error";
import { secretKind, type KubernetesKind, type KubernetesObject } from "../../../provider/kubernetes/object";
import { untilInEffect } from "../../support/faults/policy-propagation";
import { asNobody, cluster, newNamespace, type Cluster } from "../../support/kubernetes/shared-cluster";
import { openTransport } from "../../../provider/kubernetes/transport";
import { ctx } from "../../support/run";

const group = "rbac.authorization.k8s.io";
const roleKind: KubernetesKind = { apiVersion: `${group}/v1`, kind: "Role", plural: "roles" };
const roleBindingKind: KubernetesKind = {
  apiVersion: `${group}/v1`,
  kind: "RoleBinding",
  plural: "rolebindings",
};
const finalizer = "example.com/ours";

describe("a dry run", function () {
  this.timeout(120_000);
  let kube: Cluster;
  let namespace: string;
  /** A user with the permissions that {@link grantGetAnd} grants in the namespace. */
  let nobody: KubernetesClient;

  before(async () => {
    kube = await cluster();
    nobody = await KubernetesClient.open(await openTransport(ctx.log, asNobody(kube), undefined));
  });

  beforeEach(async () => {
    namespace = await newNamespace(kube);
  });

  async function grantGetAnd(verb: string): Promise<void> {
    const name = "some";
    await kube.client.create(roleKind, {
      metadata: { namespace, name },
      rules: [{ apiGroups: [""], resources: ["secrets"], verbs: ["get", verb] }],
    });
    await kube.client.create(roleBindingKind, {
      metadata: { namespace, name },
      roleRef: { apiGroup: group, kind: "Role", name },
      subjects: [{ apiGroup: group, kind: "User", name: "nobody" }],
    });
    await untilInEffect("the right to get Secrets", mayGet);
  }

  async function mayGet(): Promise<boolean> {
    try {
      await nobody.get(secretKind, { namespace, name: "none" });
      return true;
    } catch (error) {
      if (error instanceof KubernetesError && error.forbidden) return false;
      throw error;
    }
  }

  async function held(): Promise<{ object: KubernetesObject; going: DeletionTarget }> {
    const metadata = { namespace, name: "held", finalizers: [finalizer, "example.com/others"] };
    const object = await kube.client.create(secretKind, { metadata });
    const reference = { namespace, name: "held" };
    return {
      object,
      going: { kind: secretKind, reference, uid: object.metadata.uid, finalizers: [finalizer] },
    };
  }

  it("of a delete or patch changes nothing and is not cached as a write", async () => {
    const { object, going } = await held();
    const { reference } = going;
    assert.notEqual(
      (await kube.client.dryRunDelete(secretKind, reference))?.metadata.deletionTimestamp,
      undefined,
    );
    const patch = { metadata: { finalizers: null } };
    const patched = await kube.client.patch(secretKind, reference, patch, { dryRun: true });
    assert.equal(patched.metadata.finalizers, undefined);
    await requireDeletable(kube.client, [going, { ...going, known: object }, { ...going, isDeleted: false }]);
    const found = await kube.client.get(secretKind, reference);
    assert.deepEqual(found?.metadata, object.metadata);
    assert.equal(await kube.client.dryRunDelete(secretKind, { namespace, name: "none" }), undefined);
  });

  it("fails if the user may not delete the object or remove its finalizer", async () => {
    const { object, going } = await held();
    await assert.rejects(requireDeletable(nobody, [going]), RejectedError);
    await grantGetAnd("delete");
    const refused =
      /^RejectedError: \[KubernetesRejected\] .*dry run.*: patch Secret \S+\/held: 403 Forbidden: .*permission/;
    await assert.rejects(requireDeletable(nobody, [going]), refused);
    await assert.rejects(requireDeletable(nobody, [{ ...going, known: object }]), refused);
    await assert.rejects(requireDeletable(nobody, [{ ...going, isDeleted: false }]), refused);
    await requireDeletable(nobody, [{ ...going, finalizers: ["example.com/absent"] }]);
  });

  it("needs no permission for objects that are missing, foreign or already terminating", async () => {
    await grantGetAnd("patch");
    const { going } = await held();
    const { reference } = going;
    await assert.rejects(
      requireDeletable(nobody, [going]),
      /^RejectedError: \[KubernetesRejected\] .*dry run.*: delete Secret \S+\/held: 403 Forbidden: .*permission/,
    );
    await requireDeletable(nobody, [{ ...going, uid: "of-one-that-is-gone" }]);
    await requireDeletable(nobody, [{ ...going, reference: { namespace, name: "none" } }]);
    await requireDeletable(kube.client, [{ ...going, uid: "of-one-that-is-gone" }]);
    await kube.client.delete(secretKind, reference);
    await requireDeletable(nobody, [going]);
    await requireDeletable(nobody, [{ ...going, known: await kube.client.get(secretKind, reference) }]);
    await kube.client.patch(secretKind, reference, { metadata: { finalizers: null } });
    await requireDeletable(nobody, [going]);
  });

  it("of a create fails for missing permissions, but not for a name conflict", async () => {
    const { object } = await held();
    await requireCreatable(kube.client, secretKind, { metadata: { namespace, name: object.metadata.name } });
    await requireCreatable(kube.client, secretKind, { metadata: { namespace, name: "new" } });
    assert.equal(await kube.client.get(secretKind, { namespace, name: "new" }), undefined);
    await assert.rejects(
      requireCreatable(nobody, secretKind, { metadata: { namespace, name: object.metadata.name } }),
      (error) => error instanceof KubernetesError && error.forbidden,
    );
  });
});
