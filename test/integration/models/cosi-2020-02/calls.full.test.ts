import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import {
  CreateBucketRequest,
  DeleteBucketRequest,
  GrantBucketAccessRequest,
  RevokeBucketAccessRequest,
} from "../../../../gen/cosi-2020-02/cosi/v1/cosi";
import type { DriverReference } from "../../../../provider/driver/reference";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { handlerReference, provisioner } from "../../../support/cosi-2020-02";
import {
  Steps202002,
  createResource,
  lifecycles,
  type BucketOptions,
  type BucketSteps,
} from "../../../support/models/cosi-2020-02/steps";
import { Workflow202002 } from "../../../support/models/cosi-2020-02/workflow";
import { StoringHandler } from "../../../support/models/cosi-2020-02/storing-handler";
import { errorWith } from "../../../support/errors";
import { Lifecycle } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { TcpProxy } from "../../../support/tcp-proxy";
import { TlsProxy } from "../../../support/tls-proxy";
import { kinds } from "../../../support/models/cosi-2020-02/crds";
import { owner } from "../../../support/models/objectstorage/objects";
import { driverProvider, nameGuardProvider as nameGuard } from "../../../support/providers";
import { assertOpaqueOwners } from "../../../support/expected-owners";

const brownfield: BucketOptions = {
  bucketClass: { releasePolicy: "Retain", bucketIdentifier: { bucketName: "legacy" } },
};

