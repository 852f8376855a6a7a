import assert from "node:assert/strict";
import { useDataStack } from "../../support/apps/data-stack";
import { reviewOf } from "../../support/cli/review";
import { printedMove } from "../../support/leave-data";
import type { Declaration } from "../../support/sequences/executors/executor";
import { seedObjects } from "../../support/sequences/stores/test-store";

describe("an update that would move an application to an empty bucket, on fakes [DATA-019]", () => {
  const { driver, store, up, failingUp, app, web, script, bucketIn, objectsVia, deploy, stopOf } =
    useDataStack();
  const namespace = "staging";
  const parent = { type: "Parent", name: "parent", args: {} };
  const inParent = { parent: { $resource: "parent" } };

  describe("stops a replacement", () => {
    for (const [input, change] of [
      ["bucketName", { bucketName: "pictures" }],
      ["parameters", { parameters: { versioning: "true" } }],
    ] as const) {
      it(`for a new ${input}, until the data is adopted`, async () => {
        const old = await deploy([app("photos")]);
        const output = await stopOf([app("photos", change)]);
        assert.match(
          output,
          new RegExp(`change to ${input} would move AppBucket photos from the bucket ${old} `),
        );
        assert.ok(output.includes(`set existingBucketId: "${old}"`), output);
        await up([app("photos", { existingBucketId: old })]);
        assert.deepEqual(await objectsVia("photos"), seedObjects);
      });
    }

    it("unless the configuration has exactly that move, and lets a revert return without it", async () => {
      const named = (bucketName: string) => [app("photos", { bucketName })];
      await deploy(named("first"));
      const leaveData = printedMove(await stopOf(named("second")));
      assert.deepEqual(leaveData, { first: "second" });
      await stopOf(named("third"), { leaveData });
      await stopOf(named("second"), { leaveData: { second: "first" } });
      await up(named("second"), { leaveData });
      assert.deepEqual(await objectsVia("photos"), []);
      await stopOf(named("third"), { leaveData });

      await up(named("first"));
      assert.deepEqual(await objectsVia("photos"), seedObjects);
    });

    it("that would delete the data, whatever the configuration has", async () => {
      const named = (bucketName: string) => [app("photos", { bucketName, deletionPolicy: "Delete" })];
      await deploy(named("first"));
      assert.match(await stopOf(named("second"), { leaveData: { first: "second" } }), /\[DataProtected\]/);
    });

    it("of a resource that no longer adopts its bucket", async () => {
      await store().createBucket("legacy");
      await deploy([app("photos", { existingBucketId: "legacy" })]);
      assert.deepEqual(Object.keys(printedMove(await stopOf([app("photos")]))), ["legacy"]);
    });
  });

  describe("stops a rename", () => {
    it("that keeps the Secret, until it has the printed alias", async () => {
      const old = await deploy([app("photos")]);
      const output = await stopOf([app("pictures", { secretName: "photos" })]);
      assert.match(output, new RegExp(`Secret staging/photos would move from the bucket ${old} `));
      assert.ok(output.includes('add aliases: [{ name: "photos" }] to AppBucket pictures.'), output);
      await up([app("pictures", { secretName: "photos" }, { aliases: [{ name: "photos" }] })]);
      assert.deepEqual(await objectsVia("photos"), seedObjects);
    });

    it("that a workload follows, until the data is adopted", async () => {
      const old = await deploy([app("photos"), web("photos")]);
      const output = await stopOf([app("pictures"), web("pictures")]);
      assert.match(output, /Workload web would move/);
      assert.ok(output.includes(`set existingBucketId: "${old}".`), output);
      await up([app("pictures", { existingBucketId: old }), web("pictures")]);
      assert.deepEqual(await objectsVia("pictures"), seedObjects);
    });

    it("unless the configuration has that move, and lets its revert return without it", async () => {
      await deploy([app("photos"), web("photos")]);
      const leaveData = printedMove(await stopOf([app("pictures"), web("pictures")]));
      await stopOf([app("images"), web("images")], { leaveData });
      await up([app("pictures"), web("pictures")], { leaveData });
      assert.deepEqual(await objectsVia("pictures"), []);
      await up([app("photos"), web("photos")]);
      assert.deepEqual(await objectsVia("photos"), seedObjects);
    });

    it("into a component, also with an alias that lacks the parent", async () => {
      await deploy([app("photos")]);
      const moved = (aliases: object[]) => [parent, app("photos", {}, { ...inParent, aliases })];
      assert.match(await stopOf(moved([])), /add aliases: \[\{ parent: pulumi\.rootStackResource \}\]/);
      await stopOf(moved([{ name: "photos" }]));
      await up(moved([{ parent: { $resource: "stack" } }]));
      assert.deepEqual(await objectsVia("photos"), seedObjects);
    });

    it("of a core bucket whose access stays", async () => {
      const program = (name: string) => [
        { type: "Bucket", name, args: { driver } },
        { type: "AppBucketAccess", name: "photos", args: { namespace, bucket: { $resource: name } } },
      ];
      await deploy(program("old"));
      assert.match(
        await stopOf(program("new")),
        /\[DataLeftBehind\] .*add aliases: \[\{ name: "old" \}\] to Bucket new/,
      );
    });

    it("of one of two buckets, if only the other one has an alias", async () => {
      await deploy([app("photos"), app("logs")]);
      const aliases = [{ parent: { $resource: "stack" } }];
      const output = await stopOf([
        parent,
        app("logs", {}, { ...inParent, aliases }),
        app("photos", {}, inParent),
      ]);
      assert.match(output, /no longer declares AppBucket photos/);
    });

    it("that would delete protected data, whatever the configuration has", async () => {
      const args = { secretName: "photos", deletionPolicy: "Delete", settings: { emptyOnDelete: true } };
      const old = await deploy([app("photos", args)]);
      const output = await stopOf([app("pictures", args)], { leaveData: { [old]: "pictures" } });
      assert.match(output, /\[DataProtected\] .*first apply the policy Retain or protectData: false/);
      await up([app("photos", { ...args, protectData: false })]);
      await up([app("pictures", args)]);
      assert.deepEqual(await store().buckets(), [await bucketIn("photos")]);
    });

    it("although another bucket has a secret alias", async () => {
      const program = (name: string) => [
        script(`app("logs", {}, { aliases: [{ name: pulumi.secret("former") }] });
          app("${name}", { secretName: "photos" });`),
      ];
      await deploy(program("photos"));
      assert.match(await stopOf(program("pictures")), /Secret staging\/photos would move/);
    });

    it("of a bucket that is declared in an apply", async () => {
      const program = (name: string) => [
        script(`const envFrom = driver.seed.apply(() => app("${name}", { secretName: "photos" }).envFrom);
          new FakeWorkload("web", { app: { envFrom } });`),
      ];
      await deploy(program("photos"));
      assert.match(await failingUp(program("pictures")), /\[DataLeftBehind\]/);
    });
  });

  it("fails at the delete of the old data if the alias comes too late, until the data is adopted", async () => {
    const old = await deploy([app("photos")]);
    await failingUp([app("pictures")], { stepFault: { at: 1, on: "delete" } });
    const options = { aliases: [{ name: "photos" }] };
    const output = await failingUp([app("pictures", {}, options)]);
    assert.match(
      output,
      new RegExp(`\\[DataLeftBehind\\] .*Pulumi ignores it.*set existingBucketId: "${old}"`),
    );
    assert.deepEqual(printedMove(output), { [old]: "pictures" });
    await failingUp([app("pictures", {}, options)]);
    await up([app("pictures", { existingBucketId: old }, options)]);
    assert.deepEqual(await objectsVia("pictures"), seedObjects);
  });

  describe("stops the change of a BucketClaim's", () => {
    interface Claim {
      readonly name?: string;
      readonly bucketClass?: string;
      readonly namespace?: string;
      readonly bucketName?: string;
      readonly access?: string;
    }
    const program = ({ name = "photos", bucketClass = "gold", access = "app", ...args }: Claim = {}) => [
      ...["gold", "silver"].map((each) => ({
        type: "objectstorage.BucketClass",
        name: each,
        args: { driver },
      })),
      { type: "objectstorage.BucketAccessClass", name: "keys", args: { driver, authenticationType: "Key" } },
      {
        type: "objectstorage.BucketClaim",
        name,
        args: { namespace, protocols: ["S3"], bucketClass: { $resource: bucketClass }, ...args },
      },
      {
        type: "objectstorage.BucketAccess",
        name: access,
        args: {
          namespace: args.namespace ?? namespace,
          bucketClaim: { $resource: name },
          bucketAccessClass: { $resource: "keys" },
          credentialsSecretName: "photos",
        },
      },
    ];

    for (const [input, change] of [
      ["bucketClassName", { bucketClass: "silver" }],
      ["namespace", { namespace: "staging-other" }],
    ] as const) {
      it(`${input}, and lets the revert of a configured move return`, async () => {
        const old = await deploy(program());
        const output = await stopOf(program(change));
        assert.match(
          output,
          new RegExp(`change to ${input} would move BucketClaim photos from the bucket ${old} `),
        );
        await up(program(change), { leaveData: printedMove(output) });
        assert.deepEqual(
          await objectsVia("photos", "namespace" in change ? change.namespace : namespace),
          [],
        );
        await up(program());
        assert.deepEqual(await objectsVia("photos"), seedObjects);
      });
    }

    it("bucketName", async () => {
      await deploy(program({ bucketName: "first" }));
      const leaveData = printedMove(await stopOf(program({ bucketName: "second" })));
      assert.deepEqual(leaveData, { first: "second" });
      await up(program({ bucketName: "second" }), { leaveData });
      await up(program({ bucketName: "first" }));
      assert.deepEqual(await objectsVia("photos"), seedObjects);
    });

    it("resource name, also if its access is renamed too", async () => {
      await deploy(program());
      assert.match(
        await stopOf(program({ name: "pictures" })),
        /add aliases: \[\{ name: "photos" \}\] to BucketClaim pictures/,
      );
      assert.match(
        await stopOf(program({ name: "pictures", access: "web" })),
        /Secret staging\/photos would move/,
      );
    });

    it("nothing if --replace names the claim's object", async () => {
      const old = await deploy(program());
      await up(program(), { replace: "v1alpha1:BucketClaim::photos" });
      assert.notEqual(await bucketIn("photos"), old);
    });
  });

  describe("and its review", () => {
    async function exitCodeOf(program: readonly Declaration[], leaveData: Record<string, string>) {
      let preview = "";
      await up(program, { leaveData, previewOnly: true, onPreview: (json) => (preview = json) });
      return (await reviewOf(["-"], preview)).code;
    }

    it("accepts a configured replacement and a configured rename", async () => {
      const old = await deploy([app("photos"), web("photos")]);
      assert.equal(
        await exitCodeOf([app("photos", { bucketName: "new" }), web("photos")], { [old]: "new" }),
        0,
      );
      assert.equal(await exitCodeOf([app("pictures"), web("pictures")], { [old]: "pictures" }), 0);
    });

    it("accepts no other bucket, no removal without the successor, and no deletion", async () => {
      const disposable = { deletionPolicy: "Delete", protectData: false };
      await deploy([
        app("photos", { bucketName: "first" }),
        app("logs"),
        app("cache", { bucketName: "old", ...disposable }),
      ]);
      const [photos, cache] = [
        app("photos", { bucketName: "second" }),
        app("cache", { bucketName: "old", ...disposable }),
      ];
      assert.equal(await exitCodeOf([photos, app("logs"), cache], { first: "second" }), 0);
      assert.equal(await exitCodeOf([photos, cache], { first: "second" }), 1);
      assert.equal(await exitCodeOf([app("logs"), cache], { first: "second" }), 1);
      const replaced = app("cache", { bucketName: "new", ...disposable });
      assert.equal(await exitCodeOf([photos, app("logs"), replaced], { first: "second", old: "new" }), 1);
    });
  });

  describe("passes", () => {
    it("an unrelated removal and addition in one namespace", async () => {
      await deploy([app("photos"), web("photos")]);
      await up([app("logs"), { ...web("logs"), name: "collector" }]);
    });

    it("a switch while both buckets stay declared, also if the Secret's name moves", async () => {
      const old = await deploy([app("photos"), web("photos")]);
      await up([app("pictures", { secretName: "shared" }), app("photos"), web("pictures")]);
      await up([app("videos"), app("pictures", { secretName: "shared" }), web("videos")]);
      assert.deepEqual((await store().view(old)).objects, seedObjects);
    });

    it("a switch from a bucket that stays declared in an apply", async () => {
      const late = `const photos = driver.seed.apply(() => app("photos"));`;
      await deploy([
        script(`${late} new FakeWorkload("web", { app: { envFrom: photos.apply((own) => own.envFrom) } });`),
      ]);
      await up([script(`${late} new FakeWorkload("web", { app: app("pictures") });`)]);
      assert.deepEqual(await objectsVia("photos"), seedObjects);
    });

    it("a new bucket beside that of a component whose children come later, as those of a package do", async () => {
      const program = (children: string, more: string) => [
        script(`const team = new pulumi.ComponentResource("test:index:Team", "team");
          const inner = () => new pulumi.ComponentResource("test:index:Inner", "inner", {}, { parent: team });
          ${children}
          new FakeWorkload("web", { app: { endpoint: team.urn, ${more} } });`),
      ];
      const photos = 'const photos = app("photos", {}, { parent: inner() });';
      await deploy(program(photos, "envFrom: photos.envFrom"));
      const logs = 'envFrom: app("logs").envFrom';
      assert.match(await stopOf(program("inner();", logs)), /Workload web would move/);
      await up(program(`driver.seed.apply(() => { ${photos} });`, logs));
      assert.deepEqual(await objectsVia("photos"), seedObjects);
    });

    it("a switch from a bucket that is renamed with an alias on its component", async () => {
      const inside = (options: string) =>
        `{ parent: new pulumi.ComponentResource("test:index:Shop", ${options}) }`;
      await deploy([
        script(
          `new FakeWorkload("web", { app: app("a-photos", { secretName: "photos" }, ${inside('"a"')}) });`,
        ),
      ]);
      await up([
        script(`const pictures = app("pictures");
          app("b-photos", { secretName: "photos" }, ${inside('"b", {}, { aliases: [{ name: "a" }], dependsOn: pictures }')});
          new FakeWorkload("web", { app: pictures });`),
      ]);
      assert.deepEqual(await objectsVia("photos"), seedObjects);
    });

    it("--target of a new bucket, and a destroy with the renamed program", async () => {
      await deploy([app("photos"), web("photos")]);
      await up([app("photos"), app("pictures"), web("pictures")], { targets: ["::pictures"] });
      await up([app("images"), web("images")], { command: "destroy", runProgram: true });
      await up([app("photos"), web("photos")], { startEmpty: "true" });
    });

    it("the revert of a configured move that has failed", async () => {
      const old = await deploy([app("photos", { bucketName: "first" }), web("photos")]);
      const failing = { leaveData: { [old]: "photos" }, stepFault: { at: 1, on: "delete" } };
      await failingUp([app("photos", { bucketName: "second" }), web("photos")], failing);
      await up([app("photos", { bucketName: "first" }), web("photos")]);
      assert.deepEqual(await objectsVia("photos"), seedObjects);
    });

    it("a rename that keeps the bucket's own name", async () => {
      await deploy([app("photos", { bucketName: "first" }), web("photos")]);
      await up([app("pictures", { bucketName: "first" }), web("pictures")]);
      assert.deepEqual(await objectsVia("pictures"), seedObjects);
    });

    it("the replacement of a bucket that the store has lost", async () => {
      await store().deleteBucket(await deploy([app("photos")]));
      await up([app("photos")], { command: "refresh" });
      await up([app("photos", { bucketName: "pictures" })]);
      assert.equal(await bucketIn("photos"), "pictures");
    });

    it("a rename if the state cannot be read, and says so", async () => {
      await deploy([app("photos"), web("photos")]);
      const output = await up([app("pictures"), web("pictures")], { exportFails: true });
      assert.match(
        output,
        /AppBucket pictures: skipped the check that no application moves .*pulumi stack export/,
      );
    });

    it("an unchanged program without reading the state", async () => {
      await deploy([app("photos"), web("photos")]);
      await up([app("photos"), web("photos")], { onExport: () => assert.fail("The state was read.") });
    });
  });
});
