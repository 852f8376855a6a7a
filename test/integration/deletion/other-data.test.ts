import assert from "node:assert/strict";
import { consumers, useReviewedStack, type Consumer } from "../../support/apps/data-consumers";
import { printedLine, withDescription } from "../../support/cli/review";
import { assertCode } from "../../support/errors";
import { bucket } from "../../support/recovery/advice/servers";
import type { Invocation } from "../../support/sequences/executors/executor";

describe("a workload that gets other data under Retain, with a simulated engine [DATA-016]", function () {
  this.timeout(180_000);
  const { up, failingUp, leave, stoppedMove, preview, secret } = useReviewedStack();
  const quick = { skipPreview: true };
  const first = { name: "first" };
  const removal = "remove the claim from the program and run pulumi up. Then declare it again";

  /** Deploys the resource "first" and writes data. @returns Its bucket or database. */
  async function deploy(consumer: Consumer): Promise<string> {
    await up(consumer.program(first), quick);
    await consumer.kind.write(await secret());
    return idIn(consumer);
  }
  const idIn = async ({ kind }: Consumer) => (await secret())[kind.keys.id] ?? "";
  const hasData = async ({ kind }: Consumer) => kind.hasData(await secret());

  for (const [type, consumer] of Object.entries(consumers)) {
    it(`fails the review if a new name empties ${type}, but not its repair`, async () => {
      const id = await deploy(consumer);
      const moved = await leave(consumer.program({ ...first, args: consumer.replacing }));
      assert.equal(await hasData(consumer), false);
      assert.deepEqual(
        (await moved.moves()).map(({ category, object }) => [category, object]),
        [["workload-disrupted", id]],
      );

      const repair = await up(consumer.adopting(first, id));
      assert.equal(await hasData(consumer), true);
      assert.doesNotMatch((await repair.review()).out, /may then be empty/);
      // The clean-up between the tests does not know the objects of this model.
      if (type === "DeploymentRequest") await up([], quick);
    });
  }

  const { AppBucket: app } = consumers;

  it("deploys the switch only with an entry that accepts the old bucket", async () => {
    const id = await deploy(app);
    const { review } = await leave(app.program({ ...first, args: app.replacing }));
    assert.equal(await idIn(app), "replacement");
    const deployment = ["--fail-on", "data-loss,workload-disrupted"];
    const { code, out } = await review(...deployment);
    assert.equal(code, 1);
    assert.match(out, new RegExp(`move from bucket ${id} .* Secret staging/shop may then be empty`));
    const allowed = await review(...deployment, "--allow", `data-loss:${id}`);
    assert.equal(allowed.code, 0, allowed.out);
    const described = (text: string) => withDescription(text, (...flags) => review(...deployment, ...flags));
    const line = printedLine((await described("")).out);
    assert.equal(line, `Allow: workload-disrupted:${id}`);
    for (const text of [line, `Allow: data-loss:${id}`]) assert.equal((await described(text)).code, 0, text);
  });

  it("reports a rename that keeps the Secret and the end of an adoption, but no rotation, alias or removal", async () => {
    const objects = async (...args: Parameters<typeof up>) =>
      (await (await up(...args)).moves()).map(({ object }) => object);
    const left = async (name: string) =>
      (await (await leave(app.program({ name }))).moves()).map(({ object }) => object);
    const id = await deploy(app);
    const renamed = { name: "second", options: { aliases: [first] } };
    assert.deepEqual(await objects(app.program({ ...renamed, args: { rotation: { trigger: 1 } } })), []);
    assert.deepEqual(await objects(app.program(renamed), { replace: "BucketAccess::second" }), []);
    assert.deepEqual(await objects(app.adopting({ name: "third" }, id)), []);
    assert.equal(await hasData(app), true);

    assert.deepEqual(await left("third"), [id]);
    const empty = await idIn(app);
    assert.equal(await hasData(app), false);
    assert.deepEqual(await left("fourth"), [empty]);
    assert.notEqual(await idIn(app), empty);
    assert.deepEqual(await objects([]), []);
  });

  it("reports an access that moves to a new bucket, but not to one that stays deployed beside the old one", async () => {
    const buckets = (...names: string[]) =>
      names.map((name) => ({ type: "Bucket", name, args: { driver: { $resource: "driver" }, name } }));
    const access = (name: string) => ({
      type: "AppBucketAccess",
      name: "access",
      args: { namespace: "staging", bucket: { $resource: name }, secretName: "shop" },
    });
    async function move(to: string, ...names: string[]) {
      const { moves } = await up([...buckets(...names), access(to)]);
      assert.equal(await idIn(app), to);
      return (await moves()).map(({ object }) => object);
    }
    assert.deepEqual(await move("blue", "blue"), []);
    assert.deepEqual(await move("green", "blue", "green"), ["blue"]);
    assert.deepEqual(await move("blue", "blue", "green"), []);
    assert.deepEqual(await move("green", "green"), ["blue"]);
  });

  it("reports an additional bucket that is replaced, but not one that the key gives up", async () => {
    const program = (name: string, isShared = true) => [
      { type: "Bucket", name: "logs", args: { driver: { $resource: "driver" }, name } },
      ...app.program({ ...first, args: { secretName: "owner" } }),
      {
        type: "AppBucketAccess",
        name: "access",
        args: {
          bucket: { $resource: "source" },
          secretName: "shop",
          additionalBuckets: isShared ? [{ bucket: { $resource: "logs" } }] : undefined,
        },
      },
    ];
    await up(program("logs-1"), quick);
    await bucket.write({ ...(await secret()), BUCKET_NAME: "logs-1" });
    const { moves } = await leave(program("logs-2"));
    assert.equal(await bucket.hasData({ ...(await secret()), BUCKET_NAME: "logs-2" }), false);
    assert.deepEqual(
      (await moves()).map(({ object }) => object),
      ["logs-1"],
    );
    assert.deepEqual(await (await up(program("logs-2", false))).moves(), []);
  });

  it("reports the switch and the late alias of an ObjectBucketClaim, and returns it to its data", async () => {
    const extraKeys = {
      secret: { BUCKET_NAME: "bucketName", S3_ENDPOINT_URL: "endpointUrl", AWS_REGION: "region" },
    };
    const program = (name: string, args: object, options = {}) => [
      {
        type: "objectbucket.StorageClass",
        name: "class",
        args: { driver: { $resource: "driver" }, reclaimPolicy: "Retain" },
      },
      {
        type: "objectbucket.ObjectBucketClaim",
        name,
        args: { namespace: "staging", storageClass: { $resource: "class" }, extraKeys, ...args },
        options,
      },
    ];
    const [generated, aliased] = [{ generateBucketName: "photos" }, { aliases: [first] }];
    await up(program("first", generated), quick);
    await bucket.write(await secret("first"));
    // The Secret has the claim's name, and no workload is declared, so nothing shows the rename.
    await failingUp(program("second", generated), { ...quick, stepFault: { at: 1, on: "delete" } });
    const { review } = await preview(program("second", generated, aliased));
    assert.match((await review()).out, /the alias of ObjectBucketClaim second has no effect/);
    const output = await failingUp(program("second", generated, aliased), quick);
    assert.equal(await bucket.hasData(await secret("second")), false);
    const [, bucketName] =
      /\[DataLeftBehind\].* ignores it.* bucketName: "(.+?)" and onExistingBucket: "adopt"/.exec(output) ??
      [];
    assert.ok(output.includes(removal), output);
    await up([], quick);
    const repair = await up(program("second", { bucketName, onExistingBucket: "adopt" }, aliased));
    assert.deepEqual([await bucket.hasData(await secret("second")), await repair.moves()], [true, []]);

    const { moves } = await leave(program("second", { bucketName: "replacement" }));
    assert.equal(await bucket.hasData(await secret("second")), false);
    assert.deepEqual(
      (await moves()).map(({ object }) => object),
      [bucketName],
    );
  });

  describe("and an alias that is added after the rename has failed", () => {
    const [renamed, aliased] = [{ name: "second" }, { name: "second", options: { aliases: [first] } }];
    const lastStep = { at: 1, on: "delete" };

    /** The move is configured only in the update that fails. */
    async function failRename(consumer: Consumer, stepFault: Invocation["stepFault"] = lastStep) {
      const program = consumer.program(renamed);
      const leaveData = await stoppedMove(program);
      assert.match(await failingUp(program, { ...quick, stepFault, leaveData }), /injected fault/);
    }

    for (const [type, consumer] of Object.entries(consumers)) {
      it(`returns ${type} to its data with the steps of the review, and of the error`, async () => {
        const id = await deploy(consumer);
        await failRename(consumer);
        const { code, out } = await (
          await preview(consumer.program(aliased))
        ).review("--fail-on", "workload-disrupted");
        assert.equal(code, 1);
        assert.match(out, new RegExp(`the alias of ${type} second has no effect.* instead of ${id}`));
        const [, name = ""] = /rename the resource to ".*?::(\w+)", remove its aliases/.exec(out) ?? [];
        assert.doesNotMatch((await up(consumer.program({ name }), quick)).output, /no effect/);
        assert.deepEqual([await idIn(consumer), await hasData(consumer)], [id, true]);

        await failRename(consumer);
        const output = await failingUp(consumer.program(aliased), quick);
        assert.equal(await hasData(consumer), false);
        const [, advised = ""] =
          /\[DataLeftBehind\] .* ignores it.* existing\w+Id: "(.+?)"/.exec(output) ?? [];
        assert.equal(output.includes(removal), !type.startsWith("App"));
        if (output.includes(removal)) await up([], quick);
        assert.doesNotMatch((await up(consumer.adopting(aliased, advised), quick)).output, /no effect/);
        assert.deepEqual([await idIn(consumer), await hasData(consumer)], [id, true]);
      });
    }

    it("is reported if the failed update did not get as far as the claim's bucket", async () => {
      const { BucketClaim: claim } = consumers;
      const id = await deploy(claim);
      await failRename(claim, { at: 1, on: "create", file: "bucket/provider" });
      const { review } = await preview(claim.program(aliased));
      assert.match((await review()).out, new RegExp(`has no effect.* instead of ${id}`));
      assertCode(await failingUp(claim.program(aliased), quick), "DataLeftBehind", `is still in ${id}.`);
    });

    it("is not reported if the failed update did not get as far as an AppBucket's bucket", async () => {
      await deploy(app);
      await failRename(app, { at: 1, on: "create" });
      const { output, moves } = await up(app.program(aliased));
      assert.deepEqual([await hasData(app), await moves(), output], [true, [], ""]);
    });

    it("is recognized by a later name than the first, and stops a Delete even without protectData", async () => {
      const unprotected = { ...bucket.purged, protectData: false };
      for (const args of [{}, unprotected]) {
        await up(app.program({ name: "zero", args }), quick);
        await up(app.program({ ...first, args, options: { aliases: [{ name: "zero" }] } }), quick);
        await bucket.write(await secret());
        const moved = app.program({ ...renamed, args });
        const leaveData = args === unprotected ? undefined : await stoppedMove(moved);
        await failingUp(moved, { ...quick, stepFault: lastStep, leaveData });
        assertCode(
          await failingUp(app.program({ ...aliased, args }), quick),
          args === unprotected ? "DataProtected" : "DataLeftBehind",
          '::first", remove its aliases',
        );
        await up(app.program({ ...first, args }), quick);
        assert.equal(await hasData(app), true);
        await up([], quick);
      }
    });

    it("is suspected if the state cannot be read", async () => {
      const id = await deploy(app);
      await failRename(app);
      const { output } = await up(app.program(aliased), { ...quick, exportFails: true });
      assert.match(output, new RegExp(`may have had no effect.* existingBucketId: "${id}"`));
    });

    it("reads no state and reports nothing for aliases that have done their work", async () => {
      await deploy(app);
      await up(app.program(aliased), quick);
      const third = { name: "third", options: { aliases: [first, renamed] } };
      const namesake = {
        type: "AppBucket",
        name: "first",
        args: { namespace: "staging", driver: { $resource: "driver" }, bucketName: "other" },
      };
      await up(app.program(third), quick);
      const unchanged = await up(app.program(third), { onExport: () => assert.fail("the state was read") });
      assert.match((await unchanged.review()).out, /no findings[^]*no changes/);

      await up([...app.program(third), namesake], quick);
      const removed = await up(app.program(third));
      assert.deepEqual([await hasData(app), await removed.moves()], [true, []]);
      const fourth = { name: "fourth", options: { aliases: [first, renamed, { name: "third" }] } };
      const replaced = await leave(app.program({ ...fourth, args: { parameters: { versioning: "true" } } }));
      assert.doesNotMatch(removed.output + replaced.output + (await replaced.review()).out, /no effect/);
    });
  });
});
