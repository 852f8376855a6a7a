import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { claimIdOf } from "../../../../provider/models/objectbucket/claim-state";
import { errorWith } from "../../../support/errors";
import {
  adoptedClaimProvider as adoptedProvider,
  claimProvider,
  objectBucketBindingProvider as bindingProvider,
} from "../../../support/providers";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { claimInputs } from "../../../support/models/objectbucket/sample-objects";
import { beginRun } from "../../../support/run";

const claim = { namespace: "shop", name: "photos", uid: "8f14e45f-ceea-467e-bd4d-2a3f3c1d9a01" };
const id = claimIdOf({ ...claim, isExisting: true, bucket: "photos-3b1c" });

/** Inputs of an adopted claim in an unchanged program. */
function adoptedInputs(changes: Properties = {}): Properties {
  return claimInputs("shop", "photos", { adopt: true, ...changes });
}

describe("an adopted claim", () => {
  const lifecycle = new Lifecycle(claimProvider);
  beforeEach(() => {
    beginRun();
  });

  for (const [title, input, changes] of [
    ["another class", "storageClassName", { storageClassName: "renamed" }],
    ["another namespace", "namespace", { namespace: "elsewhere" }],
    ["a namespace that is replaced", "namespace", { namespace: pulumi.runtime.unknownValue }],
    ["another name", "name", { name: "pictures" }],
    [
      "other settings",
      "additionalConfig",
      { additionalConfig: { maxObjects: "2" }, configChange: "replace" },
    ],
    ["another Secret", "secretName", { secretName: "keys" }],
    ["another ConfigMap", "configMapName", { configMapName: "where" }],
  ] as const) {
    it(`is not replaced because of ${title}, since its objects would not be recreated [OBC-075]`, async () => {
      const olds = adoptedInputs();
      const rejected = lifecycle.diff(olds, adoptedInputs(changes), id);
      const expected =
        input === "additionalConfig"
          ? /\[ClaimImmutable\].*additionalConfig.*Revert/
          : new RegExp(`\\[ClaimImmutable\\].*shop/photos .*\\(${input}\\)`);
      await assert.rejects(rejected, expected);
    });
  }

  it("rejects --replace in the diff of the resource that depends on its UID [OBC-075]", async () => {
    const named = { objectBucketName: "obc-shop-photos", secretName: "photos", configMapName: "photos" };
    const asked = new Lifecycle(adoptedProvider).diff(
      { ...named, claim },
      { ...named, claim: { ...claim, uid: pulumi.runtime.unknownValue } },
    );
    await assert.rejects(asked, /\[ClaimImmutable\].*\(claim\).*--replace/);
  });

  it("is not recreated if it is missing, and the error explains this", async () => {
    const olds = { ...adoptedInputs(), lost: true };
    await assert.rejects(
      lifecycle.diff(olds, adoptedInputs(), id),
      errorWith("AdoptionFailed", "no longer exists", "pulumi state delete"),
    );
  });

  it("must stay adopted, and the error lists remedies", async () => {
    await assert.rejects(
      lifecycle.diff(adoptedInputs(), adoptedInputs({ adopt: false }), id),
      errorWith("ClaimImmutable", "adopt must remain true", "state delete"),
    );
  });

  it("ignores label and annotation changes and reports this once", async () => {
    const olds = adoptedInputs();
    const given = adoptedInputs({ labels: { team: "other" }, annotations: { note: "other" } });
    let news: Properties = {};
    const lines = await printed(async () => {
      ({ inputs: news } = await lifecycle.check(olds, given));
    });
    assert.equal(lines.length, 1);
    assert.match(lines[0] ?? "", /shop\/photos: not written: labels and annotations/);
    assert.equal((await lifecycle.diff(olds, news, id)).changes, false);
    assert.deepEqual(await printed(() => lifecycle.check(news, given)), []);

    const binding = { claim, name: "obc-shop-photos", adopt: true };
    const other = { ...binding, labels: { team: "other" }, annotations: { note: "other" } };
    assert.equal((await new Lifecycle(bindingProvider).diff(binding, other)).changes, false);
  });
});