describe("the driver of a Bucket (COSI proposal of 2020-02-27)", function () {
  this.timeout(180_000);
  let workflow: Workflow202002;
  let steps: Steps202002;
  let count = 0;

  before(async () => {
    workflow = await Workflow202002.start();
    steps = new Steps202002(workflow);
  });

  beforeEach(() => {
    count += 1;
    workflow.driver.forget();
    workflow.driver.buckets.clear();
    workflow.driver.accounts.clear();
    beginRun();
  });

  after(async () => {
    await closeConnections();
    await workflow.stop();
  });

  it("receives the contract's fields and ownership metadata, but no cluster data [K02-005] [K02-085]", async () => {
    for (const options of [{}, brownfield]) {
      count += 1;
      await steps.destroy(await steps.up(`plain${count}`, options));
    }
    const { calls } = workflow.driver.fake;
    for (const call of calls) {
      assertOpaqueOwners(call);
      const known = [
        "user-agent",
        "pulumi-cosi-owner",
        "pulumi-cosi-request",
        "pulumi-cosi-call",
        "pulumi-cosi-expected-owners-bin",
      ];
      assert.deepEqual(
        Object.keys(call.metadata).filter((key) => !known.includes(key)),
        [],
      );
    }
    const { create, grant, revoke, delete: deletes } = workflow.driver.requests();
    const again = [
      ...create.map((request) => CreateBucketRequest.encode(request).finish()),
      ...deletes.map((request) => DeleteBucketRequest.encode(request).finish()),
      ...grant.map((request) => GrantBucketAccessRequest.encode(request).finish()),
      ...revoke.map((request) => RevokeBucketAccessRequest.encode(request).finish()),
    ].map((bytes) => bytes.length);
    // Decoding loses nothing, so the request has no fields outside the contract.
    assert.deepEqual(
      again,
      calls.map(({ body }) => body.length),
    );
  });

  it("is selected by the class's provisioner, over a socket, TCP or TLS, including on destroy [K02-006] [K02-007] [K02-012]", async () => {
    const other = await new StoringHandler().start();
    const tcp = await new TcpProxy(other.fake.socket).start();
    const authority = new CertificateAuthority();
    const tls = await new TlsProxy(other.fake.socket, authority.issue(["localhost"])).start();
    const at = async (name: string, driver: DriverReference): Promise<BucketSteps> => {
      const bound = await steps.bindContent(name, {
        bucketClass: { provisioner: driver.driverName },
        inputs: { provisioner: driver.driverName },
      });
      const created = await createResource(lifecycles.bucket, { ...steps.bucketInputs(bound), driver });
      return steps.complete({ ...bound, created });
    };
    try {
      const changes = { driverName: "other.example.com" };
      const all = [
        await at(`socket${count}`, handlerReference(workflow.driver.fake.endpoint)),
        await at(`tcp${count}`, handlerReference(`127.0.0.1:${tcp.port}`, changes)),
        await at(
          `tls${count}`,
          handlerReference(tls.endpoint(), { ...changes, tls: { ca: authority.cert } }),
        ),
      ];
      const names = (driver: StoringHandler) =>
        driver.requests().create.map(({ RequestBucketName }) => RequestBucketName);
      const uids = all.map(({ bucket }) => bucket.uid);
      assert.deepEqual([names(workflow.driver), names(other)], [uids.slice(0, 1), uids.slice(1)]);
      for (const created of all) await steps.destroy(created);
      assert.deepEqual(workflow.driver.rpcs(), ["create", "delete"]);
      assert.deepEqual(other.rpcs(), ["create", "create", "delete", "delete"]);
    } finally {
      await closeConnections();
      tcp.stop();
      tls.stop();
      other.fake.stop();
    }
    for (const endpoint of ["store.example.com:9000", "0.0.0.0:9000", "127.0.0.1.example.com:9000"]) {
      const { failures } = await new Lifecycle(driverProvider).check(
        {},
        { logicalName: "store", contract: "cosi-2020-02", driverName: provisioner, endpoint },
      );
      assert.ok(failures.join().includes("requires the tls input"), `${endpoint}: ${failures.join()}`);
    }
  });

  it("creates fifty buckets of one class concurrently, each with its own name, BucketContent and Secrets [K02-073]", async () => {
    const names = Array.from({ length: 50 }, (_, index) => `many${index}`);
    const all = await Promise.all(names.map((name) => steps.up(name)));
    const asked = workflow.driver.requests().create.map(({ RequestBucketName }) => RequestBucketName);
    assert.equal(new Set(asked).size, 50);
    assert.equal(asked.length, 50);
    assert.equal(new Set(all.map((created) => steps.contentName(created))).size, 50);
    assert.equal(
      new Set([...workflow.driver.accounts.values()].map(({ accessKeyId }) => accessKeyId)).size,
      50,
    );
    await Promise.all(all.map((created) => steps.destroy(created)));
    assert.equal(workflow.driver.buckets.size, 0);
  });

  it("has its errors reported with the RPC, code, message, address and Bucket [K02-112]", async () => {
    const name = `denied${count}`;
    workflow.driver.reject("create", { code: status.PERMISSION_DENIED, message: "no quota for AKFEB" });
    const bound = await steps.bindContent(name);
    const { endpoint } = workflow.driver.fake;
    await assert.rejects(createResource(lifecycles.bucket, steps.bucketInputs(bound)), (error: Error) => {
      for (const part of [
        "CreateBucket",
        "PERMISSION_DENIED",
        "no quota for AKFEB",
        endpoint.slice("unix://".length),
        provisioner,
        `Bucket ${workflow.namespace}/${name}`,
        "Grant this permission",
      ]) {
        assert.ok(error.message.includes(part), `${part} is not in ${error.message}`);
      }
      return true;
    });
  });

  it("creates a new bucket and BucketContent for a new Bucket of the same name [K02-030] [K02-038]", async () => {
    const name = `again${count}`;
    const first = await steps.up(name, { bucketClass: { releasePolicy: "Retain" } });
    await steps.destroy(first);
    beginRun();
    const second = await steps.up(name, { bucketClass: { releasePolicy: "Retain" } });
    assert.notEqual(steps.contentName(second), steps.contentName(first));
    const asked = workflow.driver.requests().create.map(({ RequestBucketName }) => RequestBucketName);
    assert.deepEqual(asked, [first.bucket.uid, second.bucket.uid]);
    await steps.destroy(second);
  });

  it("is not called for a Bucket applied outside a program, which is left unchanged [K02-003]", async () => {
    const reference = { namespace: workflow.namespace, name: `applied${count}` };
    const { client, target } = workflow.cluster;
    const applied = await client.create(kinds.bucket, {
      metadata: reference,
      spec: { requestProtocol: "s3", bucketClassName: "gold" },
    });
    const guard = { kind: kinds.bucket, ...reference, owner, resource: "applied" };
    await assert.rejects(
      new Lifecycle(nameGuard).create({ ...guard, kubernetes: target }),
      errorWith("ForeignObject", /Bucket \S+\/applied\d+ /, "not created by pulumi-cosi"),
    );
    await steps.destroy(await steps.up(`beside${count}`));
    assert.deepEqual(await client.get(kinds.bucket, reference), applied);
    assert.deepEqual(workflow.driver.rpcs(), ["create", "delete"]);
  });
});
