import assert from "node:assert/strict";
import { Claims } from "../../../cli/inventory/claims";
import type { ClusterObjects } from "../../../cli/inventory/cluster-objects";
import { States } from "../../../cli/inventory/states";
import { classifyAccount, classifyBucket } from "../../../cli/inventory/status";
import type { StoredEntry } from "../../../cli/inventory/store";
import { renderTable } from "../../../cli/inventory/table";

const driverName = "s3.pulumi-cosi.dev";
const ofSidecar = { "cosi-driver": driverName };
const none = { buckets: [], claims: [], accesses: [], objectBuckets: [], objectBucketClaims: [] };

const inShop = (name: string, fields: object = {}, metadata: object = {}) => ({
  metadata: { namespace: "shop", name, uid: "u1", ...metadata },
  ...fields,
});
const named = (name: string, fields: object = {}) => ({ metadata: { name }, ...fields });
const boundToPhotos = { bucketClaim: { namespace: "shop", name: "photos", uid: "u1" } };
const keyOf = (bucket: string, more: object = {}): StoredEntry => ({
  name: "cosi-key",
  record: { ...ofSidecar, "cosi-account": "ba-u1", "cosi-bucket": bucket, ...more },
});

function statesWith(type: string, outputs: object): States {
  const states = new States();
  const resources = [
    { urn: `urn:pulumi:prod::shop::pulumi-nodejs:dynamic/cosi:${type}::it`, id: "it", outputs },
  ];
  states.add(JSON.stringify({ deployment: { resources } }), "state.json");
  return states;
}

function classify(
  bucket: Partial<StoredEntry>,
  objects: Partial<ClusterObjects> = {},
  { keys = [], states = new States() }: { keys?: StoredEntry[]; states?: States } = {},
) {
  const claims = new Claims({ ...none, ...objects }, states, driverName);
  const accounts = keys.map((key) => claims.account(classifyAccount(key, states), key));
  const byState = classifyBucket({ name: "data", record: ofSidecar, ...bucket }, states);
  const holders = new Map([[byState, { found: keys }]]);
  const [entry = assert.fail()] = claims.buckets([byState], accounts, holders).buckets;
  return { ...entry, accounts, withoutHolders: claims.buckets([byState], accounts).buckets[0]?.status };
}

