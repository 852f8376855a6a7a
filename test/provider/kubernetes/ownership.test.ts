import assert from "node:assert/strict";
import { hosted, type CompleteProvider } from "../../../provider/pulumi/hosted";
import type { KubernetesKind, KubernetesObject } from "../../../provider/kubernetes/object";
import {
  ownerAnnotation,
  resourceAnnotation,
  stackIdAnnotation,
} from "../../../provider/kubernetes/ownership";
import { isDeletableBy, requireOwnedForDelete } from "../../../provider/kubernetes/foreign-object";
import { errorWith } from "../../support/errors";
import { beginRun, ctx } from "../../support/run";

const kind: KubernetesKind = { apiVersion: "example.com/v1", kind: "Claim", plural: "claims" };
const kubernetes = { stackId: "5f0e7a52-6a0f-4f6e-9a59-0d8b5b8d3c11" };
const before = { owner: "organization/shop/before", kubernetes };
const now = { owner: "organization/shop/now", kubernetes };

const objectOf = (
  owner: string | undefined,
  stackId: string | undefined,
  uid = "uid-1",
): KubernetesObject => ({
  metadata: {
    namespace: "shop",
    name: "photos",
    uid,
    annotations: {
      ...(owner === undefined ? {} : { [ownerAnnotation]: owner }),
      ...(stackId === undefined ? {} : { [stackIdAnnotation]: stackId }),
    },
  },
});

/** Checks a resource of the current program. */
async function check(inputs: object): Promise<void> {
  const nothing = (): Promise<never> => Promise.reject(new Error("is not called"));
  const provider: CompleteProvider<object, object> = {
    check: (_olds, news) => Promise.resolve({ inputs: news }),
    diff: nothing,
    create: nothing,
    read: nothing,
    update: nothing,
    delete: nothing,
  };
  await hosted(ctx, provider).check({}, inputs);
}

describe("the ownership check before a deletion", () => {
  beforeEach(beginRun);
  after(beginRun);

  it("accepts the recorded object even without its ownership annotations", () => {
    for (const [owner, stackId] of [
      [before.owner, kubernetes.stackId],
      [before.owner, undefined],
      [undefined, kubernetes.stackId],
      [undefined, undefined],
    ] as const) {
      assert.equal(isDeletableBy(ctx.identity, objectOf(owner, stackId), "uid-1", before), true);
    }
    assert.equal(isDeletableBy(ctx.identity, objectOf(undefined, undefined), "uid-2", before), false);
    assert.equal(isDeletableBy(ctx.identity, objectOf(undefined, undefined), "", before), false);
  });

  it("accepts another UID, as after a restore, only with all of the stack's annotations", () => {
    assert.equal(
      isDeletableBy(ctx.identity, objectOf(before.owner, kubernetes.stackId), "uid-2", before),
      true,
    );
    assert.equal(isDeletableBy(ctx.identity, objectOf(before.owner, undefined), "uid-2", before), false);
    assert.equal(
      isDeletableBy(ctx.identity, objectOf(undefined, kubernetes.stackId), "uid-2", before),
      false,
    );
  });

  it("excludes an object annotated by another stack, even if the state has only an annotation", () => {
    assert.equal(
      isDeletableBy(ctx.identity, objectOf(now.owner, kubernetes.stackId), "uid-1", before),
      false,
    );
    assert.equal(isDeletableBy(ctx.identity, objectOf(before.owner, "another"), "uid-1", before), false);
    assert.equal(
      isDeletableBy(ctx.identity, objectOf(now.owner, kubernetes.stackId), "uid-1", { kubernetes }),
      true,
    );
    assert.equal(isDeletableBy(ctx.identity, objectOf(now.owner, "another"), "uid-1", { kubernetes }), false);
    assert.equal(isDeletableBy(ctx.identity, objectOf(now.owner, "another"), "uid-1", {}), true);
  });

  it("accepts the stack's current name when the state has the former name", async () => {
    const renamed = objectOf(now.owner, kubernetes.stackId);
    assert.equal(isDeletableBy(ctx.identity, renamed, "uid-1", before), false);
    // Checks with an unknown stack ID or with an object as owner are ignored.
    await check({ owner: now.owner, kubernetes: { stackId: "" } });
    await check({ owner: { name: now.owner }, kubernetes });
    assert.equal(isDeletableBy(ctx.identity, renamed, "uid-1", before), false);
    await check(now);
    assert.equal(isDeletableBy(ctx.identity, renamed, "uid-1", before), true);
    assert.equal(
      isDeletableBy(ctx.identity, objectOf("organization/shop/other", kubernetes.stackId), "uid-1", before),
      false,
    );
    beginRun();
    await check({ objects: now });
    assert.equal(isDeletableBy(ctx.identity, renamed, "uid-1", before), true);
  });

  it("excludes another UID created by another component, but always accepts the recorded UID", () => {
    const ours = { ...before, resource: "cosi:objectstorage:BucketClaim::photos" };
    const created = (uid: string, resource: string): KubernetesObject => {
      const { metadata } = objectOf(before.owner, kubernetes.stackId, uid);
      return {
        metadata: { ...metadata, annotations: { ...metadata.annotations, [resourceAnnotation]: resource } },
      };
    };
    const renamed = "cosi:objectstorage:BucketClaim::pictures";
    assert.equal(isDeletableBy(ctx.identity, created("uid-2", ours.resource), "uid-1", ours), true);
    assert.equal(isDeletableBy(ctx.identity, created("uid-2", renamed), "uid-1", ours), false);
    assert.equal(isDeletableBy(ctx.identity, created("uid-1", renamed), "uid-1", ours), true);
    assert.equal(
      isDeletableBy(ctx.identity, created("uid-2", renamed), "uid-1", { ...ours, resource: "" }),
      true,
    );
    const found = created("uid-2", renamed);
    assert.throws(
      () => requireOwnedForDelete(ctx.identity, kind, found.metadata, found, "uid-1", ours),
      /uid-1 is recorded, .*"cosi:objectstorage:BucketClaim::pictures"/,
    );
  });

  it("rejects another stack's object and suggests a non-destructive remedy", () => {
    const reject = (found: KubernetesObject): void => {
      requireOwnedForDelete(ctx.identity, kind, found.metadata, found, "uid-1", before);
    };
    assert.throws(
      () => {
        reject(objectOf(now.owner, kubernetes.stackId));
      },
      errorWith(
        "ForeignObject",
        "Claim shop/photos",
        "organization/shop/now",
        "pulumi state delete",
        "pulumi stack rm --force",
      ),
    );
    assert.throws(
      () => {
        reject(objectOf(undefined, "another"));
      },
      errorWith("ForeignObject", "Claim shop/photos", "another stack", "pulumi-cosi/stack-id is another"),
    );
    assert.throws(
      () => {
        reject(objectOf(undefined, undefined, "uid-2"));
      },
      errorWith("ForeignObject", "was replaced"),
    );
  });
});
