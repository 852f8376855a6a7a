import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { bundledDriverName } from "../../../../provider/contracts/driver-name";
import { modelName } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { alwaysOkDriver, paths } from "../../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../../support/errors";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { bucketAccessProvider, driverProvider } from "../../../support/providers";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";

describe("access for a ServiceAccount", () => {
  const access = new Lifecycle(bucketAccessProvider);
  const store = { endpoint: "http://127.0.0.1:1", credentialsFromEnv: "STORE" };
  const oidc = { issuer: "https://oidc.example.com/id/1", audience: "cosi-sts" };
  const seed = "0".repeat(32);
  const driverWith = (s3: object) => ({ contract: "cosi.v1alpha1", driverName: bundledDriverName, seed, s3 });
  const inputs = (changes: Properties = {}) => ({
    driver: driverWith({ ...store, oidc }),
    logicalName: "photos",
    bucketName: "photos",
    bucketId: "photos",
    authenticationType: "IAM",
    serviceAccount: { namespace: "shop", name: "app" },
    ...changes,
  });
  const check = (changes?: Properties) => {
    beginRun();
    return access.check({}, inputs(changes));
  };

  it("gets its own token folder in a component, unless it already exists without one", async () => {
    const workloadSecret = { namespace: "shop", name: "photos" };
    const { inputs: created } = await check({ workloadSecret });
    const { tokenFile, ...released } = created;
    assert.notEqual((await check({ workloadSecret, logicalName: "logs" })).inputs["tokenFile"], tokenFile);
    for (const olds of [created, released]) {
      beginRun();
      const renamed = await access.check(olds, inputs({ workloadSecret, logicalName: "pictures" }));
      assert.equal(renamed.inputs["tokenFile"], olds["tokenFile"]);
    }
    assert.equal((await check()).inputs["tokenFile"], undefined);
  });

  it("passes the preview, also with unknown values", async () => {
    const unknown = pulumi.runtime.unknownValue;
    for (const changes of [
      {},
      { serviceAccount: unknown },
      { serviceAccount: { namespace: unknown, name: "app" } },
      { driver: driverWith({ ...store, oidc: unknown }) },
    ])
      assert.deepEqual((await check(changes)).failures, []);
  });

  for (const [what, changes, code, text] of [
    [
      "a missing ServiceAccount",
      { serviceAccount: undefined },
      "InvalidArgument",
      "serviceAccount is required",
    ],
    [
      "a wildcard",
      { serviceAccount: { namespace: "shop", name: "*" } },
      "InvalidArgument",
      "serviceAccount.name",
    ],
    ["a key", { authenticationType: "Key" }, "InvalidArgument", "IAM"],
    ["a rotation", { rotation: { everyDays: 30 } }, "InvalidArgument", "rotation"],
    ["a Driver without an issuer", { driver: driverWith(store) }, "UnsupportedFeature", "s3.oidc"],
  ] as const) {
    it(`fails the preview for ${what}`, async () => {
      assertCode((await check(changes)).failures.join(), code, text);
    });
  }

  it("fails the preview on a store without roles", async () => {
    beginRun();
    ctx.drivers.learn(seed, { capabilities: ["tags"] });
    assertCode((await access.check({}, inputs())).failures.join(), "UnsupportedFeature", "roles");
  });

  it("is replaced by an account with another name when the ServiceAccount changes", async () => {
    const { inputs: olds } = await check();
    for (const serviceAccount of [
      { namespace: "blog", name: "app" },
      { namespace: "shop", name: "web" },
    ]) {
      assert.notEqual((await check({ serviceAccount })).inputs["name"], olds["name"]);
      const state = { ...olds, accountId: "role", granted: null };
      assert.deepEqual((await access.diff(state, { ...olds, serviceAccount })).replaces, ["serviceAccount"]);
    }
  });

  describe("of a BucketAccess object", () => {
    const ofObject = (serviceAccountName: string | null, uid = "1111") => ({
      name: `ba-${uid}`,
      serviceAccount: undefined,
      bucketAccessClassName: "roles",
      objects: {
        model: modelName,
        kubernetes: {},
        access: { namespace: "shop", name: "photos", uid },
        claim: { namespace: "shop", name: "photos" },
        bucket: { name: "photos", uid: "2222" },
        secretName: "photos",
        serviceAccountName,
      },
    });

    /** Plans a change of an access that was granted to the ServiceAccount `app`. */
    async function plan(changes: Properties) {
      const { inputs: olds } = await check(ofObject("app"));
      beginRun();
      const warnings: string[] = [];
      ctx.log.redirect((line) => warnings.push(line));
      const { inputs: news, failures } = await access.check(olds, inputs(changes));
      assert.deepEqual(failures, []);
      const granted = { protocol: "S3", secrets: {} };
      return { warnings, ...(await access.diff({ ...olds, accountId: "role", granted }, news)) };
    }

    it("is replaced when a lost object is created again for another ServiceAccount", async () => {
      assert.deepEqual((await plan(ofObject("app", "3333"))).replaces, []);
      assert.deepEqual((await plan(ofObject("web", "3333"))).replaces, ["serviceAccount"]);
    });

    it("is kept when its class changes to keys, with a warning that suggests no rotation", async () => {
      const { changes, warnings } = await plan({ ...ofObject(null), authenticationType: "Key" });
      assert.equal(changes, false);
      assert.match(warnings.join(), /differs from its class roles in authenticationType/);
      assert.doesNotMatch(warnings.join(), /rotation/);
    });
  });

  it("is not requested from a fake driver that would ignore the ServiceAccount", async () => {
    beginRun();
    const driver = alwaysOkDriver();
    await driver.start();
    try {
      await assert.rejects(
        access.create(inputs({ driver: driverReference(driver.endpoint) })),
        errorWith("UnsupportedFeature", "roles"),
      );
      assert.ok(!driver.calls.some(({ path }) => path === paths.grant));
    } finally {
      await closeConnections();
      driver.stop();
    }
  });

  it("validates s3.oidc on the Driver", async () => {
    const failures = async (s3: object) => {
      beginRun();
      const news = { logicalName: "store", contract: "cosi.v1alpha1", s3: { ...store, ...s3 } };
      return (await new Lifecycle(driverProvider).check({}, news)).failures.join();
    };
    assert.equal(await failures({ oidc }), "");
    assertCode(
      await failures({ oidc: { ...oidc, issuer: "oidc.example.com" } }),
      "InvalidArgument",
      "s3.oidc.issuer",
    );
    assertCode(await failures({ oidc: { ...oidc, audience: "*" } }), "InvalidArgument", "s3.oidc.audience");
    assertCode(await failures({ oidc: { issuer: oidc.issuer } }), "InvalidArgument", "audience");
    assertCode(await failures({ oidc, backend: "s3" }), "InvalidArgument", "s3.oidc");
  });
});
