import assert from "node:assert/strict";
import { reviewOf } from "../../support/cli/review";
import { component, driver, findingsOf, languages, step, unknownText } from "./steps";

const [bucket, access] = [languages.TypeScript("Bucket"), languages.TypeScript("BucketAccess")];
const appBucket = "cosi:index:AppBucket";

const app = (op: string, name: string, inputs: object = {}, parent?: string) =>
  component(
    op,
    appBucket,
    name,
    {
      [bucket]: { name: `${name}-1`, deletionPolicy: "Delete", ...inputs },
      [access]: { name: `${name}-key`, bucketName: `${name}-1` },
    },
    parent,
  );

describe("the declared resource of a finding", () => {
  it("is the component, while the other fields and --allow still refer to its child", async () => {
    const steps = app("delete", "photos");
    assert.deepEqual(
      findingsOf(...steps).map(({ declaredAs, resource, object }) => [declaredAs, resource, object]),
      [
        ["AppBucket photos", "Bucket photos", "photos-1"],
        ["AppBucket photos", "BucketAccess photos", "photos-key"],
      ],
    );
    const args = ["-", "--fail-on", "data-loss", "--allow", "photos-1@db.example.com"];
    assert.equal((await reviewOf(args, JSON.stringify({ steps }))).code, 0);
  });

  it("gives an AppDatabase's data the name database", () => {
    const children = { [languages.TypeScript("Deployment")]: { name: "orders-1", deletionPolicy: "Delete" } };
    const [finding] = findingsOf(...component("delete", "cosi:index:AppDatabase", "orders", children));
    assert.equal(finding?.what, "database orders-1 is deleted");
  });

  it("is the resource itself if the program chose its parent", () => {
    for (const parent of [`${appBucket}::photos`, "shop:index:Storage::logs"]) {
      const own = step("delete", bucket, "logs", {}, undefined, {
        parent: `urn:pulumi:prod::shop::${parent}`,
      });
      assert.equal(findingsOf(own)[0]?.declaredAs, "Bucket logs");
    }
  });
});

describe("the store of a finding", () => {
  const at = (s3?: unknown, seed = "s1") => ({ driver: { ...driver, seed, s3 } });

  for (const [language, typeOf] of Object.entries(languages)) {
    it(`comes from the Driver's s3 input, without credentials (${language})`, () => {
      const storeOf = (s3: unknown) => findingsOf(step("delete", typeOf("Bucket"), "b", at(s3)))[0]?.store;
      assert.equal(storeOf({ endpoint: "https://admin:hush@minio:9000/?token=hush" }), "minio:9000");
      assert.equal(storeOf({ region: "eu-west-1" }), "Amazon S3 in eu-west-1");
      for (const s3 of [
        "[secret]",
        { endpoint: "[secret]", region: "a" },
        { endpoint: unknownText },
        undefined,
      ])
        assert.equal(storeOf(s3), undefined);
    });
  }

  it("is otherwise the endpoint that the driver returned for a key of that bucket", () => {
    const storeWith = (inputs: object) =>
      findingsOf(
        step(
          "same",
          access,
          "a",
          { ...at(), bucketId: "b", ...inputs },
          {},
          { outputs: { endpoint: "http://s3" } },
        ),
        step("delete", bucket, "b", { ...at(), name: "b" }),
      )[0]?.store;
    assert.equal(storeWith({}), "s3");
    assert.equal(storeWith({ bucketId: "other" }), undefined);
    assert.equal(storeWith(at(undefined, "s2")), undefined);
    assert.equal(storeWith({ endpointOverride: "http://s3" }), undefined);
  });

  it("is the old store for a revoked key and the new store for its replacement", () => {
    const moved = step(
      "replace",
      access,
      "a",
      at({ endpoint: "http://old" }),
      at({ endpoint: "http://new" }),
    );
    assert.deepEqual(
      findingsOf(moved).map(({ category, store }) => `${category} ${store}`),
      ["credential-revoked old", "credential-minted new"],
    );
  });
});

