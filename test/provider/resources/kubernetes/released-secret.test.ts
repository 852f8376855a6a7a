import assert from "node:assert/strict";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import { isReleasedForMove, ownerIsGone } from "../../../../provider/resources/kubernetes/released-secret";
import { assertCode } from "../../../support/errors";
import { movedCluster, namespace } from "../../../support/models/controller-mode/moved-cluster";

const owner = {
  apiVersion: "objectstorage.k8s.io/v1alpha1",
  kind: "BucketClaim",
  name: "photos",
  uid: "old-claim",
};
const recorded = { kubernetes: null, namespace, name: "web", uid: "secret", owner, data: {} };
const secret = (metadata = {}): KubernetesObject => ({
  metadata: { name: "web", uid: "secret", ...metadata },
});
const withClaim = (uid: string) =>
  movedCluster({ "BucketClaim photos": { metadata: { namespace, name: "photos", uid } } }).client;

describe("a claim's Secret without its owner reference", () => {
  const client = withClaim("new-claim");

  it("is still the stack's after the move to v1alpha2", async () => {
    const ofOthers = secret({ ownerReferences: [{ kind: "App" }] });
    for (const found of [secret(), ofOthers])
      assert.equal(await isReleasedForMove(client, found, recorded), true);
    assert.equal(await isReleasedForMove(movedCluster({}).client, secret(), recorded), true);
    assertCode(ownerIsGone(recorded), "UnusableCrd", "Secret shop/web", "pulumi up --refresh");
  });

  it("is not if it was created again, belongs to a claim, or never belonged to a claim of COSI", async () => {
    const ofClaim = secret({ ownerReferences: [{ kind: "App" }, { ...owner, uid: "other" }] });
    for (const found of [undefined, secret({ uid: "other" }), ofClaim])
      assert.equal(await isReleasedForMove(client, found, recorded), false);
    for (const other of [{ kind: "BucketAccess" }, { apiVersion: "example.com/v1" }])
      assert.equal(
        await isReleasedForMove(client, secret(), { ...recorded, owner: { ...owner, ...other } }),
        false,
      );
  });

  it("is not if someone has released it from a claim that still exists", async () => {
    assert.equal(await isReleasedForMove(withClaim("old-claim"), secret(), recorded), false);
    const beforeMove = Object.assign(movedCluster({}).client, { requireVersion: () => Promise.resolve() });
    assert.equal(await isReleasedForMove(beforeMove, secret(), recorded), false);
  });
});
