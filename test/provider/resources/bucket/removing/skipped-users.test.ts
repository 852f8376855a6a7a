import assert from "node:assert/strict";
import { rejectSkippedUser } from "../../../../../provider/resources/bucket/removing/skipped-users";
import type { BucketOutputs } from "../../../../../provider/resources/bucket/state";
import { RunContext } from "../../../../../provider/run/context";
import { identifyBucket } from "../../../../../provider/run/resource-id";
import { stepsOf } from "../../../../../provider/util/errors";

describe("the delete of data in a run that skips resources [DATA-016]", () => {
  const driver = {
    seed: "seed",
    contract: "cosi.v1alpha1",
    driverName: "example.com",
    endpoint: "unix:///a",
  };
  const bucket = (logicalName: string, more: object = {}) =>
    ({
      driver,
      logicalName,
      name: "photos",
      bucketId: "photos",
      deletionPolicy: "Delete",
      ...more,
    }) as BucketOutputs;
  const owner = bucket("owner");
  const adopter = bucket("app", { existingBucketId: "photos" });
  const elsewhere = { driver: { ...driver, seed: "other" } };
  const entry = (outputs: BucketOutputs, type = "cosi:index:Bucket") => ({
    urn: `urn:pulumi:prod::shop::${type}::${outputs.logicalName}`,
    type,
    outputs,
  });
  let ctx: RunContext;

  /** @param state `undefined` if it cannot be read. */
  function begin(state: unknown[] | undefined, isPartial = true): void {
    ctx = new RunContext();
    ctx.state.resources = () => Promise.resolve(state);
    ctx.state.skippingOption = () => Promise.resolve(isPartial ? "--target" : undefined);
    ctx.steps.delete(identifyBucket(owner));
  }
  const withOthers = (...others: BucketOutputs[]) => {
    begin([owner, ...others].map((each) => entry(each)));
  };
  const stops = (text: RegExp) =>
    assert.rejects(rejectSkippedUser(ctx, owner), (error: Error) => {
      assert.match(error.message, /^\[OwnershipUnclear\]/);
      assert.match(error.message, text);
      assert.deepEqual(
        stepsOf(error).flatMap(({ actions }) => actions),
        [{ do: "updateAll" }],
      );
      return true;
    });

  it("stops for an adopter of any Driver, and for a second owner", async () => {
    for (const user of [
      adopter,
      bucket("app", { ...elsewhere, existingBucketId: "photos" }),
      bucket("app"),
    ]) {
      withOthers(user);
      await stops(/Bucket::app" uses it too/);
    }
  });

  it("passes for other data, and for another store's bucket of the same name", async () => {
    withOthers(bucket("app", { bucketId: "videos", existingBucketId: "videos" }), bucket("far", elsewhere));
    await rejectSkippedUser(ctx, owner);
  });

  it("passes for a controller's claim, which a full update does not count either", async () => {
    const claim = { logicalName: "app", bucketName: "photos", adopted: true } as unknown as BucketOutputs;
    begin([entry(owner), entry(claim, "pulumi-nodejs:dynamic/cosi/controller:BucketClaim")]);
    await rejectSkippedUser(ctx, owner);
  });

  it("passes for an adopter that the run has checked or deleted", async () => {
    const call = [identifyBucket(adopter), adopter] as const;
    for (const meet of [() => ctx.steps.check(call, call), () => ctx.steps.delete(call[0])]) {
      withOthers(adopter);
      meet();
      await rejectSkippedUser(ctx, owner);
    }
  });

  it("stops if the state is unknown, or is that of another stack", async () => {
    for (const state of [undefined, [entry(bucket("far", elsewhere))]]) {
      begin(state);
      await stops(/could not be checked/);
    }
  });

  describe("with protected resources", () => {
    const app = entry(adopter);
    const between = { urn: "urn:pulumi:prod::shop::test:index:Thing::between", dependencies: [app.urn] };
    const protectedBy = (links: object) => [
      entry(owner),
      app,
      between,
      { urn: "urn:pulumi:prod::shop::test:index:Thing::web", protect: true, ...links },
    ];
    const direct = [entry(owner), { ...app, protect: true }];
    const run = (state: unknown[] | undefined, option: string | undefined) => {
      begin(state);
      ctx.state.skippingOption = () => Promise.resolve(option);
    };
    const isKept = () =>
      assert.rejects(
        rejectSkippedUser(ctx, owner),
        /\[OwnershipUnclear\] The bucket photos was not deleted: ".*::app" uses it too, and is protected.*pulumi state protect <URN of the bucket>.*--exclude-protected/,
      );

    for (const option of ["--exclude-protected", "PULUMI_OPTION_EXCLUDE_PROTECTED", undefined]) {
      it(`stops a destroy with ${option ?? "no option"} for a protected adopter, and for one that is a dependency`, async () => {
        const links = [
          { dependencies: [between.urn] },
          { propertyDependencies: { spec: [between.urn] } },
          { parent: between.urn },
          { deletedWith: between.urn },
          { replaceWith: [between.urn] },
          { provider: `${between.urn}::an-id` },
        ];
        for (const state of [direct, ...links.map(protectedBy)]) {
          run(state, option);
          await isKept();
        }
      });

      it(`passes a destroy with ${option ?? "no option"} that goes on to delete the adopter`, async () => {
        run(protectedBy({}), option);
        await rejectSkippedUser(ctx, owner);
      });
    }

    it("counts only the adopter's own protection in an update, which can change dependencies", async () => {
      run(protectedBy({ dependencies: [app.urn] }), undefined);
      ctx.settingWriters.hasCheckedDriver = true;
      await rejectSkippedUser(ctx, owner);
      run(direct, undefined);
      ctx.settingWriters.hasCheckedDriver = true;
      await isKept();
    });

    it("passes with --ignore-protect", async () => {
      run(direct, undefined);
      ctx.state.ignoresProtect = () => Promise.resolve(true);
      await rejectSkippedUser(ctx, owner);
    });

    it("stops --exclude-protected if the state is unknown", async () => {
      run(undefined, "--exclude-protected");
      await assert.rejects(rejectSkippedUser(ctx, owner), /could not be checked.* Run that command/);
    });
  });

  it("does not need the state in a full update, or if no data is deleted", async () => {
    begin(undefined, false);
    await rejectSkippedUser(ctx, owner);
    begin(undefined);
    for (const kept of [
      adopter,
      { ...owner, deletionPolicy: "Retain" as const },
      { ...owner, bucketId: null },
    ])
      await rejectSkippedUser(ctx, kept);
  });
});
