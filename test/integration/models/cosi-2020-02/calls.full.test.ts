import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import {
  CreateBucketRequest,
  DeleteBucketRequest,
  GrantBucketAccessRequest,
  RevokeBucketAccessRequest,
} from "../../../../gen/cosi-2020-02/cosi/v1/cosi";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { handlerSettings, provisioner } from "../../../support/cosi-2020-02";
import { assertCode } from "../../../support/errors";
import { assertOpaqueOwners } from "../../../support/expected-owners";
import { kinds } from "../../../support/models/cosi-2020-02/crds";
import { Fixture202002 } from "../../../support/models/cosi-2020-02/fixture";
import { StoringHandler } from "../../../support/models/cosi-2020-02/storing-handler";
import { Lifecycle } from "../../../support/lifecycle";
import { assertSucceeded } from "../../../support/program-stack";
import { driverProvider } from "../../../support/providers";
import { TcpProxy } from "../../../support/tcp-proxy";
import { TlsProxy } from "../../../support/tls-proxy";

describe("the driver of a Bucket (COSI proposal of 2020-02-27)", function () {
  this.timeout(180_000);
  let fixture: Fixture202002;

  before(async () => {
    fixture = await Fixture202002.start();
  });

  beforeEach(() => {
    fixture.reset();
  });

  after(() => fixture.stop());

  it("receives only the contract's fields, ownership metadata and the Bucket's origin [K02-005] [K02-085]", async () => {
    const origins: unknown[] = [undefined];
    for (const bucketCase of ["greenfield", "brownfield"] as const) {
      const { stack, namespace } = await fixture.stack(bucketCase);
      origins.push(`project=program/stack=test/namespace=${namespace}/name=photos`);
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.destroy());
    }
    const { calls } = fixture.driver.fake;
    for (const call of calls) {
      assertOpaqueOwners(call);
      const { "pulumi-cosi-origin": origin, ...others } = call.metadata;
      assert.ok(origins.includes(origin), String(origin));
      for (const key of Object.keys(others))
        assert.match(key, /^(user-agent|pulumi-cosi-(owner|request|call|expected-owners-bin))$/);
    }
    const { create, grant, revoke, delete: deletes } = fixture.driver.requests();
    const encoded = [
      ...create.map((request) => CreateBucketRequest.encode(request)),
      ...deletes.map((request) => DeleteBucketRequest.encode(request)),
      ...grant.map((request) => GrantBucketAccessRequest.encode(request)),
      ...revoke.map((request) => RevokeBucketAccessRequest.encode(request)),
    ];
    // Decoding loses nothing, so the request has no fields outside the contract.
    assert.deepEqual(
      encoded.map((writer) => writer.finish().length),
      calls.map(({ body }) => body.length),
    );
  });

  it("is selected by the class, over a socket, TCP or TLS, including on destroy [K02-006] [K02-007] [K02-012]", async () => {
    const other = await new StoringHandler().start();
    const tcp = await new TcpProxy(other.fake.socket).start();
    const authority = new CertificateAuthority();
    const tls = await new TlsProxy(other.fake.socket, authority.issue(["localhost"])).start();
    const drivers = {
      tcp: handlerSettings(`127.0.0.1:${tcp.port}`),
      tls: { ...handlerSettings(tls.endpoint()), tls: { ca: authority.cert } },
    };
    try {
      const { stack } = await fixture.stack();
      stack.program += `
        for (const [name, args] of Object.entries(${JSON.stringify(drivers)})) {
          const driver = new cosi.Driver(name, { ...args, driverName: name + ".example.com" });
          const bucketClass = new BucketClass(name, { driver, name: name + namespace, supportedProtocols: ["s3"], releasePolicy: "Delete" });
          new Bucket(name, { namespace, requestProtocol: "s3", bucketClass, bucketPrefix: name });
        }`;
      assertSucceeded(await stack.up());
      assert.deepEqual([...other.buckets.keys()].map((name) => name.slice(0, 3)).sort(), ["tcp", "tls"]);
      assertSucceeded(await stack.destroy());
      assert.deepEqual(fixture.driver.rpcs(), ["create", "delete"]);
      assert.deepEqual(other.rpcs(), ["create", "create", "delete", "delete"]);
    } finally {
      tcp.stop();
      tls.stop();
      other.fake.stop();
    }
    // `check` only validates the address, and does not connect.
    for (const endpoint of ["store.example.com:9000", "0.0.0.0:9000", "127.0.0.1.example.com:9000"]) {
      const inputs = { logicalName: "store", contract: "cosi-2020-02", driverName: provisioner, endpoint };
      const { failures } = await new Lifecycle(driverProvider).check({}, inputs);
      assert.ok(failures.join().includes("requires the tls input"), `${endpoint}: ${failures.join()}`);
    }
  });

  it("has its errors reported with the RPC, code, message, address and Bucket [K02-112]", async () => {
    const { stack, namespace } = await fixture.stack();
    fixture.driver.reject("create", { code: status.PERMISSION_DENIED, message: "no quota for this tenant" });
    assertCode(
      (await stack.up()).message,
      "DriverCallFailed",
      "CreateBucket: PERMISSION_DENIED",
      "no quota for this tenant",
      fixture.driver.fake.socket,
      provisioner,
      `Bucket ${namespace}/photos`,
      "Grant this permission",
    );
  });

  it("is not called for a Bucket applied outside a program, which is left unchanged [K02-003]", async () => {
    const { client } = fixture.cluster;
    const photos = await fixture.stack();
    const metadata = { namespace: photos.namespace, name: "photos" };
    const spec = { requestProtocol: "s3", bucketClassName: "gold" };
    const applied = await client.create(kinds.bucket, { metadata, spec });
    assertCode(
      (await photos.stack.up()).message,
      "ForeignObject",
      /Bucket \S+\/photos /,
      "not created by pulumi-cosi",
    );
    assert.deepEqual(fixture.driver.rpcs(), []);
    fixture.rewrite(photos, { bucket: { name: "beside" } });
    assertSucceeded(await photos.stack.up());
    assertSucceeded(await photos.stack.destroy());
    assert.deepEqual(await client.get(kinds.bucket, metadata), applied);
    assert.deepEqual(fixture.driver.rpcs(), ["create", "delete"]);
  });
});
