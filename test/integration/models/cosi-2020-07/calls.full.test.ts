import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import {
  CreateBucketRequest,
  DeleteBucketRequest,
  GrantBucketAccessRequest,
  RevokeBucketAccessRequest,
  type ProviderContext,
} from "../../../../gen/cosi-2020-07/cosi/v1/cosi";
import { secretKind } from "../../../../provider/kubernetes/object";
import { assertCode } from "../../../support/errors";
import { assertOpaqueOwners } from "../../../support/expected-owners";
import { Fixture202007 } from "../../../support/models/cosi-2020-07/fixture";
import { keysOf, type StoringController } from "../../../support/models/cosi-2020-07/storing-controller";
import type { Parts, Tenant } from "../../../support/models/cosi-2020-07/tenant";

describe("driver requests and responses (COSI proposal of 2020-07-08)", function () {
  this.timeout(120_000);
  let fixture: Fixture202007;
  let driver: StoringController;
  let tenant: Tenant;

  before(async () => {
    fixture = await Fixture202007.start();
    ({ driver } = fixture);
  });
  beforeEach(async () => {
    fixture.reset();
    tenant = await fixture.tenant();
  });
  after(() => fixture.stop());

  const secret = (name: string) => ({ namespace: tenant.namespace, name });
  const createSecret = (name: string, stringData: object = { who: name }) =>
    fixture.cluster.client.create(secretKind, { metadata: secret(name), stringData });
  const named = (name: string, namespace = tenant.namespace) => ({
    "cosi.io/provisioner-secret-name": name,
    "cosi.io/provisioner-secret-namespace": namespace,
  });

  /** Deploys and destroys a program. @returns The `secrets` of its create, grant, revoke and delete. */
  async function secretsOf(parts: Parts): Promise<object[]> {
    driver.forget();
    await tenant.up(parts);
    await tenant.destroy();
    return driver.calls().map(({ request }) => Object.fromEntries(request.secrets));
  }

  it("sends only the contract's fields, the ownership metadata and the origin, and no credentials [K07-006] [K07-115]", async () => {
    assert.deepEqual(await secretsOf({}), [{}, {}, {}, {}]);
    const known = ["user-agent", "pulumi-cosi-owner", "pulumi-cosi-call", "pulumi-cosi-expected-owners-bin"];
    for (const call of driver.fake.calls) {
      assertOpaqueOwners(call);
      const { "pulumi-cosi-origin": origin, ...others } = call.metadata;
      const form = new RegExp(
        `^project=program/stack=stack-\\d+/namespace=${tenant.namespace}/name=(photos|web)$`,
      );
      if (origin !== undefined) assert.match(origin as string, form);
      assert.deepEqual(
        Object.keys(others).filter((key) => !known.includes(key)),
        [],
      );
    }
    const { create, grant, revoke, delete: deletes } = driver.requests();
    const again = [
      ...create.map((request) => CreateBucketRequest.encode(request)),
      ...grant.map((request) => GrantBucketAccessRequest.encode(request)),
      ...revoke.map((request) => RevokeBucketAccessRequest.encode(request)),
      ...deletes.map((request) => DeleteBucketRequest.encode(request)),
    ].map((writer) => writer.finish().length);
    // Decoding loses nothing, so the request has no fields outside the contract.
    assert.deepEqual(
      again,
      driver.fake.calls.map(({ body }) => body.length),
    );
  });

  describe("store credentials", () => {
    it("of the class are sent in every call, with placeholders expanded and without reserved keys [K07-116] [K07-117]", async () => {
      const keys = { AccessKeyId: "AKADMIN", SecretKey: "admin-s3cr3t", UserName: "root" };
      await createSecret(`for-${tenant.bucketName}`, keys);
      const parameters = { tier: "gold", ...named("for-${bucket.name}", "${bucket.namespace}") };
      assert.deepEqual(await secretsOf({ bucketClass: { parameters } }), [keys, keys, keys, keys]);
      const { create, grant } = driver.requests();
      assert.deepEqual([...(create[0]?.driverParameters ?? [])], [["tier", "gold"]]);
      assert.deepEqual([...(grant[0]?.permissions.keys() ?? [])], ["cosi.io/bucket-access"]);
    });

    it("come from the access class, then the bucket class, then for bucket calls the request [K07-118] [K07-029]", async () => {
      const [ofClass, ofAccess, ofRequest] = ["of-class", "of-access", "of-request"].map((who) => ({ who }));
      for (const name of ["of-class", "of-access", "of-request"]) await createSecret(name);
      const before = await fixture.cluster.client.get(secretKind, secret("of-request"));
      const request = { secretName: "of-request" };
      const classes = {
        bucketClass: { parameters: named("of-class") },
        accessClass: { parameters: named("of-access") },
      };
      assert.deepEqual(await secretsOf({ ...classes, request }), [ofClass, ofAccess, ofAccess, ofClass]);
      assert.deepEqual(await secretsOf({ request }), [ofRequest, {}, {}, ofRequest]);
      assert.deepEqual(await fixture.cluster.client.get(secretKind, secret("of-request")), before);
    });

    it("prevent the call if a key or the Secret is missing, or a value is not text [K07-119]", async () => {
      const data = { key: Buffer.from([0xff, 0xfe]).toString("base64") };
      await fixture.cluster.client.create(secretKind, { metadata: secret("binary"), data });
      const cases: [Parts, RegExp][] = [
        [{ bucketClass: { parameters: { "cosi.io/provisioner-secret-name": "x" } } }, /secret-namespace/],
        [{ bucketClass: { parameters: named("nowhere") } }, /\[ObjectMissing\].*nowhere/],
        [{ request: { secretName: "nowhere" } }, /\[ObjectMissing\].*nowhere/],
        [{ bucketClass: { parameters: named("binary") } }, /UTF-8/],
      ];
      for (const [parts, reason] of cases) assert.match(await (await fixture.tenant()).failUp(parts), reason);
      assert.deepEqual(driver.rpcs(), []);
    });

    it("are read at call time, are not stored, and outlive the calls if the program has their Secret [K07-120]", async () => {
      const more = `
        const { Secret } = require("@pulumi/kubernetes/core/v1/secret");
        const admin = new Secret("admin", { metadata: { namespace, name: "admin" }, stringData: { key: "first-s3cr3t" } });
        const keyed = new july.BucketClass("keyed", {
          driver, name: "keyed-" + namespace, protocol: "s3", releasePolicy: "Delete",
          provisionerSecret: { namespace, name: admin.metadata.name },
        });
        new july.BucketRequest("keyed", { namespace, protocol: "s3", bucketClass: keyed });`;
      await tenant.up({ request: null, access: null, more });
      const others = [...tenant.stack.state().values()].filter(
        ({ type }) => type !== "kubernetes:core/v1:Secret",
      );
      assert.doesNotMatch(JSON.stringify(others), /first-s3cr3t/);
      await fixture.cluster.client.patch(secretKind, secret("admin"), {
        stringData: { key: "second-s3cr3t" },
      });
      await tenant.destroy();
      const keys = driver.calls().map(({ request }) => request.secrets.get("key"));
      assert.deepEqual(keys, ["first-s3cr3t", "second-s3cr3t"]);
    });
  });

  const bucketData = new Map(
    Object.entries({ endpoint: "https://s3.example.com", signatureVersion: "V2", zone: "a" }),
  );
  const contexts: [protocol: "s3" | "gcs" | "azureBlob", ProviderContext["context"], fields: object][] = [
    ["s3", { $case: "s3Context", value: { location: "eu-9" } }, { region: "eu-9" }],
    ["gcs", { $case: "gcsContext", value: { location: "eu", project: "p-1" } }, { projectId: "p-1" }],
    ["azureBlob", { $case: "azureContext", value: {} }, { storageAccount: "acc" }],
    [
      "s3",
      { $case: "genericContext", value: { bucketData } },
      { endpoint: "https://s3.example.com", signatureVersion: "V2" },
    ],
  ];
  for (const [protocol, context, fields] of contexts) {
    it(`writes ${context?.$case} to the Bucket's ${protocol}, and sends it in every call from any stack [K07-020] [K07-048] [K07-049]`, async () => {
      driver.contextOf = () => ({ context });
      driver.bucketNameOf = (name) => `${name}-real`;
      const parameters = { storageAccount: "acc" };
      const { owner, guest } = await fixture.sharing({ request: { protocol }, bucketClass: { parameters } });
      const real = `${(await owner.get("bucketRequest"))?.metadata.uid}-real`;
      assert.deepEqual((await owner.spec("bucket"))["protocol"], {
        protocolSignature: protocol,
        [protocol]: { [protocol === "azureBlob" ? "containerName" : "bucketName"]: real, ...fields },
      });
      await guest.up({ request: { protocol, bucketInstanceName: owner.bucketName } });
      for (const each of [guest, owner]) await each.destroy();
      assert.deepEqual(driver.rpcs(), ["create", "grant", "revoke", "delete"]);
      for (const { rpc, request } of driver.calls()) {
        assert.equal(request.requestProtocol, { azureBlob: 1, gcs: 2, s3: 3 }[protocol]);
        if (rpc !== "create")
          assert.deepEqual([request.bucketName, request.providerContext], [real, { context }]);
      }
    });
  }

  it("records a permanent create error on the Bucket, and retries with the same name in the next run [K07-111]", async () => {
    driver.reject("create", { code: status.INVALID_ARGUMENT, message: "no such tier" });
    assertCode(await tenant.failUp({ access: null }), "DriverCallFailed", "INVALID_ARGUMENT", "no such tier");
    const { phase, message } = await tenant.status("bucket");
    assert.equal(phase, "Creating");
    assert.match(String(message), /no such tier/);
    await tenant.up();
    const [first, second] = driver.requests().create;
    assert.deepEqual(second, first);
  });

  it("reports Retrying then Bound if a grant fails twice, and Failed if it always fails [K07-110]", async () => {
    const busy = { code: status.INTERNAL, message: "GRANT_INTERNAL_ERROR" };
    const phases: unknown[] = [];
    const stop = driver.on("received", async ({ rpc }) => {
      if (rpc === "grant") phases.push(await tenant.phase("bucketAccess"));
      return undefined;
    });
    driver.reject("grant", busy, busy);
    await tenant.up({}).finally(stop);
    assert.deepEqual(
      [phases[0], phases.at(-1), await tenant.phase("bucketAccess")],
      [undefined, "Retrying", "Bound"],
    );

    const failing = await fixture.tenant();
    driver.reject("grant", busy, busy, busy);
    await failing.failUp({});
    const { phase, message } = await failing.status("bucketAccess");
    assert.deepEqual([phase, await failing.phase("bucketAccessRequest")], ["Failed", "Failed"]);
    assert.match(String(message), /GRANT_INTERNAL_ERROR/);
  });

  it("leaves no Secret, binding or state after a permanent grant error [K07-138]", async () => {
    await tenant.up({ access: null });
    const annotations = (await tenant.get("bucket"))?.metadata.annotations;
    for (const name of [
      "BUCKET_DOESNOT_EXIST",
      "INVALID_CREDENTIALS",
      "INVALID_ARGUMENT",
      "INVALID_PRINCIPAL",
    ]) {
      driver.forget();
      driver.reject("grant", { code: status.UNKNOWN, message: `GRANT_${name}` });
      assert.match(await tenant.failUp({}), new RegExp(`GRANT_${name}`));
      assert.deepEqual([driver.rpcs(), tenant.stack.state().has("access")], [["grant"], false]);
      assert.equal(await fixture.cluster.client.get(secretKind, secret("web-creds")), undefined);
      assert.deepEqual((await tenant.spec("bucket"))["bindings"] ?? [], []);
      assert.deepEqual((await tenant.get("bucket"))?.metadata.annotations, annotations);
      assert.equal(await tenant.finalizers("bucketAccess"), undefined);
    }
  });

  it("revokes a grant that lacks credentials for its Secret, or tracks it until it can be revoked [K07-131]", async () => {
    driver.credentialsFor = () => [];
    assertCode(await tenant.failUp({}), "UnusableCredentials", "no credentials", "was revoked");
    assert.deepEqual(driver.rpcs(), ["create", "grant", "revoke"]);
    assert.equal(await tenant.phase("bucketAccess"), "Failed");
    driver.reject("revoke", { code: status.PERMISSION_DENIED, message: "not now" });
    await tenant.failUp();
    driver.forget();
    await tenant.destroy();
    assert.deepEqual(driver.rpcs(), ["revoke", "delete"]);
  });

  it("does not retry the delete of a non-empty bucket, and keeps it in the state [K07-101]", async () => {
    await tenant.up({ access: null });
    driver.reject("delete", { code: status.FAILED_PRECONDITION, message: "not empty" });
    assertCode(await tenant.failDestroy(), "DriverCallFailed", "not empty");
    assert.deepEqual(driver.rpcs(), ["create", "delete"]);
    // The Bucket can still be bound.
    await tenant.up({});
    await tenant.destroy();
    assert.deepEqual(driver.rpcs().slice(2), ["grant", "revoke", "delete"]);
  });

  it("revokes each credential separately, and does not repeat completed revokes [K07-132]", async () => {
    driver.credentialsFor = () => ["1", "2", "3"].map(keysOf);
    await tenant.up({});
    const refusal = { code: status.PERMISSION_DENIED, message: "not that one" };
    const isSecond = () => driver.requests().revoke.length === 2;
    const stop = driver.on("received", () => Promise.resolve(isSecond() ? refusal : undefined));
    assertCode(
      await tenant.failDestroy().finally(stop),
      "DriverCallFailed",
      "not that one",
      "Revoked 1 of 3",
    );
    await tenant.destroy();
    const sent = driver.requests().revoke.map(({ serviceAccount }) => serviceAccount);
    assert.deepEqual(sent, ["1", "2", "2", "3"].map(keysOf));
  });
});
