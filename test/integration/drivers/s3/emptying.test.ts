import { status } from "@grpc/grpc-js";
import { PutObjectLegalHoldCommand, PutObjectLockConfigurationCommand } from "@aws-sdk/client-s3";
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type DriverClient, refusal } from "../../../drivers/s3/support/driver-client";
import type { StoreRequest } from "../../../drivers/s3/support/fake-store";
import type { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { s3Request } from "../../../support/sequences/stores/s3-request";
import { Fixture } from "./fixture";

/** More than one page of the store's listing. */
const MANY = 1_010;

const EMPTY_ON_DELETE = { emptyOnDelete: "true" } as const;

describe("emptying a bucket on a real store", function () {
  this.timeout(300_000);
  let fixture: Fixture;
  let admin: StoreAdmin;
  let client: DriverClient;

  before(async () => {
    fixture = await Fixture.start();
    admin = fixture.admin;
    ({ client } = await fixture.startDriver());
  });

  after(() => fixture.stop());

  afterEach(() => {
    fixture.proxy.actionFor = () => "pass";
  });

  const removesObjects = ({ method, url }: StoreRequest) => method === "POST" && url.includes("?delete");

  /** For the requests that fill a bucket, which take much longer with the AWS SDK. */
  async function send(method: string, target: string, body?: string): Promise<void> {
    const response = await s3Request(fixture.store, method, target, body);
    assert.ok(response.status < 300, response.body);
  }

  /** Creates an emptyOnDelete bucket through the driver and writes `count` objects. */
  async function filledBucket(count: number, params: Readonly<Record<string, string>> = {}): Promise<string> {
    const name = admin.name();
    await client.create(name, { ...EMPTY_ON_DELETE, ...params });
    await manyAtOnce(count, (index) => send("PUT", `/${name}/folder-${index % 7}/object-${index}`, "text"));
    return name;
  }

  /** Lets `after` object deletion requests pass, then holds the next one until released. */
  function holdRemoval(after: number): { readonly reached: Promise<void>; readonly release: () => void } {
    let release: () => void = () => undefined;
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    const reached = new Promise<void>((resolve) => {
      let seen = 0;
      fixture.proxy.actionFor = (request) => {
        if (!removesObjects(request) || seen++ < after) {
          return "pass";
        }
        resolve();
        return released;
      };
    });
    return { reached, release };
  }

  /** Gives up on a delete that is held at the store. On a busy machine, a call can expire before it gets that far. */
  async function abandonDelete(name: string, reached: Promise<void>): Promise<void> {
    const removal = { isHeld: false };
    void reached.then(() => (removal.isHeld = true));
    while (!removal.isHeld) await refusal(client.delete(name, {}, 300), status.DEADLINE_EXCEEDED);
  }

  it("removes objects whatever their keys, and more uploads than one page of a listing [GRPC-077]", async () => {
    const name = await filledBucket(3);
    for (const key of ["folder/", "a&b<c> é+%20.txt", "x//y", `k'"q`, "k".repeat(250)]) {
      await admin.put(name, key);
    }
    await manyAtOnce(MANY, (index) => send("POST", `/${name}/upload-${index}?uploads`));
    await client.deleteUntilDone(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("removes more versions and delete markers than one page of a listing [GRPC-077]", async () => {
    const name = await filledBucket(0, { versioning: "true" });
    await manyAtOnce(MANY, (index) => send("PUT", `/${name}/object-${index % 100}`, "text"));
    await manyAtOnce(100, (index) => send("DELETE", `/${name}/object-${index}`));
    await client.deleteUntilDone(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("resumes after a kill when the delete is retried [GRPC-057] [GRPC-077]", async () => {
    const name = await filledBucket(MANY);
    const first = await fixture.startDriver();
    const { reached } = holdRemoval(1);
    first.client.delete(name).catch(() => undefined);
    await reached;
    await first.driver.stop("SIGKILL");
    const left = await admin.countContents(name);
    assert.ok(left > 0 && left < MANY, `${left} left`);

    fixture.proxy.actionFor = () => "pass";
    await client.deleteUntilDone(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("stops after the current step on SIGTERM, reports its progress, and resumes after a restart [GRPC-108]", async () => {
    const name = await filledBucket(3);
    const first = await fixture.startDriver();
    const { reached, release } = holdRemoval(0);
    const call = refusal(first.client.delete(name), status.UNAVAILABLE);
    await reached;
    const ended = first.driver.stop("SIGTERM");
    while (!first.driver.stderr.includes("stopping")) await sleep(20);
    release();
    assert.match((await call).details, /being stopped; 3 objects, .* removed so far; delete again/);
    assert.deepEqual(await ended, { code: 0, signal: null });
    assert.equal(await admin.bucketsNamed(name), 1);

    fixture.proxy.actionFor = () => "pass";
    await client.deleteUntilDone(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("continues after its caller gives up, and a retry joins the running operation [GRPC-057] [GRPC-040]", async () => {
    const name = await filledBucket(3);
    const { reached, release } = holdRemoval(0);
    const hold = fixture.proxy.actionFor;
    let removals = 0;
    fixture.proxy.actionFor = (request) => {
      removals += Number(removesObjects(request));
      return hold(request);
    };
    await abandonDelete(name, reached);
    const repeats = [client.delete(name), client.delete(name, EMPTY_ON_DELETE)];
    for (const call of [client.create(name, EMPTY_ON_DELETE), client.grant(name, admin.name())]) {
      const { details } = await refusal(call, status.ABORTED);
      assert.match(details, new RegExp(`"${name}".*being emptied and deleted: 0 objects`));
    }
    release();
    assert.deepEqual(await Promise.all(repeats), [{}, {}]);
    assert.equal(removals, 1);
    assert.equal(await admin.bucketsNamed(name), 0);

    await client.create(name, EMPTY_ON_DELETE);
    await client.delete(name);
  });

  it("finishes a delete whose caller gave up, without another call [GRPC-057]", async () => {
    const name = await filledBucket(3);
    const { reached, release } = holdRemoval(0);
    await abandonDelete(name, reached);
    release();
    const end = Date.now() + 30_000;
    while ((await admin.bucketsNamed(name)) > 0) {
      assert.ok(Date.now() < end, "the bucket is still there");
      await sleep(50);
    }
  });

  it("reports the first locked object, and completes once it is unlocked [GRPC-067] [GRPC-059]", async () => {
    const name = await filledBucket(5, { versioning: "true" });
    await admin.s3.send(
      new PutObjectLockConfigurationCommand({
        Bucket: name,
        ObjectLockConfiguration: { ObjectLockEnabled: "Enabled" },
      }),
    );
    const locked = ["folder-2/object-2", "folder-3/object-3"];
    const hold = (Key: string, Status: "ON" | "OFF") =>
      admin.s3.send(new PutObjectLegalHoldCommand({ Bucket: name, Key, LegalHold: { Status } }));
    for (const key of locked) {
      await hold(key, "ON");
    }
    for (let repeat = 0; repeat < 2; repeat++) {
      const { details } = await refusal(client.delete(name), status.PERMISSION_DENIED);
      assert.match(details, new RegExp(`"${name}".*"folder-2/object-2" \\(version .*AccessDenied.*1 more`));
      assert.equal(await admin.countContents(name), locked.length);
    }
    for (const key of locked) {
      await hold(key, "OFF");
    }
    await client.deleteUntilDone(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("also deletes objects written in the meantime", async () => {
    const name = await filledBucket(3);
    let arrived = false;
    fixture.proxy.actionFor = (request) => {
      if (!removesObjects(request) || arrived) {
        return "pass";
      }
      arrived = true;
      return admin.put(name, "a-late-object");
    };
    await client.deleteUntilDone(name);
    assert.ok(arrived);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("gives up on a bucket under continuous writes, and reports its contents [GRPC-077]", async () => {
    const name = await filledBucket(3);
    let late = 0;
    fixture.proxy.actionFor = (request) =>
      removesObjects(request) ? admin.put(name, `late-object-${++late}`) : "pass";
    const { details } = await refusal(client.delete(name), status.FAILED_PRECONDITION);
    assert.match(
      details,
      new RegExp(`"${name}".*objects, such as "late-object-2"; .*stop the clients that write to it`),
    );
    fixture.proxy.actionFor = () => "pass";
    await client.deleteUntilDone(name);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("returns OK if the bucket is deleted externally in the meantime [GRPC-023]", async () => {
    const name = await filledBucket(3);
    const { reached, release } = holdRemoval(0);
    const call = client.delete(name);
    await reached;
    await manyAtOnce(3, (index) => admin.remove(name, `folder-${index % 7}/object-${index}`));
    await admin.removeBucket(name);
    release();
    assert.deepEqual(await call, {});
  });

  describe("limitations in the README, on a store with incomplete listings:", () => {
    it("a bucket with objects only under .uploads is treated as empty", async () => {
      const name = admin.name();
      await client.create(name);
      await admin.put(name, "x/.uploads/hidden");
      assert.equal(await admin.countContents(name), 0);
      await client.delete(name);
      assert.equal(await admin.bucketsNamed(name), 0);
    });

    it("objects with control characters in their names remain, and the error gives a remedy", async () => {
      const name = await filledBucket(0);
      await admin.put(name, "a\x01b");
      const { details } = await refusal(client.delete(name), status.FAILED_PRECONDITION);
      assert.match(details, /cannot list keys with control characters/);
      await admin.remove(name, "a\x01b");
      await client.deleteUntilDone(name);
    });
  });
});

/** Runs `action` for each index below `count`, sixteen at a time. */
async function manyAtOnce(count: number, action: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async () => {
    while (next < count) {
      await action(next++);
    }
  };
  await Promise.all(Array.from({ length: 16 }, worker));
}
