import assert from "node:assert/strict";
import { isRecord } from "../../../provider/util/values";
import { bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { objectBucketNameOf } from "../../../provider/models/objectbucket/names";
import { assertCode } from "../../support/errors";
import { beginRun } from "../../support/run";
import { nameGuardProvider as nameGuard, claimProvider as claim } from "../../support/providers";

const owner = "organization/shop/test";
const guarded = { kind: bucketClaimKind, namespace: "shop", owner };

/** A component with its logical name and its object's names. */
const guardInputs = (called: string, given?: string) => ({
  ...guarded,
  resource: `cosi:objectstorage:BucketClaim::${called}`,
  name: given ?? called,
  ...(given === undefined ? { isDefaultName: true } : {}),
});

const claimInputs = (called: string, secretName = called, naming: "plain" | "hashed" = "plain") => ({
  owner,
  resource: `cosi:objectbucket:ObjectBucketClaim::${called}`,
  namespace: "shop",
  name: called,
  isDefaultName: true,
  storageClass: null,
  storageClassName: "gold",
  provisioner: "cosi.objectbucket.io/store",
  driverName: "store",
  naming: "prefixAndUid" as const,
  generateBucketName: "photos",
  preferBucketName: false,
  brownfield: false,
  allowedAdditionalConfig: [],
  allowOperatorProvisioner: true,
  objectBucketName: objectBucketNameOf({ namespace: "shop", name: called }, naming),
  secretName,
  configMapName: called,
  dialect: "rook" as const,
  adopt: false,
  takesBucket: false,
});

/** Returns the inputs as stored in the state. @param check The provider's check. */
async function checked<Inputs extends object>(
  check: (olds: Inputs, news: Inputs) => Promise<{ inputs?: Inputs; failures?: { reason: string }[] }>,
  olds: Partial<Inputs>,
  news: Inputs,
): Promise<Inputs> {
  const { inputs, failures = [] } = await check(olds as Inputs, news);
  assert.deepEqual(failures, []);
  assert.ok(isRecord(inputs));
  return inputs;
}

describe("an object of a component that an alias renames", () => {
  beforeEach(beginRun);
  after(beginRun);

  it("keeps its default name and ownership annotation, with no diff", async () => {
    const olds = await checked(nameGuard.check, {}, guardInputs("photos"));
    beginRun();
    const news = await checked(nameGuard.check, olds, guardInputs("pictures"));
    assert.equal(news.name, "photos");
    assert.equal(news.resource, olds.resource);
    assert.deepEqual(await nameGuard.diff("", olds, news), { changes: false, replaces: [] });
  });

  it("keeps a default name that the state does not flag as default", async () => {
    const { name, resource } = guardInputs("photos");
    const before = { ...guarded, name, resource };
    const news = await checked(nameGuard.check, before, guardInputs("pictures"));
    assert.equal(news.name, "photos");
  });

  it("uses an explicit name, even if it equals the component's name", async () => {
    const olds = await checked(nameGuard.check, {}, guardInputs("photos"));
    beginRun();
    const news = await checked(nameGuard.check, olds, guardInputs("pictures", "pictures"));
    assert.equal(news.name, "pictures");
    assert.deepEqual((await nameGuard.diff("", olds, news)).replaces, ["name"]);
  });

  it("reserves its name, so that another component gets a conflict in the preview", async () => {
    const olds = await checked(nameGuard.check, {}, guardInputs("photos"));
    beginRun();
    await checked(nameGuard.check, olds, guardInputs("pictures"));
    const { failures = [] } = await nameGuard.check({} as typeof olds, guardInputs("photos"));
    assertCode(failures.map(({ reason }) => reason).join(), "DuplicateName", /photos .*both ".*::pictures"/);
  });

  it("keeps derived names and honors explicit ones", async () => {
    for (const naming of ["plain", "hashed"] as const) {
      beginRun();
      const olds = await checked(claim.check, {}, claimInputs("photos", "photos", naming));
      for (const [given, kept] of [
        ["pictures", "photos"],
        ["creds", "creds"],
      ] as const) {
        beginRun();
        const news = await checked(claim.check, olds, claimInputs("pictures", given, naming));
        assert.deepEqual(
          [news.name, news.secretName, news.configMapName, news.objectBucketName],
          ["photos", kept, "photos", olds.objectBucketName],
        );
        assert.equal(news.resource, olds.resource);
      }
    }
  });
});
