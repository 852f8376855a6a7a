import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { errorWith } from "../../../support/errors";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { beginRun } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { bucketProvider, claimBindingProvider as bindingProvider } from "../../../support/providers";

const unknown = pulumi.runtime.unknownValue;
const parent = "urn:pulumi:test::shop::cosi:objectstorage:BucketClaim::photos";
const lostClaim = "BucketClaim shop/photos (UID uid-1)";

describe("a bucket with policy Delete whose claim was deleted externally", () => {
  const bucket = new Lifecycle(bucketProvider);
  const binding = new Lifecycle(bindingProvider);

  beforeEach(beginRun);

  const inputs: Properties = {
    driver: driverReference("unix:///run/absent.sock"),
    logicalName: "photos",
    parent,
    name: "bucket-uid-1",
    deletionPolicy: "Delete",
    bucketClassName: "gold",
    objects: {
      model: "objectstorage.k8s.io/v1alpha1",
      kubernetes: {},
      claim: { namespace: "shop", name: "photos", uid: "uid-1" },
      bucket: { name: "bucket-uid-1", uid: "uid-2" },
    },
  };

  /** The bucket's stored state. `lost` means that a refresh found the claim missing. */
  async function recorded(lost: boolean): Promise<Properties> {
    const { inputs: checked } = await bucket.check({}, inputs);
    const created = { bucketId: "b-1", bucketInfo: null, adopted: false, drift: null, schemaVersion: 1 };
    return { ...checked, ...created, lostClaim: lost ? lostClaim : null };
  }

  /** Simulates the engine's diff of the Bucket object's dependents: stored inputs, with the object's unknown. */
  const asked = (olds: Properties, change: Properties = {}) =>
    bucket.diff(olds, { ...olds, name: unknown, objects: unknown, ...change });

  /** The program's setting arrives through the claim's binding, which is created first. */
  const say = (protectData: boolean | undefined, calledNow = parent, uid = "uid-1", uidNow = unknown) => {
    const claim = { namespace: "shop", name: "photos", uid };
    const ofBinding = { owner: "organization/shop/test", resource: "photos", bucketNameFormat: "v0.2.2" };
    return binding.check(
      { ...ofBinding, claim, parent },
      {
        ...ofBinding,
        claim: { ...claim, uid: uidNow },
        parent: calledNow,
        ...(protectData === undefined ? {} : { protectData }),
      },
    );
  };

  /** The component's new name. The bucket keeps the name recorded at creation. */
  const otherNames = {
    "a rename of the stack": "urn:pulumi:live::shop::cosi:objectstorage:BucketClaim::photos",
    "a move to another project": "urn:pulumi:test::depot::cosi:objectstorage:BucketClaim::photos",
    "a rename of the component by an alias": "urn:pulumi:test::shop::cosi:objectstorage:BucketClaim::images",
  };
  for (const [what, calledNow] of Object.entries(otherNames)) {
    it(`can also be deleted after ${what}`, async () => {
      const olds = await recorded(true);
      await say(false, calledNow);
      assert.deepEqual((await asked(olds)).replaces, ["name"]);
      await say(undefined, calledNow);
      await assert.rejects(asked(olds), errorWith("DataProtected", "no longer exists"));
    });
  }

  it("ignores the setting of another claim that now has its component's name", async () => {
    const olds = await recorded(true);
    await say(undefined, otherNames["a rename of the component by an alias"]);
    await say(false, parent, "uid-7");
    await assert.rejects(asked(olds), errorWith("DataProtected", "no longer exists"));
  });

  it("is protected until the program sets protectData: false, and the error names the claim", async () => {
    const olds = await recorded(true);
    await say(undefined);
    await assert.rejects(
      asked(olds),
      errorWith(
        "DataProtected",
        "because of name:",
        "BucketClaim shop/photos (UID uid-1)",
        "no longer exists",
        "protectData to false",
      ),
    );
    await say(false);
    assert.deepEqual((await asked(olds)).replaces, ["name"]);
    assert.deepEqual((await bucket.diff(olds, { ...olds, name: "bucket-uid-9" })).replaces, ["name"]);
    await say(true);
    await assert.rejects(asked(olds), errorWith("DataProtected", "no longer exists"));
  });

  it("stays protected against replacement by other changes", async () => {
    await say(false);
    await assert.rejects(
      asked(await recorded(true), { parameters: { tier: "cold" } }),
      errorWith("DataProtected", "name, parameters"),
    );
    await assert.rejects(
      asked(await recorded(true), { bucketClassName: "silver" }),
      errorWith("DataProtected", "bucketClassName, name"),
    );
  });

  it("is updated, not replaced, when the claim is recreated, with or without a refresh", async () => {
    for (const lost of [true, false]) {
      for (const uid of [unknown, "uid-9"]) {
        const olds = await recorded(lost);
        const objects = {
          ...(inputs["objects"] as object),
          claim: { namespace: "shop", name: "photos", uid },
        };
        const checked = await bucket.check(olds, { ...inputs, objects });
        assert.deepEqual(await bucket.diff(olds, checked.inputs), { changes: true, replaces: [] });
      }
    }
  });

  it("stays protected while the claim exists, until protectData is stored in the state", async () => {
    await say(false, parent, "uid-1", "uid-1");
    await assert.rejects(
      asked(await recorded(false)),
      errorWith("DataProtected", 'deletionPolicy to "Retain"', "protectData to false", "before this change"),
    );
  });
});
