import assert from "node:assert/strict";
import { Lifecycle, type Properties } from "../../support/lifecycle";
import { beginRun, ctx } from "../../support/run";
import {
  claimBindingProvider as claimBinding,
  deploymentRequestBindingProvider as deploymentBinding,
  requestBindingProvider202007 as binding202007,
  contentBindingProvider202002 as binding202002,
  claimProvider as objectBucketClaim,
} from "../../support/providers";

const claim = { namespace: "shop", name: "photos", uid: "uid-1" };
const common = {
  owner: "organization/shop/test",
  resource: "photos",
  kubernetes: {},
  model: "cosi.io/v1alpha1",
};
const urnOf = (stack: string): string => `urn:pulumi:${stack}::shop::my:Component::photos`;

/** Passes the program's setting for a stored claim to each API model. */
const tellers: Record<string, (olds: Properties, news: Properties) => Promise<unknown>> = {
  "objectstorage.k8s.io": (olds, news) =>
    new Lifecycle(claimBinding).check({ ...olds, claim }, { ...news, claim, bucketNameFormat: "v0.2.2" }),
  "platform.plural.sh": (olds, news) =>
    new Lifecycle(deploymentBinding).check(
      { ...olds, request: claim },
      { ...news, model: "deployment-v1alpha1:platform.plural.sh", request: claim },
    ),
  "the proposal of 2020-07": (olds, news) =>
    new Lifecycle(binding202007).check({ ...olds, request: claim }, { ...news, request: claim }),
  "the proposal of 2020-02": (olds, news) =>
    new Lifecycle(binding202002).check({ ...olds, bucket: claim }, { ...news, bucket: claim }),
  "objectbucket.io": (olds, news) => {
    const names = { namespace: claim.namespace, name: claim.name };
    const id = `${claim.namespace}/${claim.name}/${claim.uid}/new/bucket-1`;
    return new Lifecycle(objectBucketClaim).diff({ ...olds, ...names }, { ...news, ...names }, id);
  },
};

describe("a claim's data protection setting", () => {
  beforeEach(beginRun);

  for (const [model, tell] of Object.entries(tellers)) {
    it(`applies to its resources by claim UID, even in a renamed stack: ${model}`, async () => {
      const olds = { ...common, parent: urnOf("before") };
      const news = { ...common, parent: urnOf("after") };
      await tell(olds, { ...news, protectData: false });
      assert.equal(ctx.records.ofBinding(claim).protectData, false);
      await tell(olds, news);
      assert.notEqual(ctx.records.ofBinding(claim).protectData, false);
    });
  }

  it("does not apply to a claim with an unknown UID", () => {
    for (const unknown of [{ uid: "" }, null, undefined]) {
      ctx.records.declareProtection(unknown, false);
      assert.equal(ctx.records.ofBinding(unknown).protectData, undefined);
    }
  });
});
