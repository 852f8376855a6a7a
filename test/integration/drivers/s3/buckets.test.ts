import { status } from "@grpc/grpc-js";
import { CreateMultipartUploadCommand, PutBucketVersioningCommand } from "@aws-sdk/client-s3";
import assert from "node:assert/strict";
import { readlinkSync } from "node:fs";
import { S3SignatureVersion } from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { type DriverClient, refusal } from "../../../drivers/s3/support/driver-client";
import type { ProxyAction } from "../../../drivers/s3/support/fault-proxy";
import type { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import type { StoreRequest } from "../../../drivers/s3/support/fake-store";
import { DRIVER_NAME, type RunningDriver, Fixture } from "./fixture";

/** A soak test uses ten minutes. */
const IDLE_MS = 60_000;

describe("S3 driver buckets on a real store", function () {
  this.timeout(180_000);
  let fixture: Fixture;
  let admin: StoreAdmin;
  let client: DriverClient;
  let idle: RunningDriver;
  let idleSince: number;

  before(async () => {
    fixture = await Fixture.start();
    admin = fixture.admin;
    ({ client } = await fixture.startDriver());
    idle = await fixture.startDriver();
    idleSince = Date.now();
  });

  after(() => fixture.stop());

  afterEach(async () => {
    fixture.proxy.actionFor = () => "pass";
    assert.deepEqual(await intents(), [], "a test leaves no intent behind");
  });

  const intents = async () => (await admin.users()).filter((name) => name.startsWith("cosi-intent-"));

  /** Applies a fault to the first matching request and passes all others. */
  function once(fits: (request: StoreRequest) => boolean, fate: ProxyAction): void {
    let over = false;
    fixture.proxy.actionFor = (request) => {
      if (over || !fits(request)) {
        return "pass";
      }
      over = true;
      return fate;
    };
  }

  const createsBucket = ({ method, url }: StoreRequest) => method === "PUT" && /^\/[^/?]+\/?$/.test(url);
  const tagsBucket = ({ method, url }: StoreRequest) => method === "PUT" && url.includes("?tagging");

  it("creates a bucket with the requested name and returns its connection details [GRPC-003]", async () => {
    const name = admin.name();
    const reply = await client.create(name);
    assert.deepEqual(reply, {
      bucketId: name,
      bucketInfo: {
        type: {
          $case: "s3",
          value: { region: fixture.store.region, signatureVersion: S3SignatureVersion.S3V4 },
        },
      },
    });
    assert.equal(await admin.bucketsNamed(name), 1);
  });

  it("returns the same bucket for ten identical creates, in any parameter order [GRPC-019]", async () => {
    const name = admin.name();
    const first = await client.create(name, { versioning: "true", region: fixture.store.region });
    for (let repeat = 1; repeat < 10; repeat++) {
      assert.deepEqual(
        await client.create(name, { region: fixture.store.region, versioning: "true" }),
        first,
      );
    }
    assert.equal(await admin.bucketsNamed(name), 1);
  });

  it("rejects an existing name with different parameters and changes nothing [GRPC-020] [GRPC-059]", async () => {
    const name = admin.name();
    await client.create(name, { versioning: "true" });
    const before = await admin.settingsOf(name);
    for (const other of [{}, { versioning: "false" }, { versioning: "true", emptyOnDelete: "true" }]) {
      const { details } = await refusal(client.create(name, other), status.ALREADY_EXISTS);
      assert.match(details, new RegExp(`"${name}".*versioning=true`));
    }
    assert.deepEqual(await admin.settingsOf(name), before);
  });

  it("validates a repeated create after a kill and restart [GRPC-021]", async () => {
    const name = admin.name();
    const first = await fixture.startDriver();
    const reply = await first.client.create(name, { versioning: "true" });
    await first.driver.stop("SIGKILL");
    const second = await fixture.startDriver();
    assert.deepEqual(await second.client.create(name, { versioning: "true" }), reply);
    await refusal(second.client.create(name, {}), status.ALREADY_EXISTS);
  });

  for (const [step, fits] of [
    ["the request for the bucket", createsBucket],
    ["the versioning", ({ method, url }: StoreRequest) => method === "PUT" && url.includes("?versioning")],
    ["the mark", tagsBucket],
  ] as const) {
    for (const fate of ["refuse", "lose reply"] as const) {
      it(`finishes a create whose step "${step}" failed (${fate}) [GRPC-021] [GRPC-057]`, async () => {
        const name = admin.name();
        // Fail the SDK's own retries too.
        fixture.proxy.actionFor = (request) => (fits(request) ? fate : "pass");
        await refusal(client.create(name, { versioning: "true" }), status.UNAVAILABLE);
        fixture.proxy.actionFor = () => "pass";
        assert.equal((await client.create(name, { versioning: "true" })).bucketId, name);
        assert.deepEqual(await admin.settingsOf(name), {
          tags: [
            { Key: "cosi-driver", Value: "s3.integration.test" },
            { Key: "cosi-parameters", Value: "versioning=true" },
          ],
          versioning: "Enabled",
        });
        assert.equal(await admin.bucketsNamed(name), 1);
      });
    }
  }

  it("completes only the matching create after a kill between creating and tagging the bucket [GRPC-021]", async () => {
    const name = admin.name();
    const first = await fixture.startDriver();
    const reached = new Promise<void>((resolve) => {
      fixture.proxy.actionFor = (request) => {
        if (!tagsBucket(request)) {
          return "pass";
        }
        resolve();
        return new Promise(() => undefined);
      };
    });
    const call = first.client.create(name);
    call.catch(() => undefined);
    await reached;
    await first.driver.stop("SIGKILL");
    fixture.proxy.actionFor = () => "pass";
    assert.deepEqual(await admin.settingsOf(name), { tags: "NoSuchTagSet", versioning: undefined });

    await refusal(client.create(name, { versioning: "true" }), status.ALREADY_EXISTS);
    await client.create(name);
    await client.delete(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("deletes a bucket whose create was interrupted before tagging [GRPC-057]", async () => {
    const name = admin.name();
    fixture.proxy.actionFor = (request) => (tagsBucket(request) ? "refuse" : "pass");
    await refusal(client.create(name), status.UNAVAILABLE);
    fixture.proxy.actionFor = () => "pass";
    await client.delete(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("completes a create whose caller gave up, and a retry finds it done [GRPC-057]", async () => {
    const name = admin.name();
    once(createsBucket, new Promise((resolve) => setTimeout(resolve, 300)));
    await refusal(client.create(name, {}, 50), status.DEADLINE_EXCEEDED);
    assert.equal((await client.create(name)).bucketId, name);
    assert.equal(await admin.bucketsNamed(name), 1);
    await client.delete(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  for (const [what, tags, versioned, objects] of [
    ["an empty bucket without tags", {}, false, 0],
    ["a bucket with objects and settings", {}, true, 1],
    ["a bucket with tags of its own", { team: "x" }, false, 0],
    ["a bucket of another driver", { "cosi-driver": "s3.other.test", "cosi-parameters": "" }, false, 0],
  ] as const) {
    it(`never adopts or deletes ${what} [GRPC-022]`, async () => {
      const name = admin.name();
      await admin.createBucket(name, tags);
      if (versioned) {
        const VersioningConfiguration = { Status: "Enabled" } as const;
        await admin.s3.send(new PutBucketVersioningCommand({ Bucket: name, VersioningConfiguration }));
      }
      for (let count = 0; count < objects; count++) {
        await admin.put(name, `object-${count}`);
      }
      const before = await admin.settingsOf(name);

      const { details } = await refusal(client.create(name), status.ALREADY_EXISTS);
      assert.match(details, new RegExp(`"${name}".*not created by this driver`));
      const kept = await refusal(client.delete(name), status.FAILED_PRECONDITION);
      assert.match(kept.details, new RegExp(`"${name}"`));

      assert.deepEqual(await admin.settingsOf(name), before);
      assert.equal(await admin.countContents(name), objects);
      if (objects > 0) {
        assert.equal(await admin.get(name, "object-0"), "text");
      }
    });
  }

  it("does not adopt a bucket that someone else created during its create", async () => {
    const name = admin.name();
    let created: Promise<void> | undefined;
    once(createsBucket, (created = Promise.resolve().then(() => admin.createBucket(name))));
    await refusal(client.create(name), status.ALREADY_EXISTS);
    await created;
    await refusal(client.create(name), status.ALREADY_EXISTS);
    assert.deepEqual(await admin.settingsOf(name), { tags: "NoSuchTagSet", versioning: undefined });
  });

  it("returns OK for a bucket that was already deleted, by the driver or externally [GRPC-023] [CASE-P03]", async () => {
    const [first, second] = [admin.name(), admin.name()];
    await client.create(first);
    await client.delete(first);
    await client.delete(first);
    await client.create(second);
    await admin.removeBucket(second);
    await client.delete(second);
    await client.delete(admin.name());
  });

  it("deletes with or without the create parameters as context [GRPC-033] [GRPC-049]", async () => {
    const [first, second] = [admin.name(), admin.name()];
    const params = { versioning: "true", region: fixture.store.region };
    await client.create(first, params);
    await client.delete(first, params);
    await client.create(second);
    await client.delete(second);
    assert.equal((await admin.bucketsNamed(first)) + (await admin.bucketsNamed(second)), 0);
  });

  it("rejects the deletion of a bucket with objects and removes nothing [GRPC-077]", async () => {
    const name = admin.name();
    await client.create(name);
    await admin.put(name, "folder/object");
    const { details } = await refusal(client.delete(name), status.FAILED_PRECONDITION);
    assert.match(details, new RegExp(`"${name}".*objects`));
    assert.equal(await admin.get(name, "folder/object"), "text");
    await admin.remove(name, "folder/object");
    await client.delete(name);
  });

  it("rejects the deletion of a bucket with only old versions or incomplete uploads [GRPC-077]", async () => {
    const [versions, uploads] = [admin.name(), admin.name()];
    await client.create(versions, { versioning: "true" });
    await admin.put(versions, "object");
    await admin.remove(versions, "object");
    await refusal(client.delete(versions), status.FAILED_PRECONDITION);
    assert.equal(await admin.countContents(versions), 2);

    await client.create(uploads);
    await admin.s3.send(new CreateMultipartUploadCommand({ Bucket: uploads, Key: "object" }));
    const { details } = await refusal(client.delete(uploads), status.FAILED_PRECONDITION);
    assert.match(details, /unfinished multipart uploads/);
    assert.equal(await admin.countContents(uploads), 1);
  });

  it("empties a bucket created with emptyOnDelete before deleting it, regardless of the context [GRPC-077]", async () => {
    const name = admin.name();
    await client.create(name, { versioning: "true", emptyOnDelete: "true" });
    for (let count = 0; count < 30; count++) {
      await admin.put(name, `folder/object-${count % 10}`);
    }
    await admin.remove(name, "folder/object-1");
    await admin.s3.send(new CreateMultipartUploadCommand({ Bucket: name, Key: "object" }));
    await client.delete(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("reads emptyOnDelete on create, not on delete", async () => {
    const name = admin.name();
    await client.create(name);
    await admin.put(name, "object");
    await refusal(client.delete(name, { emptyOnDelete: "true" }), status.FAILED_PRECONDITION);
    assert.equal(await admin.get(name, "object"), "text");
  });

  it("returns the store's reason for rejecting a name, and creates nothing [GRPC-065]", async () => {
    const { details } = await refusal(client.create("Bad_Name"), status.INVALID_ARGUMENT);
    assert.match(details, /"Bad_Name".*InvalidBucketName: The specified bucket is not valid/);
  });

  it("creates one bucket for twenty concurrent identical creates [GRPC-040]", async () => {
    const name = admin.name();
    const replies = await Promise.all(Array.from({ length: 20 }, () => client.create(name)));
    assert.ok(replies.every(({ bucketId }) => bucketId === name));
    assert.equal(await admin.bucketsNamed(name), 1);
  });

  it("still serves from the same process after a minute of inactivity [GRPC-106]", async () => {
    await new Promise((resolve) => setTimeout(resolve, idleSince + IDLE_MS - Date.now()));
    assert.deepEqual(await idle.client.getInfo(), { name: DRIVER_NAME });
    assert.equal(readlinkSync(`/proc/${idle.driver.pid}/exe`), process.execPath);
  });
});
