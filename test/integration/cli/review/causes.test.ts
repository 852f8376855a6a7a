import assert from "node:assert/strict";
import type { Review } from "../../../../cli/review/review";
import { reviewOf } from "../../../support/cli/review";
import { useMemoryStack } from "../../../support/memory-stack";
import type { Declaration } from "../../../support/sequences/executors/executor";

describe("the reason for a claim's replacement, with a simulated engine on fakes", function () {
  const { driver, up } = useMemoryStack();
  const namespace = "staging";
  const parent = { type: "Parent", name: "parent", args: {} };
  const aliased = { parent: { $resource: "parent" }, aliases: [{ parent: { $resource: "stack" } }] };
  const classes = (type: string, args: object, ...names: string[]) =>
    names.map((name) => ({ type, name, args: { driver, ...args } }));

  const cosiClaim = (args: object, options = {}, accessClass = "keys"): Declaration[] => [
    ...classes("objectstorage.BucketClass", { deletionPolicy: "Delete" }, "standard", "limited"),
    ...classes("objectstorage.BucketAccessClass", { authenticationType: "Key" }, "keys", "other-keys"),
    {
      type: "objectstorage.BucketClaim",
      name: "photos",
      args: {
        namespace,
        bucketClass: { $resource: "standard" },
        protocols: ["S3"],
        protectData: false,
        ...args,
      },
      options,
    },
    {
      type: "objectstorage.BucketAccess",
      name: "writer",
      args: {
        namespace,
        bucketClaim: { $resource: "photos" },
        bucketAccessClass: { $resource: accessClass },
        credentialsSecretName: "writer",
      },
      options,
    },
  ];
  const objectBucketClaim = (args: object, options = {}): Declaration[] => [
    ...classes("objectbucket.StorageClass", { reclaimPolicy: "Delete" }, "standard", "limited"),
    {
      type: "objectbucket.ObjectBucketClaim",
      name: "photos",
      args: {
        namespace,
        storageClass: { $resource: "standard" },
        bucketName: "photos",
        protectData: false,
        ...args,
      },
      options,
    },
  ];

  async function findingsOf(program: Declaration[]): Promise<string[]> {
    let preview = "";
    await up([parent, ...program], { previewOnly: true, onPreview: (json) => (preview = json) });
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    return findings.map(({ category, why }) => `${category}: ${why}`);
  }

  const limited = { $resource: "limited" };
  const cases = [
    ["BucketClaim", cosiClaim, { bucketClass: limited }, "class standard → limited"],
    ["BucketClaim", cosiClaim, { name: "pictures" }, "name photos → pictures"],
    ["BucketClaim", cosiClaim, { bucketName: "pictures" }, "bucketName unset → pictures"],
    [
      "ObjectBucketClaim",
      objectBucketClaim,
      { storageClass: limited, bucketName: "pictures" },
      "class standard → limited, bucketName photos → pictures",
    ],
  ] as const;
  for (const [kind, program, change, reason] of cases) {
    it(`is "${reason}" for a ${kind}, also if an alias moves it`, async () => {
      await up([parent, ...program({})]);
      const ofKey = ["workload-disrupted", "credential-revoked", "credential-minted"].map(
        (category) => `${category}: its bucket changed (${reason})`,
      );
      // Its class also has the key's rights, which the preview of a new claim does not show.
      if (kind === "ObjectBucketClaim") ofKey.splice(1, 0, "access-widening: parameters changed");
      for (const options of [{}, aliased])
        assert.deepEqual(await findingsOf(program(change, options)), [`data-loss: ${reason}`, ...ofKey]);
    });
  }

  it("is the access class for an access whose claim stays", async () => {
    await up([parent, ...cosiClaim({})]);
    assert.ok(
      (await findingsOf(cosiClaim({}, aliased, "other-keys"))).includes(
        "credential-revoked: access class keys → other-keys",
      ),
    );
  });
});
