import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { provisioner } from "../../../support/cosi-2020-02";
import { newNamespace } from "../../../support/kubernetes/shared-cluster";
import { kinds } from "../../../support/models/cosi-2020-02/crds";
import {
  adminSecret,
  className,
  dataOf,
  Fixture202002,
  specOf,
  statusOf,
  type BucketStack,
} from "../../../support/models/cosi-2020-02/fixture";
import { s3Of } from "../../../support/models/cosi-2020-02/storing-handler";
import { assertInOrder } from "../../../support/models/in-order";
import { Timeline } from "../../../support/models/timeline";
import { assertSucceeded } from "../../../support/program-stack";

const location = { bucketName: "legacy", region: "eu-9", endpoint: "https://legacy.example.com" };
const bucketIdentifier = { ...location, tenant: "t1" };

describe("the lifecycle of a Bucket in each case (COSI proposal of 2020-02-27)", function () {
  this.timeout(180_000);
  let fixture: Fixture202002;

  before(async () => {
    fixture = await Fixture202002.start();
  });

  after(() => fixture.stop());

  async function watch({ namespace }: BucketStack): Promise<Timeline> {
    const { client, target } = fixture.cluster;
    const timeline = await Timeline.start(client, target.kubeconfig ?? "", namespace, [
      { kind: kinds.bucket, namespaced: true },
      { kind: kinds.bucketContent, namespaced: false },
      { kind: secretKind, namespaced: false },
    ]);
    return timeline.whenWatchable();
  }

  describe("greenfield", () => {
    let photos: BucketStack;
    let objects: Awaited<ReturnType<Fixture202002["objects"]>>;
    let bucketName: string;
    let events: string[];
    const finalizers: unknown[] = [];

    before(async () => {
      photos = await fixture.stack("greenfield", { bucket: { bucketPrefix: "YosemitePhotos-" } });
      const timeline = await watch(photos);
      const off = fixture.driver.on("received", async ({ rpc }) => {
        const { bucket, content } = await fixture.objects(photos);
        finalizers.push(bucket?.metadata.finalizers, content?.metadata.finalizers);
        await timeline.mark(`${rpc} received`);
        return undefined;
      });
      assertSucceeded(await photos.stack.up());
      objects = await fixture.objects(photos);
      bucketName = `YosemitePhotos-${objects.uid}`;
      assertSucceeded(await photos.stack.destroy());
      events = await timeline.texts();
      off();
    });

    it("creates one bucket, named by the exact prefix and the UID, and deletes it [K02-022] [K02-023] [K02-058] [K02-060] [K02-067] [K02-088]", async () => {
      assert.deepEqual(fixture.driver.rpcs(), ["create", "delete"]);
      const [create] = fixture.driver.requests().create;
      assert.deepEqual(
        [create?.RequestBucketName, create?.DriverParameters, create?.AccessMode],
        [bucketName, new Map([["tier", "gold"]]), 3],
      );
      await fixture.assertNothingLeft(photos);
    });

    it("records the class, the owner, the Secret and the response in the BucketContent [K02-031] [K02-032] [K02-035] [K02-036] [K02-037] [K02-039] [K02-041] [K02-043] [K02-044]", () => {
      const { namespace, sourceNamespace } = photos;
      const name = `${className(namespace)}-${objects.uid}`;
      assert.equal(objects.content?.metadata.name, name);
      const { bucketRef, ...spec } = specOf(objects.content);
      const { resourceVersion, ...reference } = bucketRef as Record<string, string>;
      assert.deepEqual(reference, { namespace, name: "photos", uuid: objects.uid });
      assert.match(resourceVersion ?? "", /^\d+$/);
      assert.deepEqual(spec, {
        provisioner,
        releasePolicy: "Delete",
        accessMode: "rw",
        bucketClassName: className(namespace),
        protocol: "s3",
        parameters: { tier: "gold" },
        secretRef: { namespace: sourceNamespace, name },
        protocolS3: {
          endpoint: "https://s3.eu-1.example.com",
          bucketName,
          region: "eu-1",
          signatureVersion: "V4",
          userName: `user-${bucketName}`,
          accessKeyId: dataOf(objects.copy)["accessKeyId"],
        },
      });
    });

    it("keeps the credentials in a Secret that the BucketContent owns [K02-020] [K02-068] [K02-074]", () => {
      const { source, content, contentName } = objects;
      const { secretKey, ...data } = dataOf(source);
      assert.match(secretKey ?? "", /^feb-s3cr3t/);
      assert.deepEqual(data, { protocol: "s3", ...(specOf(content)["protocolS3"] as object) });
      assert.equal(source?.["type"], "Opaque");
      assert.deepEqual(
        source.metadata.ownerReferences?.map(({ apiVersion, kind, name, uid }) => [
          apiVersion,
          kind,
          name,
          uid,
        ]),
        [[kinds.apiVersion, "BucketContent", contentName, content?.metadata.uid]],
      );
    });

    it("copies the Secret to the user's namespace with its data and type unchanged [K02-025] [K02-070]", () => {
      assert.deepEqual(dataOf(objects.copy), dataOf(objects.source));
      assert.equal(objects.copy?.["type"], "Opaque");
      const [owner] = objects.copy.metadata.ownerReferences ?? [];
      assert.deepEqual([owner?.kind, owner?.name, owner?.uid], ["Bucket", "photos", objects.uid]);
    });

    it("labels managed objects with the provisioner [K02-016] [K02-017]", () => {
      for (const object of [objects.bucket, objects.content, objects.source, objects.copy]) {
        assert.equal(object?.metadata.labels?.["cosi.io/provisioner"], provisioner);
      }
    });

    it("holds both finalizers during the driver calls [K02-019]", () => {
      assert.deepEqual(finalizers.flat(), Array<string>(4).fill("cosi.io/finalizer"));
    });

    it("follows the workflow's steps in order, and binds last [K02-027] [K02-047] [K02-065] [K02-066] [K02-069] [K02-071]", () => {
      const { contentName } = objects;
      assertInOrder(
        events,
        "Bucket photos +finalizer cosi.io/finalizer",
        'Bucket photos status {"phase":"Pending"}',
        `BucketContent ${contentName} added`,
        "create received",
        `Secret ${contentName} added`,
        `BucketContent ${contentName} status {"message":"the credentials are available","phase":"Ready"`,
        "Secret photos-creds added",
        `BucketContent ${contentName} status {"message":"bound to`,
        `Bucket photos status {"bucketContentName":"${contentName}","phase":"Bound"}`,
      );
      assert.deepEqual(statusOf(objects.bucket), { phase: "Bound", bucketContentName: contentName });
      const message = `bound to Bucket ${photos.namespace}/photos`;
      assert.deepEqual(statusOf(objects.content), { phase: "Bound", message });
    });

    it("deletes in reverse order, with the Bucket last [K02-086] [K02-087] [K02-091] [K02-092] [K02-093]", () => {
      const content = `BucketContent ${objects.contentName}`;
      assertInOrder(
        events,
        firstEvent(events, "Bucket photos", '"type":"Deleting"'),
        firstEvent(events, content, '"type":"Deleting"'),
        "Secret photos-creds deleted",
        `Secret ${objects.contentName} deleted`,
        "delete received",
        firstEvent(events, content, '"phase":"Released"'),
        `${content} -finalizer cosi.io/finalizer`,
        `${content} deleted`,
        "Bucket photos -finalizer cosi.io/finalizer",
        "Bucket photos deleted",
      );
    });

    it("passes the values from the create response to DeleteBucket [K02-105]", () => {
      const [request] = fixture.driver.requests().delete;
      assert.deepEqual(request?.Protocol?.value, {
        BucketName: bucketName,
        Region: "eu-1",
        Endpoint: "https://s3.eu-1.example.com",
        AccessKeyId: dataOf(objects.copy)["accessKeyId"],
        UserName: `user-${bucketName}`,
        SignatureVersion: 2,
      });
      assert.equal(request.RetainPolicy, 1);
      assert.deepEqual(request.DriverParameters, new Map([["tier", "gold"]]));
    });
  });

  describe("without a bucket to delete", () => {
    beforeEach(() => {
      fixture.reset();
    });

    it("Retain only revokes the account, also if the source Secret was deleted manually [K02-088] [K02-092] [K02-094] [K02-107]", async () => {
      const photos = await fixture.stack("greenfield", { bucketClass: { releasePolicy: "Retain" } });
      assertSucceeded(await photos.stack.up());
      const { uid, source } = await fixture.objects(photos);
      await fixture.cluster.client.delete(secretKind, source?.metadata ?? assert.fail("no source Secret"));
      assertSucceeded(await photos.stack.destroy());
      assert.deepEqual(fixture.driver.rpcs(), ["create", "revoke"]);
      const { BucketName, UserName } = s3Of(fixture.driver.requests().revoke[0]?.RequestProtocol);
      assert.deepEqual([BucketName, UserName], [uid, `user-${uid}`]);
      assert.ok(fixture.driver.buckets.delete(uid), "the bucket was deleted");
      await fixture.assertNothingLeft(photos);
    });

    it("brownfield grants and revokes one account for each Bucket, with the class's identifier [K02-056] [K02-061] [K02-075] [K02-077] [K02-078] [K02-079] [K02-089]", async () => {
      const bucketClass = { bucketIdentifier, accessMode: "ro", parameters: { tier: "gold" } };
      const photos = await fixture.stack("brownfield", { bucketClass });
      const { stack } = photos;
      const alone = stack.program;
      const other = await newNamespace(fixture.cluster);
      stack.program += `new Bucket("second", { namespace: "${other}", requestProtocol: "s3", bucketClass });`;
      assertSucceeded(await stack.up());
      assert.equal(fixture.driver.accounts.size, 2);
      const [grant] = fixture.driver.requests().grant;
      assert.deepEqual(grant?.Protocol?.value, {
        BucketName: "legacy",
        Region: "eu-9",
        Endpoint: location.endpoint,
        AccessKeyId: "",
        UserName: "",
        SignatureVersion: 0,
      });
      assert.deepEqual(Object.fromEntries(grant.DriverParameters), { tier: "gold", tenant: "t1" });
      assert.equal(grant.AccessMode, 1);
      assert.equal(dataOf((await fixture.objects(photos)).copy)["endpoint"], location.endpoint);

      stack.program = alone;
      assertSucceeded(await stack.up());
      await fixture.assertBound(photos);
      assertSucceeded(await stack.destroy());
      assert.deepEqual(fixture.driver.rpcs(), ["grant", "grant", "revoke", "revoke"]);
      await fixture.assertNothingLeft(photos);
    });

    it("static copies the admin's Secret byte for byte, never changes it, and makes no call [K02-062] [K02-081] [K02-082] [K02-083] [K02-085] [K02-095]", async () => {
      const photos = await fixture.stack("static", { bucketClass: { bucketIdentifier } });
      const secretRef = { namespace: photos.sourceNamespace, name: adminSecret.name };
      const original = await fixture.cluster.client.get(secretKind, secretRef);
      const timeline = await watch(photos);
      assertSucceeded(await photos.stack.up());
      const { uid, contentName, content, copy } = await fixture.objects(photos);
      const spec = specOf(content);
      assert.deepEqual([spec["secretRef"], spec["protocolS3"]], [secretRef, location]);
      assert.deepEqual([spec["provisioner"], content?.metadata.labels], [undefined, undefined]);
      assert.equal(statusOf(content)["phase"], "Bound");
      assert.deepEqual([copy?.["type"], copy?.["data"]], [adminSecret.type, adminSecret.data]);
      assert.equal(copy?.metadata.ownerReferences?.[0]?.uid, uid);

      assertSucceeded(await photos.stack.destroy());
      const events = await timeline.texts();
      assertInOrder(
        events,
        "Secret photos-creds deleted",
        firstEvent(events, `BucketContent ${contentName}`, '"phase":"Released"'),
        `BucketContent ${contentName} -finalizer cosi.io/finalizer`,
        `BucketContent ${contentName} deleted`,
        "Bucket photos deleted",
      );
      assert.deepEqual(await fixture.cluster.client.get(secretKind, secretRef), original);
      assert.deepEqual(fixture.driver.rpcs(), []);
    });
  });
});

/** The first event of an object that contains a text. */
function firstEvent(events: readonly string[], object: string, text: string): string {
  const found = events.find((event) => event.startsWith(object) && event.includes(text));
  return found ?? assert.fail(`${object} never has ${text}`);
}
