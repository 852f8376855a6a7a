import assert from "node:assert/strict";
import { readPreview } from "../../../cli/review/preview";
import { switchFindings } from "../../../cli/review/switches";
import { driver as named, languages, step, unknownText, withStates } from "./steps";

const type = languages.TypeScript;
const driver = { ...named, seed: "0011" };
const urnOf = (kind: string, name: string) => `urn:pulumi:prod::shop::${type(kind)}::${name}`;

const findings = (...steps: object[]) => switchFindings(readPreview(JSON.stringify({ steps }), "a test"));
/** The data that is left, and the Secret that leaves it. */
const left = (...steps: object[]) => findings(...steps).map(({ object, secret }) => `${object} ${secret}`);
const leavesOld = ["old shop/keys"];

/** A bucket's step. `null` leaves out that side. */
const bucket = (op: string, name: string, before: object | null, after: object | null, state = {}) =>
  step(
    op,
    type("Bucket"),
    name,
    before ? { driver, ...before } : undefined,
    after ? { driver, ...after } : undefined,
    state,
  );
const removed = (name = "old", inputs = {}, state = {}) =>
  bucket("delete", name, { name, deletionPolicy: "Retain", ...inputs }, null, state);
const kept = (name: string) => bucket("same", name, { name }, { name });
const created = (inputs = {}, name = "new") => bucket("create", name, null, { name, ...inputs });
const replaced = (name: string, from: string, to: object) =>
  bucket("replace", name, { name: from, deletionPolicy: "Retain" }, to);

const secret = (secretName = "keys") => ({ objects: { secretName, access: { namespace: "shop" } } });
const on = (bucketName: string, ...more: string[]) => ({
  ...secret(),
  bucketName,
  additionalBuckets: more.map((name) => ({ bucketName: name })),
});
const key = (before: object = on("old"), after: object = on("new")) =>
  step("replace", type("BucketAccess"), "web", before, after);