describe("inventory --claims", () => {
  const photos = inShop("photos", { spec: { bucketClassName: "gold" } });

  describe("in v1alpha2", () => {
    const spec = { bucketClaimRef: boundToPhotos.bucketClaim };
    const bound = named("data", { spec });
    const annotations = { "objectstorage.k8s.io/bucketclaim-being-deleted": "" };
    const released = { metadata: { name: "data", annotations }, spec };

    it("finds the claim by its Bucket, by its status, or by its UID [OS2-016] [OS2-017] [OS2-024]", () => {
      const byStatus = inShop("photos", { status: { boundBucketName: "data" } });
      for (const { status, claims } of [
        classify({}, { buckets: [bound], claims: [photos] }),
        classify({}, { claims: [byStatus] }),
        classify({ name: "bc-u1" }, { claims: [photos] }),
      ])
        assert.deepEqual([status, claims?.map(({ name }) => name)], ["claimed", ["photos"]]);
    });

    it("counts a retained bucket as unclaimed only once nothing can use its Bucket [OS2-050]", () => {
      const { status, bucketObjects } = classify({}, { buckets: [released] });
      assert.deepEqual([status, bucketObjects?.[0]?.boundTo], ["unclaimed", "shop/photos"]);
      const given = named("given", { spec: { existingBucketID: "data" } });
      for (const objects of [
        { buckets: [bound] },
        { buckets: [released], claims: [photos] },
        { buckets: [released, given] },
      ])
        assert.equal(classify({}, objects).status, "claimed");
    });
  });

  const uses: [string, Partial<StoredEntry>, Partial<ClusterObjects>][] = [
    [
      "a Bucket without a status",
      {},
      { buckets: [named("data", { spec: boundToPhotos })], claims: [photos] },
    ],
    [
      "a Bucket's status.bucketID",
      {},
      {
        buckets: [named("other", { status: { bucketID: "data" } })],
        claims: [inShop("photos", { status: { bucketName: "other" } })],
      },
    ],
    [
      "a Bucket's spec.existingBucketID that is another alias",
      { aliases: ["alias"] },
      {
        buckets: [named("other", { spec: { existingBucketID: "alias" } })],
        claims: [inShop("photos", { spec: { existingBucketName: "other" } })],
      },
    ],
    ["a claim without a Bucket, as bucket-<UID>", { name: "bucket-u1" }, { claims: [photos] }],
    ["a claim without a Bucket, as <class><UID>", { name: "goldu1" }, { claims: [photos] }],
    [
      "an object bucket claim",
      {},
      { objectBucketClaims: [inShop("photos", { spec: { bucketName: "data" } })] },
    ],
    [
      "an ObjectBucket",
      {},
      {
        objectBuckets: [
          named("obc", { spec: { endpoint: { bucketName: "data" }, claimRef: boundToPhotos.bucketClaim } }),
        ],
        objectBucketClaims: [inShop("photos")],
      },
    ],
  ];
  for (const [use, bucket, objects] of uses) {
    it(`finds the claim of a bucket through ${use}`, () => {
      const { status, claims = [] } = classify(bucket, objects);
      assert.deepEqual(
        [status, claims.map(({ namespace, name }) => [namespace, name])],
        ["claimed", [["shop", "photos"]]],
      );
      assert.equal(classify({ name: "unrelated" }, objects).status, "unclaimed");
    });
  }

  it("counts a Bucket whose claim is gone, and does not credit it to a new claim of that name", () => {
    const buckets = [named("data", { spec: boundToPhotos })];
    const entry = classify({}, { buckets, claims: [inShop("photos", {}, { uid: "u2" })] });
    assert.deepEqual([entry.status, entry.claims], ["claimed", []]);
    assert.match(renderTable("bucket", [entry], undefined, true), /its claim shop\/photos is missing/);
  });

  it("reports as unclaimed only what this driver has created for no stack", () => {
    const records = [ofSidecar, {}, { "cosi-driver": "other" }, { ...ofSidecar, "cosi-owner": "theirs" }];
    const results = records.map((record) => classify({ record }, {}, { keys: [{ name: "key", record }] }));
    const expected = ["unclaimed", "foreign", "foreign", "other-stack"];
    assert.deepEqual(
      results.map(({ status, accounts }) => [status, accounts[0]?.status]),
      expected.map((status) => [status, status]),
    );
  });

  it("keeps a bucket of a state managed, with or without its claim", () => {
    const states = statesWith("Bucket", { bucketId: "bucket-u1", existingBucketId: "bucket-u1" });
    const results = [[photos], []].map((claims) => classify({ name: "bucket-u1" }, { claims }, { states }));
    assert.deepEqual(
      results.map(({ status, claims }) => `${status} ${claims?.length}`),
      ["managed 1", "managed 0"],
    );
  });

  it("does not report a bucket as unclaimed while a key of an access or a stack may reach it", () => {
    const states = statesWith("BucketAccess", {
      bucketId: "other",
      additionalBuckets: [{ bucketId: "data" }],
    });
    const results = [
      classify({}, { accesses: [inShop("web")] }, { keys: [keyOf("data")] }),
      classify({}, {}, { keys: [keyOf("data", { "cosi-owner": "theirs" })] }),
      classify({}, {}, { states }),
      classify({}, {}, { keys: [keyOf("data")] }),
    ];
    assert.deepEqual(
      results.map(({ status }) => status),
      ["in-use", "in-use", "in-use", "in-use"],
    );
    assert.deepEqual(
      [...results, classify({})].map(({ withoutHolders }) => withoutHolders),
      ["in-use", "in-use", "in-use", "foreign", "foreign"],
    );
  });

  it("finds an account's access before and after the grant is recorded, and by nothing else", () => {
    const accesses = [
      inShop("granting"),
      inShop("granted", { status: { accountID: "cosi-key" } }, { uid: "restored" }),
      inShop("other", { status: { accountID: "cosi-other" } }, { uid: "u2" }),
    ];
    const found = accesses.flatMap(
      (access) => classify({}, { accesses: [access] }, { keys: [keyOf("data")] }).accounts,
    );
    assert.deepEqual(
      found.map(({ status, access }) => [status, access?.name]),
      [
        ["claimed", "granting"],
        ["claimed", "granted"],
        ["unclaimed", undefined],
      ],
    );
  });

  it("shows the claim, the class, the size, the quota, the access and the age, also on a narrow screen", () => {
    const creationTimestamp = new Date(Date.now() - 91.5 * 86_400_000).toISOString();
    const objects = {
      claims: [
        inShop("photos", { spec: { bucketClassName: "gold" } }, { deletionTimestamp: creationTimestamp }),
      ],
      accesses: [inShop("web", {}, { creationTimestamp })],
    };
    const entry = {
      ...classify({ name: "bucket-u1" }, objects, { keys: [keyOf("bucket-u1")] }),
      bytes: 1536 * 1024,
      quotas: [{ field: "maxSize", limit: 2048 * 1024, used: 1536 * 1024 } as const],
    };
    assert.match(
      renderTable("bucket", [entry], undefined, true),
      /^bucket-u1 +claimed +shop\/photos +gold +1\.5Mi +75% of 2Mi +s3\S+ +its BucketClaim is being deleted$/m,
    );
    assert.match(
      renderTable("account", entry.accounts, undefined, true),
      /^cosi-key +claimed +shop\/web +91d +unknown +bucket-u1 /m,
    );
    assert.match(
      renderTable("bucket", [entry], { columns: 60, hasColour: false }, true),
      /^bucket-u1 +claimed\n {2}claim shop\/photos; class gold; size 1\.5Mi; quota 75%/m,
    );
  });
});
