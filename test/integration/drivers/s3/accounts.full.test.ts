import { type ServiceError, status } from "@grpc/grpc-js";
import { CreateAccessKeyCommand } from "@aws-sdk/client-iam";
import { GetObjectCommand, type S3Client } from "@aws-sdk/client-s3";
import assert from "node:assert/strict";
import {
  AuthenticationType,
  type DriverGrantBucketAccessResponse,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { type DriverClient, refusal } from "../../../drivers/s3/support/driver-client";
import type { DriverProcess } from "../../../drivers/s3/support/driver-process";
import type { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { Fixture } from "./fixture";

// stores/driver.test.ts has the rights of keys and repeated grants, and stores/interruptions.full.test.ts the faults.
describe("S3 driver accounts on a real store", function () {
  this.timeout(180_000);
  let fixture: Fixture;
  let admin: StoreAdmin;
  let client: DriverClient;
  let bucket: string;
  const granted: { bucket: string; account: string; secret: string }[] = [];

  before(async () => {
    fixture = await Fixture.start();
    admin = fixture.admin;
    ({ client } = await fixture.startDriver());
  });

  after(async () => {
    for (const { bucket: of, account } of granted) {
      await client.revoke(of, account).catch(() => undefined);
    }
    await fixture.stop();
  });

  beforeEach(async () => {
    bucket = admin.name();
    await client.create(bucket);
    await admin.put(bucket, "object");
  });

  async function grant(...args: Parameters<DriverClient["grant"]>) {
    const reply = await client.grant(...args);
    const secrets = secretsOf(reply);
    granted.push({ bucket: args[0], account: reply.accountId, secret: secrets.accessSecretKey });
    return {
      account: reply.accountId,
      keyId: secrets.accessKeyID,
      s3: admin.clientWith(secrets.accessKeyID, secrets.accessSecretKey),
    };
  }

  it("returns one s3 entry with four non-empty values and a key that works immediately [GRPC-047] [GRPC-081]", async () => {
    const reply = await client.grant(bucket, admin.name());
    assert.deepEqual([...reply.credentials.keys()], ["s3"]);
    const secrets = reply.credentials.get("s3")?.secrets ?? new Map<string, string>();
    assert.deepEqual([...secrets.keys()].sort(), ["accessKeyID", "accessSecretKey", "endpoint", "region"]);
    assert.ok([...secrets.keys()].every((key) => /^[A-Za-z0-9._-]+$/.test(key)));
    assert.ok([...secrets.values()].every((value) => value !== ""));
    assert.equal(secrets.get("endpoint"), fixture.store.endpoint);
    assert.equal(secrets.get("region"), fixture.store.region);
    const { accessKeyID, accessSecretKey } = secretsOf(reply);
    assert.equal(await read(admin.clientWith(accessKeyID, accessSecretKey), bucket), "text");
    await client.revoke(bucket, reply.accountId);
  });

  it("keeps responses within the size limits for the longest names [GRPC-044]", async () => {
    const longest = `${admin.name()}-`.padEnd(63, "x");
    const created = await client.create(longest);
    const reply = await client.grant(longest, longest);
    const secrets = [...(reply.credentials.get("s3")?.secrets ?? [])].flat();
    assert.ok(Buffer.byteLength(created.bucketId) <= 128 && Buffer.byteLength(reply.accountId) <= 128);
    assert.ok(secrets.reduce((sum, text) => sum + Buffer.byteLength(text), 0) <= 4096);
    await client.revoke(longest, reply.accountId);
  });

  it("validates a repeated grant after a kill and restart", async () => {
    const name = admin.name();
    const first = await fixture.startDriver();
    const { accountId } = await first.client.grant(bucket, name);
    await first.driver.stop("SIGKILL");
    const again = await grant(bucket, name);
    assert.equal(again.account, accountId);
    assert.deepEqual(await admin.keysOf(accountId), [again.keyId]);
  });

  it("returns NOT_FOUND for a grant on a missing bucket, and creates no user [GRPC-077]", async () => {
    const before = await admin.users();
    const missing = admin.name();
    const { details } = await refusal(client.grant(missing, admin.name()), status.NOT_FOUND);
    assert.match(details, new RegExp(`"${missing}"`));
    assert.deepEqual(await admin.users(), before);
  });

  it("rejects type IAM and creates no user [GRPC-006]", async () => {
    const before = await admin.users();
    await refusal(client.grant(bucket, admin.name(), {}, AuthenticationType.IAM), status.INVALID_ARGUMENT);
    assert.deepEqual(await admin.users(), before);
  });

  it("revokes all of an account's access, including keys created by others [GRPC-026]", async () => {
    const { account, s3 } = await grant(bucket, admin.name());
    const { AccessKey: extra } = await admin.iam.send(new CreateAccessKeyCommand({ UserName: account }));
    assert.ok(extra?.AccessKeyId !== undefined && extra.SecretAccessKey !== undefined);
    const second = admin.clientWith(extra.AccessKeyId, extra.SecretAccessKey);
    assert.equal(await read(second, bucket), "text");
    await client.revoke(bucket, account);
    await untilRefused(s3, bucket);
    await untilRefused(second, bucket);
    assert.ok(!(await admin.users()).includes(account));
  });

  it("returns OK for a revoke if the account or its bucket is missing [GRPC-027]", async () => {
    const { account } = await grant(bucket, admin.name());
    await client.revoke(bucket, account);
    await client.revoke(bucket, account);

    const doomed = admin.name();
    await client.create(doomed);
    const orphan = await grant(doomed, admin.name());
    await admin.removeBucket(doomed);
    await client.revoke(doomed, orphan.account);
    assert.ok(!(await admin.users()).includes(orphan.account));
  });

  it("revokes nothing if the account belongs to a different bucket", async () => {
    const { account, s3 } = await grant(bucket, admin.name());
    const other = admin.name();
    await client.create(other);
    const { details } = await refusal(client.revoke(other, account), status.FAILED_PRECONDITION);
    assert.match(details, new RegExp(`"${bucket}"`));
    assert.equal(await read(s3, bucket), "text");
  });

  it("grants again after a revoke, and only the last key works [GRPC-018]", async () => {
    const name = admin.name();
    const first = await grant(bucket, name);
    await client.revoke(bucket, first.account);
    const second = await grant(bucket, name, { accessMode: "ro" });
    const third = await grant(bucket, admin.name());
    await untilRefused(first.s3, bucket);
    assert.equal(await read(second.s3, bucket), "text");
    assert.equal(await read(third.s3, bucket), "text");
  });

  it("accepts but does not require the grant's parameters in a revoke [GRPC-033] [GRPC-049]", async () => {
    const with_ = await grant(bucket, admin.name(), { accessMode: "wo" });
    await client.revoke(bucket, with_.account, { accessMode: "wo" });
    const without = await grant(bucket, admin.name());
    await client.revoke(bucket, without.account);
    const users = await admin.users();
    assert.ok(!users.includes(with_.account) && !users.includes(without.account));
  });

  it("leaves one valid key after twenty concurrent identical grants [GRPC-040]", async () => {
    const name = admin.name();
    const grants = await Promise.all(Array.from({ length: 20 }, () => grant(bucket, name)));
    const keys = await admin.keysOf(grants[0]?.account ?? "");
    assert.equal(keys.length, 1);
    const live = grants.filter(({ keyId }) => keyId === keys[0]);
    assert.equal(live.length, 1);
    assert.ok(live[0] !== undefined && (await read(live[0].s3, bucket)) === "text");
  });

  it("logs neither a granted secret nor the administrator's [GRPC-114]", async () => {
    const { driver, client: own }: { driver: DriverProcess; client: DriverClient } =
      await fixture.startDriver();
    const { accountId, credentials } = await own.grant(bucket, admin.name());
    await own.revoke(bucket, accountId);
    await driver.stop();
    const log = fixture.logs();
    assert.match(log, /"rpc":"DriverGrantBucketAccess"/);
    assert.match(log, /"command":"CreateAccessKeyCommand"/);
    const issued = secretsOf({ accountId, credentials });
    const { accessKeyId, secretAccessKey } = fixture.store;
    for (const secret of [accessKeyId, secretAccessKey, issued.accessKeyID, issued.accessSecretKey]) {
      assert.ok(!log.includes(secret));
    }
    assert.ok(granted.length > 20 && granted.every(({ secret }) => !log.includes(secret)));
  });

  it("lets only one of two processes grant the same name concurrently for different buckets [GRPC-024] [GRPC-095]", async () => {
    const other = `${bucket}-other`;
    await client.create(other);
    const second = await fixture.startDriver();
    for (let round = 1; round <= 3; round++) {
      const name = admin.name();
      const outcomes = await Promise.allSettled([
        client.grant(bucket, name),
        second.client.grant(other, name),
      ]);
      const [won, ...more] = outcomes.flatMap((outcome) =>
        outcome.status === "fulfilled" ? outcome.value : [],
      );
      const refusals = outcomes.flatMap((outcome) =>
        outcome.status === "rejected" ? [(outcome.reason as ServiceError).code] : [],
      );
      assert.ok(won && more.length === 0, "one of the two is refused");
      assert.ok([status.ALREADY_EXISTS, status.ABORTED].includes(refusals[0] ?? status.OK));
      assert.deepEqual(await admin.keysOf(won.accountId), [secretsOf(won).accessKeyID]);
      granted.push({ bucket, account: won.accountId, secret: secretsOf(won).accessSecretKey });
      granted.push({ bucket: other, account: won.accountId, secret: secretsOf(won).accessSecretKey });
    }
  });

  for (const region of ["cn-north-1", "us-gov-west-1"]) {
    it(`works on a self-hosted store with region ${region}`, async () => {
      const { client: there } = await fixture.startDriver({ AWS_REGION: region });
      const name = admin.name();
      await there.create(name);
      const reply = await there.grant(name, name);
      const { accessKeyID, accessSecretKey } = secretsOf(reply);
      await admin.put(name, "object");
      assert.equal(await read(admin.clientWith(accessKeyID, accessSecretKey), name), "text");
      await there.revoke(name, reply.accountId);
    });
  }
});

function secretsOf({ credentials }: DriverGrantBucketAccessResponse) {
  const secrets = credentials.get("s3")?.secrets;
  return {
    accessKeyID: secrets?.get("accessKeyID") ?? "",
    accessSecretKey: secrets?.get("accessSecretKey") ?? "",
  };
}

async function read(s3: S3Client, bucket: string): Promise<string | undefined> {
  const { Body } = await s3.send(new GetObjectCommand({ Bucket: bucket, Key: "object" }));
  return Body?.transformToString();
}

/** Waits until the store rejects the key, because revocation may take a moment. */
async function untilRefused(s3: S3Client, bucket: string): Promise<void> {
  const end = Date.now() + 20_000;
  for (;;) {
    const refused = await read(s3, bucket).then(
      () => undefined,
      (error: unknown) => (error instanceof Error ? error.name : String(error)),
    );
    if (refused !== undefined) {
      assert.ok(["InvalidAccessKeyId", "AccessDenied"].includes(refused), refused);
      return;
    }
    assert.ok(Date.now() < end, "the key is still accepted");
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