describe("review of a Secret that switches to other data", () => {
  it("names the data, the Secret and the resource whose change causes it", () => {
    const [finding, ...others] = findings(removed(), created(), key());
    assert.deepEqual(
      [finding?.category, finding?.resource, finding?.leavesData, others],
      ["workload-disrupted", "Bucket old", true, []],
    );
    assert.match(finding?.what ?? "", /from bucket old .* in Secret shop\/keys may then be empty$/);
    assert.deepEqual(
      findings(kept("old"), created(), key()).map(({ resource }) => resource),
      ["BucketAccess web"],
    );
  });

  it("reports each bucket once, with all its Secrets", () => {
    const other = (name: string, from: string) =>
      step(
        "replace",
        type("BucketAccess"),
        name,
        { ...on(from), ...secret(name) },
        { ...on("new"), ...secret(name) },
      );
    const found = findings(
      removed(),
      removed("logs"),
      created(),
      key(),
      other("jobs", "old"),
      other("cron", "logs"),
    );
    assert.deepEqual(
      found.map(({ what }) => /from bucket (\w+).*in Secret (.*) may/.exec(what)?.slice(1)),
      [
        ["old", "shop/keys and shop/jobs"],
        ["logs", "shop/cron"],
      ],
    );
  });

  it("follows a key to its new Secret, and a Secret to its new key", () => {
    assert.deepEqual(
      left(removed(), created(), key(on("old"), { ...on("new"), ...secret("moved") })),
      leavesOld,
    );
    const before = step("delete", type("BucketAccess"), "web", on("old"));
    const after = (inputs: object) => step("create", type("BucketAccess"), "www", undefined, inputs);
    assert.deepEqual(left(removed(), created(), before, after(on("new"))), leavesOld);
    assert.deepEqual(left(removed(), created(), before, after({ ...on("new"), ...secret("other") })), []);
  });

  it("passes a key without a Secret, or whose bucket is not in the preview", () => {
    assert.deepEqual(left(removed(), created(), key({ bucketName: "old" }, { bucketName: "new" })), []);
    assert.deepEqual([left(created(), key()), left(removed(), key())], [[], []]);
  });

  it("passes a move between two buckets that both stay, and a key that stays with its bucket", () => {
    assert.deepEqual(left(kept("old"), kept("new"), key()), []);
    assert.deepEqual(left(removed(), kept("new"), key()), leavesOld);
    assert.deepEqual(left(replaced("photos", "old", { name: "other" }), kept("new"), key()), leavesOld);
    assert.deepEqual(left(replaced("photos", "old", { name: "old" }), key(on("old"), on("old"))), []);
  });

  it("passes a retry that goes on with either of two keys of one Secret", () => {
    const leftOver = step("delete", type("BucketAccess"), "web", on("old"));
    const current = step("same", type("BucketAccess"), "web", on("new"), on("new"));
    assert.deepEqual(left(removed(), kept("new"), leftOver, current), []);
    const elsewhere = { ...on("new"), ...secret("other") };
    const unrelated = step("same", type("BucketAccess"), "jobs", elsewhere, elsewhere);
    assert.deepEqual(left(removed(), kept("new"), key(), unrelated), leavesOld);
  });

  it("ignores the steps of a refresh, and resources that have no key", () => {
    const refreshed = step("refresh", type("BucketAccess"), "web", on("old"), on("new"));
    const other = step("replace", "example:index:Thing", "old", { ...on("old"), name: "old" }, on("new"));
    assert.deepEqual(left(removed(), created(), refreshed, other), []);
    assert.deepEqual(left(other, removed(), created(), key()).length, 1);
    assert.deepEqual(left(other, created(), key()), []);
  });

  describe("whose old bucket", () => {
    it("is deleted leaves no data, unless an option retains it", () => {
      const deleting = { deletionPolicy: "Delete" };
      assert.deepEqual(left(removed("old", deleting), created(), key()), []);
      assert.deepEqual(left(removed("old", deleting, { retainOnDelete: true }), created(), key()), leavesOld);
    });

    it("was lost or never ready leaves no data", () => {
      const after = (outputs: object) => left(removed("old", {}, { outputs }), created(), key());
      assert.deepEqual([after({ bucketMissing: true }), after({ ready: false })], [[], []]);
      assert.deepEqual(after({ bucketMissing: false, ready: true }), leavesOld);
    });

    it("has got another name from its object is found by that name", () => {
      const old = removed("old", {}, { outputs: { objectName: "stored" } });
      assert.deepEqual(left(old, created(), key(on("stored"))), leavesOld);
      const replacing = bucket(
        "replace",
        "photos",
        { name: "old" },
        { name: "new" },
        { outputs: { objectName: "stored" } },
      );
      assert.deepEqual(left(replacing, key(on("stored"))), leavesOld);
    });

    it("has the name of another one is found by its dependency", () => {
      const twin = bucket("delete", "twin", { name: "old", deletionPolicy: "Delete" }, null);
      const dependent = withStates(key(), { before: { dependencies: [urnOf("Bucket", "old")] } });
      assert.deepEqual(left(twin, removed(), created(), dependent), leavesOld);
    });
  });

  describe("whose new bucket", () => {
    for (const inputs of [
      { existingBucketId: "filled" },
      { existingDeploymentId: "filled" },
      { spec: { existingBucketName: "filled" } },
      { spec: { bucketName: "old" } },
      { adopted: true },
      { nameAsId: true },
    ]) {
      it(`has ${JSON.stringify(inputs)} passes`, () => {
        assert.deepEqual(left(removed(), created(inputs), key()), []);
      });
    }

    it("has an ID that is empty or not known yet may be empty", () => {
      for (const inputs of [{ existingBucketId: unknownText }, { existingBucketId: "" }, { adopted: false }])
        assert.deepEqual(left(removed(), created(inputs), key()), leavesOld, JSON.stringify(inputs));
    });

    it("has no name yet is found by the key's dependencies, and first in the key's own component", () => {
      const parent = "urn:pulumi:prod::shop::cosi:index:AppBucket::web";
      const dependsOn = (...names: string[]) =>
        withStates(key(on("old"), on(unknownText)), {
          after: { parent, dependencies: names.map((name) => urnOf("Bucket", name)) },
        });
      const own = bucket("create", "web", null, { name: unknownText }, { parent });
      const filled = created({ existingBucketId: "filled" }, "filled");
      assert.deepEqual(left(removed(), own, filled, dependsOn("filled", "web")), leavesOld);
      assert.deepEqual(left(removed(), kept("other"), filled, dependsOn("other", "filled")), []);
      assert.deepEqual(left(removed(), created(), dependsOn("absent", "new")), leavesOld);
    });

    it("keeps the name that its state has, unless it is replaced", () => {
      const renamed = bucket("update", "new", { name: "stored" }, { name: "new" });
      assert.deepEqual(left(removed(), renamed, key(on("old"), on("stored"))), leavesOld);
      assert.deepEqual(left(replaced("photos", "old", { name: "new" }), key()), leavesOld);
    });
  });

  describe("with additional buckets", () => {
    const main = kept("main");

    it("reports one that is replaced by an empty one", () => {
      const reads = key(on("main", "old"), on("main", "new"));
      assert.deepEqual(left(main, replaced("logs", "old", { name: "new" }), reads), leavesOld);
      assert.deepEqual(
        left(main, replaced("logs", "old", { name: "new", existingBucketId: "copy" }), reads),
        [],
      );
    });

    it("also reports it if the preview does not show the key's former first bucket", () => {
      const reads = key(on("absent", "old"), on("main", "new"));
      assert.deepEqual(left(main, replaced("logs", "old", { name: "new" }), reads), leavesOld);
    });

    it("passes one that is removed, or whose key is removed", () => {
      assert.deepEqual(left(main, removed(), key(on("main", "old"), on("main"))), []);
      const gone = step("delete", type("BucketAccess"), "web", on("main", "old"));
      assert.deepEqual(left(main, replaced("logs", "old", { name: "new" }), gone), []);
    });

    it("reports a switch to one of them", () => {
      assert.deepEqual(left(removed(), kept("new"), key(on("old", "new"), on("new"))), leavesOld);
    });
  });

  it("follows a claim of controller mode within its namespace", () => {
    const controlled = (kind: string) => `pulumi-nodejs:dynamic/cosi/controller:${kind}`;
    const claim = (op: string, name: string, namespace = "shop") =>
      op === "create"
        ? step(op, controlled("BucketClaim"), name, undefined, { namespace, name })
        : step(op, controlled("BucketClaim"), name, { namespace, name }, undefined, {
            outputs: { deletionPolicy: "Retain" },
          });
    const of = (bucketClaimName: string) => ({ ...secret(), namespace: "shop", spec: { bucketClaimName } });
    const access = step("replace", controlled("BucketAccess"), "web", of("old"), of("new"));
    assert.deepEqual(left(claim("delete", "old"), claim("create", "new"), access), leavesOld);
    assert.deepEqual(left(claim("delete", "old", "other"), claim("create", "new"), access), []);
  });

  it("follows a bucket whose key comes with it", () => {
    const withKey = { ...secret(), driver: { ...driver, contract: "cosi-2020-02" } };
    const after = (inputs: object) =>
      left(
        bucket(
          "replace",
          "photos",
          { name: "old", deletionPolicy: "Retain", ...inputs },
          { name: "new", ...inputs },
        ),
      );
    assert.deepEqual([after(withKey), after({ ...secret(), bucketName: "old" })], [leavesOld, []]);
  });

  describe("of a database", () => {
    const database = (
      op: string,
      after: object,
      outputs: object = { deploymentId: "old" },
      app = "AppDatabase",
    ) =>
      withStates(
        step(
          op,
          type("Deployment"),
          "orders",
          { driver, name: "old", deletionPolicy: "Delete" },
          { driver, ...after },
          { outputs },
        ),
        { urn: `urn:pulumi:prod::shop::cosi:index:${app}$${type("Deployment")}::orders` },
      );

    it("reports any other database, also under Delete and without a Secret", () => {
      const [finding] = findings(database("replace", { name: "new" }));
      assert.deepEqual(
        [finding?.object, finding?.resource, "secret" in (finding ?? {})],
        ["old", "Deployment orders", false],
      );
      assert.match(finding?.what ?? "", /from database old .* not copied$/);
    });

    it("names the Secret of its login", () => {
      const login = (deploymentName: string) => ({ ...secret(), deploymentName });
      const retained = database(
        "replace",
        { name: "new" },
        { deploymentId: "old", deletionPolicy: "Retain" },
      );
      const access = step("replace", type("DeploymentAccess"), "web", login("old"), login("new"));
      const inApp = withStates(access, {
        urn: access.urn.replace("::shop::", "::shop::cosi:index:AppDatabase$"),
      });
      assert.deepEqual(left(retained, inApp), leavesOld);
    });

    it("passes the same database, one that was never created, and a deployment of another kind", () => {
      for (const unmoved of [
        database("update", { name: "new" }),
        database("delete", {}),
        database("replace", { name: "old" }),
        database("replace", {
          driver: { ...driver, seed: "other", endpoint: "unix:///other" },
          existingDeploymentId: "old",
        }),
        database("replace", { name: "new" }, { deploymentId: null }),
        database("replace", { name: "new" }, undefined, "Other"),
      ])
        assert.deepEqual(left(unmoved), [], JSON.stringify(unmoved));
    });
  });
});
