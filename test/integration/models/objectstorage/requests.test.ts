import assert from "node:assert/strict";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import {
  AuthenticationType,
  DriverCreateBucketRequest,
  DriverDeleteBucketRequest,
  DriverGrantBucketAccessRequest,
  DriverRevokeBucketAccessRequest,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { paths } from "../../../support/cosi-v1alpha1";
import type { RecordedCall } from "../../../support/fake-driver";
import { EditableClaim } from "../../../support/models/objectstorage/editable-claim";
import { ObjectStorageFixture } from "../../../support/models/objectstorage/fixture";
import type { StoringDriver } from "../../../support/models/objectstorage/storing-driver";
import { Timeline } from "../../../support/models/timeline";
import { assertSucceeded, type RunResult } from "../../../support/program-stack";

const parameters = { tier: "hot" };
const accessParameters = { mode: "rw" };
const bucketId = "arn:aws:s3:::account/bucket=photos%2F2019";
const accountId = `account of ${bucketId}`;

/** Prints the outputs of the components. */
const printOutputs = `
  const { bucketName, bucketId, bucketInfo } = bucketClaim;
  const { accountId, secretName, accessKeyId, accessSecretKey, endpoint, region } = access;
  pulumi
    .output({ bucketName, bucketId, bucketInfo, accountId, secretName, accessKeyId, accessSecretKey, endpoint, region })
    .apply((outputs) => console.warn("outputs " + JSON.stringify(outputs)));`;

describe("the objects and requests of a claim and its access, on a real API server with a simulated engine", () => {
  let fixture: ObjectStorageFixture;
  let driver: StoringDriver;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
    ({ driver } = fixture);
  });
  beforeEach(() => {
    fixture.reset();
  });
  after(() => fixture.stop());

  it("are previewed without the driver's socket, and without a call if the socket exists [OS1-076]", async () => {
    const { stack } = await EditableClaim.declare(fixture);
    driver.fake.kill();
    const absent = await stack.preview();
    await driver.fake.start();
    for (const result of [absent, await stack.preview()]) assertSucceeded(result);
    assert.deepEqual(driver.fake.calls, []);
  });

  describe("from the first update to the destroy, with ids that the driver assigns", () => {
    let up: RunResult;
    let claim: EditableClaim;
    let uids: { claim: string; access: string };
    let bucketSpec: unknown;
    let key: string;
    let calls: readonly RecordedCall[];
    /** The writes and calls of the updates, and those of the destroy. */
    let events: string[][];
    /** What a driver could read from the API server during each call. */
    const visible: Record<string, unknown> = {};

    before(async () => {
      fixture.reset();
      driver.bucketIdOf = () => bucketId;
      driver.accountIdOf = () => accountId;
      claim = await EditableClaim.declare(fixture, {
        bucketClass: { parameters },
        accessClass: { parameters: accessParameters },
        more: printOutputs,
      });
      const { client, target } = fixture.cluster;
      const timeline = await Timeline.start(client, target.kubeconfig ?? "", claim.namespace);
      await timeline.whenWatchable();
      const stop = driver.on("received", async ({ rpc }) => {
        await timeline.mark(rpc);
        const classes = [await claim.find("bucketClass"), await claim.find("accessClass")];
        visible[rpc] = {
          parameters: fieldAt(await claim.find("bucket"), "spec", "parameters"),
          classes: !classes.includes(undefined),
          access: (await claim.find("access"))?.metadata.uid,
        };
        return undefined;
      });
      up = await claim.up();
      uids = { claim: await claim.uid("claim"), access: await claim.uid("access") };
      [key = ""] = driver.liveKeys();
      bucketSpec = (await claim.get("bucket"))["spec"];
      await claim.up();
      await timeline.mark("destroy");
      await claim.destroy();
      stop();
      calls = [...driver.fake.calls];
      const texts = (await timeline.texts())
        .filter((text) => !text.includes("annotation"))
        .map((text) => text.replaceAll(claim.bucketName, "<bucket>"));
      events = [texts.slice(0, texts.indexOf("destroy")), texts.slice(texts.indexOf("destroy") + 1)];
    });

    const bodies = (path: string) => calls.filter((call) => call.path === path).map(({ body }) => body);
    function assertSent(path: string, encoded: { finish(): Uint8Array }): void {
      assert.deepEqual(bodies(path), [Buffer.from(encoded.finish())]);
    }

    it("are written in their order around Create and Grant, and a second update writes and sends nothing [OS1-022] [OS1-024] [OS1-054] [OS1-055] [OS1-056] [OS1-064] [GRPC-011]", () => {
      assert.deepEqual(events[0], [
        "BucketClaim photos added",
        "BucketClaim photos +finalizer bucketclaim-protection",
        "Bucket <bucket> added",
        "Bucket <bucket> +finalizer bucket-protection",
        'BucketClaim photos status {"bucketName":"<bucket>","bucketReady":false}',
        "create",
        `Bucket <bucket> status {"bucketID":"${bucketId}","bucketReady":true}`,
        'BucketClaim photos status {"bucketName":"<bucket>","bucketReady":true}',
        "BucketAccess rw added",
        "BucketAccess rw +finalizer bucketaccess-protection",
        "Bucket <bucket> +finalizer bucketaccess-bucket-protection",
        "grant",
        `BucketAccess rw status {"accessGranted":false,"accountID":"${accountId}"}`,
        "Secret creds added",
        "Secret creds +finalizer secret-protection",
        `BucketAccess rw status {"accessGranted":true,"accountID":"${accountId}"}`,
      ]);
    });

    it("are deleted in their order around Revoke and Delete, although no garbage collector runs [OS1-066] [CASE-C19] [CASE-U25]", () => {
      assert.deepEqual(events[1], [
        `BucketAccess rw status {"accessGranted":false,"accountID":"${accountId}"}`,
        "Secret creds -finalizer secret-protection",
        "Secret creds deleted",
        "revoke",
        'BucketAccess rw status {"accessGranted":false}',
        "BucketAccess rw -finalizer bucketaccess-protection",
        "Bucket <bucket> -finalizer bucketaccess-bucket-protection",
        "BucketAccess rw deleted",
        "delete",
        "Bucket <bucket> -finalizer bucket-protection",
        "Bucket <bucket> deleted",
        "BucketClaim photos -finalizer bucketclaim-protection",
        "BucketClaim photos deleted",
      ]);
    });

    it("include a Bucket with every field of the API [OS1-020]", () => {
      assert.deepEqual(bucketSpec, {
        driverName: driver.name,
        bucketClassName: claim.namespace,
        bucketClaim: { namespace: claim.namespace, name: "photos", uid: uids.claim },
        protocols: ["S3"],
        deletionPolicy: "Delete",
        parameters,
      });
    });

    it("stay readable for a driver until its calls return [OS1-053] [GRPC-127] [CASE-C35]", () => {
      const withAccess = { parameters, classes: true, access: uids.access };
      assert.deepEqual([visible["grant"], visible["revoke"]], [withAccess, withAccess]);
      assert.deepEqual(fieldAt(visible, "delete", "parameters"), parameters);
    });

    it("result in the outputs of the bucket and the account [OS1-081]", () => {
      const line = up.warnings.find((text) => text.startsWith("outputs ")) ?? "";
      assert.deepEqual(JSON.parse(line.slice("outputs ".length)), {
        bucketName: `bucket-${uids.claim}`,
        bucketId,
        bucketInfo: { protocol: "S3", region: "eu-1", signatureVersion: "S3V4" },
        accountId,
        secretName: "creds",
        accessKeyId: key,
        accessSecretKey: `s3cr3t/of+${key}`,
        endpoint: driver.storeEndpoint,
        region: "eu-1",
      });
    });

    it("use the five RPCs by their paths, and no other [OS1-050]", () => {
      assert.deepEqual(
        [...new Set(calls.map(({ path }) => path))],
        [
          "/cosi.v1alpha1.Identity/DriverGetInfo",
          "/cosi.v1alpha1.Provisioner/DriverCreateBucket",
          "/cosi.v1alpha1.Provisioner/DriverGrantBucketAccess",
          "/cosi.v1alpha1.Provisioner/DriverRevokeBucketAccess",
          "/cosi.v1alpha1.Provisioner/DriverDeleteBucket",
        ],
      );
    });

    it("have only the Bucket's name and parameters in Create, and only the bucket id, a name from the access UID, Key and class parameters in Grant [OS1-022] [OS1-050]", () => {
      const create = { name: `bucket-${uids.claim}`, parameters: mapOf(parameters) };
      assertSent(paths.create, DriverCreateBucketRequest.encode(create));
      assertSent(
        paths.grant,
        DriverGrantBucketAccessRequest.encode({
          bucketId,
          name: `ba-${uids.access}`,
          authenticationType: AuthenticationType.Key,
          parameters: mapOf(accessParameters),
        }),
      );
    });

    it("have the stored access class parameters as context in Revoke, and the bucket class parameters in Delete [OS1-022] [OS1-050] [OS1-051]", () => {
      const revoke = { bucketId, accountId, revokeAccessContext: mapOf(accessParameters) };
      assertSent(paths.revoke, DriverRevokeBucketAccessRequest.encode(revoke));
      assertSent(
        paths.delete,
        DriverDeleteBucketRequest.encode({ bucketId, deleteContext: mapOf(parameters) }),
      );
    });

    it("can be read with the older proto, which has neither context [OS1-051]", () => {
      const read = (path: string, known: number) => bodies(path).map((body) => textFields(body, known));
      assert.deepEqual(
        [read(paths.revoke, 2), read(paths.delete, 1)],
        [[[bucketId, accountId]], [[bucketId]]],
      );
    });
  });

  it("keep ids of 2048 characters byte for byte in status, Grant, Revoke and Delete [OS1-022]", async () => {
    const bucketID = "/:=%é".repeat(400).padEnd(2048, "x");
    const accountID = `account of ${bucketID}`.slice(0, 2048);
    driver.bucketIdOf = () => bucketID;
    driver.accountIdOf = () => accountID;
    const claim = await EditableClaim.deploy(fixture);
    assert.deepEqual(await claim.status("bucket"), { bucketReady: true, bucketID });
    assert.deepEqual(await claim.status("access"), { accessGranted: true, accountID });
    await claim.destroy();
    const { grant, revoke, delete: deleted } = driver.requests();
    assert.deepEqual(
      [...grant, ...revoke, ...deleted].map((request) => request.bucketId),
      [bucketID, bucketID, bucketID],
    );
    assert.equal(revoke[0]?.accountId, accountID);
  });
});

function mapOf(values: Readonly<Record<string, string>>): Map<string, string> {
  return new Map(Object.entries(values));
}

/** Decodes string fields 1 to `known`, like generated code that has no other fields. */
function textFields(body: Uint8Array, known: number): string[] {
  const reader = new BinaryReader(body);
  const found: string[] = [];
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    if (field <= known) found.push(reader.string());
    else reader.skip(type);
  }
  return found;
}
