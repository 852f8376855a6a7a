import assert from "node:assert/strict";
import { mock } from "node:test";
import { status } from "@grpc/grpc-js";
import { createLog } from "../../../../../drivers/common/log";
import { createDriver } from "../../../../../drivers/s3/core/driver";
import { TAG } from "../../../../../drivers/s3/core/tags";
import { accountRoleName, accountUserName } from "../../../../../drivers/s3/core/user-names";
import {
  AuthenticationType_Type,
  ObjectProtocol_Type,
  S3AddressingStyle_Style,
} from "../../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { accountMetadata, roleMetadata } from "../../../../../provider/contracts/metadata";
import { refusal } from "../../support/driver-client";
import { storeError } from "../../support/fake-store";
import { fakeStoreConfig } from "../../support/fake-store-config";
import { Mode, type V1alpha2Client, grantRequest, requested } from "../../support/v1alpha2-client";
import { DRIVER_NAME, type V1alpha2Server, startV1alpha2Server } from "../../support/v1alpha2-server";

describe("cosi.v1alpha2 of the S3 driver, on a fake store", () => {
  const user = accountUserName(DRIVER_NAME, "app");
  const request = grantRequest("app", [requested("photos")]);
  const asRole = { authenticationType: { type: AuthenticationType_Type.SERVICE_ACCOUNT } };
  let server: V1alpha2Server;
  let sidecar: V1alpha2Client;

  beforeEach(async () => {
    server = await startV1alpha2Server();
    sidecar = server.connect();
  });

  afterEach(() => server.stop());

  const stackOf = (account: string) =>
    server.connect("a1", { [accountMetadata]: Buffer.from(account).toString("base64") });

  it("returns its name and S3 as its only protocol [OS2-003]", async () => {
    assert.deepEqual(await sidecar.getInfo(), {
      name: DRIVER_NAME,
      supportedProtocols: [{ type: ObjectProtocol_Type.S3 }],
    });
  });

  it("generates the name as the ID, without contacting the store [OS2-006]", async () => {
    assert.deepEqual(await sidecar.generateBucketId("bc-1"), { bucketId: "bc-1" });
    const onlyName = { ...request, protocol: undefined, authenticationType: undefined, buckets: [] };
    for (const each of [request, onlyName])
      assert.deepEqual(await sidecar.generateAccountId(each), { accountId: "app" });
    assert.deepEqual(server.store.requests, []);
  });

  it("describes the bucket in a create, a lookup and a grant [OS2-007] [OS2-008] [OS2-009]", async () => {
    await refusal(sidecar.get("photos"), status.NOT_FOUND);
    await refusal(sidecar.send(request), status.NOT_FOUND);
    const { bucketInfo } = await sidecar.provision("photos");
    const addressingStyle = { style: S3AddressingStyle_Style.PATH };
    assert.deepEqual(bucketInfo?.s3, {
      bucketName: "photos",
      endpoint: server.store.endpoint,
      region: "eu-test-1",
      addressingStyle,
    });
    assert.deepEqual(await sidecar.get("photos"), { bucketInfo });
    const { buckets, credentials } = await sidecar.send(request);
    assert.deepEqual(buckets, [{ bucketId: "photos", bucketInfo }]);
    assert.deepEqual(credentials?.s3, { accessKeyId: "AK1", accessSecretKey: "s" });
  });

  for (const [what, change, code, message] of [
    [
      "several buckets",
      { buckets: [requested("a"), requested("b")] },
      status.OUT_OF_RANGE,
      /one BucketAccess for each/,
    ],
    [
      "ANY for objects",
      { buckets: [requested("a", Mode.ANY)] },
      status.INVALID_ARGUMENT,
      /nothing was granted/,
    ],
    [
      "Azure",
      { protocol: { type: ObjectProtocol_Type.AZURE } },
      status.INVALID_ARGUMENT,
      /protocol must be S3/,
    ],
    ["a ServiceAccount", asRole, status.INVALID_ARGUMENT, /use a class with Key/],
    ["an unknown parameter", { parameters: new Map([["mode", "ro"]]) }, status.INVALID_ARGUMENT, /"mode"/],
    [
      "a name that is no ID",
      { accountId: "a@b" },
      status.INVALID_ARGUMENT,
      /only letters, digits and \. _ -/,
    ],
    ["an ID of cosi.v1alpha1", { accountId: user }, status.INVALID_ARGUMENT, /can only be revoked/],
  ] as const) {
    it(`rejects ${what} in both calls of a grant, without contacting the store [OS2-004] [OS2-010]`, async () => {
      const changed = { ...request, ...change } as typeof request;
      assert.match((await refusal(sidecar.generateAccountId(changed), code)).details, message);
      assert.match((await refusal(sidecar.send(changed), code)).details, message);
      assert.deepEqual(server.store.requests, []);
    });
  }

  it("rejects a grant without a required field", async () => {
    for (const change of [
      { accountId: "" },
      { protocol: undefined },
      { authenticationType: undefined },
      { buckets: [] },
    ])
      await refusal(sidecar.send({ ...request, ...change }), status.INVALID_ARGUMENT);
  });

  it("generates no ID for a bucket that it would reject", async () => {
    await refusal(sidecar.generateBucketId("a:b"), status.INVALID_ARGUMENT);
    await refusal(sidecar.generateBucketId("b", { versioning: "yes" }), status.INVALID_ARGUMENT);
    await refusal(
      sidecar.generateBucketId("b", {}, [{ type: ObjectProtocol_Type.GCS }]),
      status.INVALID_ARGUMENT,
    );
  });

  it("replaces a key whose creation got no response, and returns the new one again", async () => {
    await sidecar.provision("photos");
    server.store.answer = (sent) => {
      const answer = server.small.answer(sent);
      return sent.action === "CreateAccessKey" ? storeError(500, "InternalError") : answer;
    };
    await refusal(sidecar.send(request), status.UNAVAILABLE);
    server.store.answer = server.small.answer;
    for (let attempt = 0; attempt < 2; attempt++)
      assert.equal((await sidecar.grant("photos", "app")).accessKeyId, "AK2");
    assert.deepEqual(server.small.keysByBucket(), { photos: ["AK2"] });
  });

  it("keeps the key of an account whose rights cannot be read", async () => {
    await sidecar.provision("photos");
    await sidecar.send(request);
    server.store.answer = (sent) =>
      sent.action === "GetUserPolicy" ? storeError(403, "AccessDenied") : server.small.answer(sent);
    await refusal(sidecar.send(request), status.PERMISSION_DENIED);
    assert.deepEqual(server.small.keysByBucket(), { photos: ["AK1"] });
  });

  it("gives a stack the ID and the record of cosi.v1alpha1, also for a long name", async () => {
    const name = `a@${"b".repeat(61)}`;
    const stack = stackOf(name);
    await stack.provision("photos");
    const { accountId } = await stack.generateAccountId({ ...request, accountId: name });
    await stack.grant("photos", accountId);
    const record = { ...server.small.users.get(accountId)?.tags };
    assert.equal(record[TAG.account], name);
    assert.equal((await server.driver.accounts.grant("photos", name, new Map(), "a1")).accountId, accountId);
    assert.deepEqual(server.small.users.get(accountId)?.tags, record);
    await refusal(stack.grant("photos", user), status.INVALID_ARGUMENT);
  });

  it("returns a stack's role in a trailer", async () => {
    const [stack, accountId] = [stackOf("app"), accountRoleName(DRIVER_NAME, "app")];
    const trust = {
      issuer: "https://issuer.test",
      audience: "sts",
      subject: "system:serviceaccount:shop:web",
    };
    const grantRole = mock.method(server.driver.accounts, "grantRole", () =>
      Promise.resolve({ accountId, role: { arn: "arn", id: "id" }, ...trust }),
    );
    const role = {
      ...grantRequest("app", request.buckets, { "pulumi-cosi/service-account": "shop/web" }),
      ...asRole,
    };
    assert.deepEqual(await stack.generateAccountId(role), { accountId });
    await stack.send({ ...role, accountId });
    assert.deepEqual(grantRole.mock.calls[0]?.arguments, [
      "photos",
      "app",
      trust.subject,
      new Map(),
      "a1",
      undefined,
    ]);
    assert.deepEqual(JSON.parse(String(stack.trailers.get(roleMetadata))), {
      roleArn: "arn",
      roleId: "id",
      stsEndpoint: server.store.endpoint,
      audience: "sts",
    });
  });

  it("hands out only the certificates of its CA file, and only for the address that they are for", () => {
    const pem = (label: string) => `-----BEGIN ${label}-----\nAAAA\n-----END ${label}-----\n`;
    const config = {
      ...fakeStoreConfig("https://127.0.0.1:1"),
      certificateAuthorities: pem("CERTIFICATE") + pem("PRIVATE KEY") + pem("CERTIFICATE"),
    };
    const certificatesFor = (clientEndpoint: string) =>
      createDriver(DRIVER_NAME, { ...config, clientEndpoint }, createLog("error")).certificates;
    assert.equal(certificatesFor(config.clientEndpoint), pem("CERTIFICATE").repeat(2));
    assert.equal(certificatesFor("https://127.0.0.1:2"), "");
  });
});