describe("the alias that a review suggests", () => {
  const renames = (...steps: object[][]) => findingsOf(...steps.flat()).flatMap(({ rename }) => rename ?? []);
  const byName = 'aliases: [{ name: "photos" }]';

  it("appears once, on the most severe finding of a renamed resource", () => {
    assert.deepEqual(
      findingsOf(...app("create", "pictures"), ...app("delete", "photos")).map(({ rename }) => rename),
      [{ to: ["AppBucket pictures"], option: byName }, undefined, undefined],
    );
  });

  it("lists each added resource that could be the removed one", () => {
    const [a, b] = [app("create", "a"), app("create", "b", { parameters: unknownText })];
    const other = app("create", "c", { parameters: { tier: "cold" } });
    assert.deepEqual(renames(a, b, other, app("delete", "photos")), [
      { to: ["AppBucket a", "AppBucket b"], option: byName },
    ]);
  });

  it("is absent if it would not keep the bucket", () => {
    const old = app("delete", "photos", { nameComputed: false });
    assert.deepEqual(renames(old), []);
    assert.deepEqual(renames(old, app("same", "logs")), []);
    assert.deepEqual(renames(old, [step("create", bucket, "core", undefined, {})]), []);
    for (const inputs of [{ nameComputed: false }, { driver: { seed: "other" } }, { existingBucketId: "x" }])
      assert.deepEqual(renames(old, app("create", "pictures", inputs)), []);
  });

  it("covers an access only if it has the same bucket", () => {
    const old = step("delete", access, "photos", { bucketName: "b" });
    const added = (bucketName: string) => step("create", access, "reader", undefined, { bucketName });
    assert.deepEqual(renames([added("b"), old]), [{ to: ["BucketAccess reader"], option: byName }]);
    assert.deepEqual(renames([added("c"), old]), []);
  });

  it("names the old parent of a moved resource", () => {
    const parent = "urn:pulumi:prod::shop::shop:index:Storage::shop";
    assert.deepEqual(
      renames(app("create", "photos", {}, parent), app("create", "b"), app("delete", "photos")),
      [{ to: ["AppBucket photos"], option: "aliases: [{ parent: pulumi.rootStackResource }]" }],
    );
    assert.deepEqual(renames(app("create", "b"), app("delete", "photos", {}, parent)), [
      { to: ["AppBucket b"], option: `aliases: [{ name: "photos", parent: "${parent}" }]` },
    ]);
  });

  it("omits a candidate that needs another alias", () => {
    const moved = app("create", "b", {}, "urn:pulumi:prod::shop::shop:index:Storage::shop");
    assert.deepEqual(renames(app("create", "a"), moved, app("delete", "photos")), [
      { to: ["AppBucket a"], option: byName },
    ]);
  });

  it("is also in Python if the program uses the plugin", async () => {
    const parent = "urn:pulumi:prod::shop::shop:index:Storage::shop";
    const steps = [step("same", "cosi:index:Driver", "store", {}, {}), ...app("delete", "photos")];
    const python = (added: object[]) => renames(steps, added).map(({ pythonOption }) => pythonOption);
    assert.deepEqual(python(app("create", "pictures")), ['aliases=[pulumi.Alias(name="photos")]']);
    assert.deepEqual(python(app("create", "photos", {}, parent)), [
      "aliases=[pulumi.Alias(parent=pulumi.ROOT_STACK_RESOURCE)]",
    ]);
    const { out } = await reviewOf(
      ["-"],
      JSON.stringify({ steps: [...steps, ...app("create", "pictures")] }),
    );
    assert.ok(
      out.includes(`\`${byName}\` (in Python, \`aliases=[pulumi.Alias(name="photos")]\`) there`),
      out,
    );
  });

  it("belongs on the program's own component if that was renamed", () => {
    const wrapped = (op: string, name: string) => {
      const outer = component(op, "shop:index:Storage", name, {});
      return [...outer, ...app(op, `${name}-files`, {}, outer[0]?.urn)];
    };
    assert.deepEqual(renames(wrapped("create", "pictures"), wrapped("delete", "photos")), [
      { to: ["Storage pictures"], option: byName },
    ]);
  });
});
