import assert from "node:assert/strict";
import { assertCode } from "../../support/errors";
import { printedMove } from "../../support/leave-data";
import { useMemoryStack } from "../../support/memory-stack";
import { seedObjects } from "../../support/sequences/stores/test-store";

// exported-state.test.ts has a rename with the CLI, and recovery/error-advice.test.ts has reverts on real servers.
describe("renames and the exported state, with a simulated engine and fake servers [DATA-016]", function () {
  this.timeout(180_000);
  const { driver, store, secrets, up, failingUp } = useMemoryStack();
  const unreadable = { exportFails: true };
  const purged = { deletionPolicy: "Delete", settings: { emptyOnDelete: true } };
  const aliasOption = (names: string[]) => ({ aliases: names.map((name) => ({ name })) });
  const bucketClass = { type: "objectstorage.BucketClass", name: "class", args: { driver } };

  for (const [type, args] of Object.entries({
    Bucket: { driver },
    AppBucket: { driver, namespace: "staging" },
    "objectstorage.BucketClaim": {
      namespace: "staging",
      bucketClass: { $resource: "class" },
      protocols: ["S3"],
    },
  })) {
    const isClaim = "bucketClass" in args;
    const named = (name: string, ...aliases: string[]) => [
      ...(isClaim ? [bucketClass] : []),
      { type, name, args: { ...args, ...purged }, options: aliasOption(aliases) },
    ];

    it(`keeps the data of ${type} through a revert while the state is unknown`, async () => {
      await up(named("a", "unused"), unreadable);
      const [bucket = ""] = await store().buckets();
      await store().seed(bucket);
      await up(named("b", "a"), unreadable);
      await up(named("c", "a", "b"), unreadable);
      if (isClaim) assertCode(await failingUp(named("a"), unreadable), "DataProtected", "was not changed");

      const reverted = named("b", "a");
      for (let attempt = 0; attempt < 2; attempt++)
        assertCode(
          await failingUp(reverted, unreadable),
          "DataProtected",
          "--stack organization/program/staging",
        );
      assertCode(await failingUp(reverted), "DataProtected", '::c", remove its aliases');
      // The revert has deleted the Secret, which had the first name.
      const restored = type === "AppBucket" ? { secretName: "a" } : undefined;
      if (restored) assertCode(await failingUp(named("c")), "NameRequired", 'secretName: "a"');
      await up(named("c").map((each) => ({ ...each, args: { ...each.args, ...restored } })));
      assert.deepEqual(await store().buckets(), [bucket]);
      assert.deepEqual((await store().view(bucket)).objects, seedObjects);

      await up([], unreadable);
      assert.deepEqual(await store().buckets(), []);
    });
  }

  const withKey = (name: string, resource: string, ...aliases: string[]) => [
    { type: "Bucket", name: resource, args: { driver, name }, options: aliasOption(aliases) },
    { type: "BucketAccess", name: `${name}-key`, args: { bucket: { $resource: resource } } },
  ];

  it("keeps the keys of two renamed Buckets that keep their name, even if the state is unknown", async () => {
    const program = (suffix: string) => ["logs", "photos"].flatMap((name) => withKey(name, name + suffix));
    const keys = async () => (await store().accounts()).toSorted();
    await up(program("-a"));
    const before = await keys();
    await up(program("-b"));
    assert.deepEqual(await keys(), before);
    assert.match(await up(program("-c"), unreadable), /its keys are kept/);
    assert.deepEqual(await keys(), before);
  });

  for (const [type, args] of Object.entries({ Bucket: {}, AppBucket: { namespace: "staging" } })) {
    it(`needs no configuration to rename the Driver of ${type} [DATA-019]`, async () => {
      const program = (name: string) => [
        { type: "Driver", name, args: { command: ["cosi-driver-s3"] } },
        { type, name: "photos", args: { ...args, driver: { $resource: name } } },
      ];
      await up(program("first"));
      const [bucket = ""] = await store().buckets();
      await store().seed(bucket);
      await up(program("second"));
      assert.deepEqual(await store().buckets(), [bucket]);
      assert.deepEqual((await store().view(bucket)).objects, seedObjects);
    });
  }

  it("needs configuration to switch to a copy of another Driver, but none to go back [DATA-019]", async () => {
    const other = { $resource: "other" };
    const program = (args: object) => [
      { type: "Driver", name: "other", args: { command: ["cosi-driver-s3"] } },
      { type: "Bucket", name: "copy", args: { driver: other, name: "copy" } },
      { type: "AppBucket", name: "photos", args: { namespace: "staging", ...args } },
    ];
    const used = async () => (await secrets()).get("staging/photos")?.["BUCKET_NAME"];
    await up(program({ driver }));
    const original = await used();
    const moved = program({ driver: other, existingBucketId: { $resource: "copy", output: "bucketId" } });
    await up(moved, { leaveData: printedMove(await failingUp(moved)) });
    assert.equal(await used(), "copy");
    await up(program({ driver }));
    assert.equal(await used(), original);
  });

  for (const [resource, ...aliases] of [["a"], ["b", "a"]] as const) {
    it(`replaces the key of a lost Bucket that --replace creates again, with ${aliases.length} aliases`, async () => {
      await up(withKey("logs", "a"));
      const before = await store().accounts();
      await store().deleteBucket("logs");
      await up(withKey("logs", resource, ...aliases), { replace: `Bucket::${resource}` });
      assert.notDeepEqual(await store().accounts(), before);
    });
  }
});
