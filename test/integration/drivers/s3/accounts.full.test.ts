import { type ServiceError, status } from "@grpc/grpc-js";
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  PutUserPolicyCommand,
  TagUserCommand,
} from "@aws-sdk/client-iam";
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutBucketTaggingCommand,
  PutObjectCommand,
  type S3Client,
} from "@aws-sdk/client-s3";
import assert from "node:assert/strict";
import {
  AuthenticationType,
  type DriverGrantBucketAccessResponse,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { type DriverClient, refusal } from "../../../drivers/s3/support/driver-client";
import type { DriverProcess } from "../../../drivers/s3/support/driver-process";
import type { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { sampleOf } from "../../../support/faults/sample";
import { Fixture } from "./fixture";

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
    fixture.proxy.actionFor = () => "pass";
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

  describe("with the access mode", () => {
    const operations = {
      put: (s3: S3Client, of: string) =>
        s3.send(new PutObjectCommand({ Bucket: of, Key: "new", Body: "new" })),
      get: (s3: S3Client, of: string) => s3.send(new GetObjectCommand({ Bucket: of, Key: "object" })),
      list: (s3: S3Client, of: string) => s3.send(new ListObjectsV2Command({ Bucket: of })),
      delete: (s3: S3Client, of: string) => s3.send(new DeleteObjectCommand({ Bucket: of, Key: "new" })),
    };
    for (const [mode, params, allowed] of [
      ["rw", { accessMode: "rw" }, ["put", "get", "list", "delete"]],
      ["rw by default", {}, ["put", "get", "list", "delete"]],
      ["ro", { accessMode: "ro" }, ["get", "list"]],
      ["wo", { accessMode: "wo" }, ["put", "delete"]],
    ] as const) {
      it(`${mode}, a key may ${allowed.join(", ")} in its bucket and nothing anywhere else [GRPC-095]`, async () => {
        const other = `${bucket}-other`;
        await client.create(other);
        await admin.put(other, "object");
        const { s3, account } = await grant(bucket, admin.name(), params);
        const may: string[] = [];
        for (const [name, operation] of Object.entries(operations)) {
          if (await permitted(operation(s3, bucket))) {
            may.push(name);
          }
          assert.equal(await permitted(operation(s3, other)), false, `${name} in another bucket`);
        }
        assert.deepEqual(may, allowed);
        assert.equal(await permitted(s3.send(new CreateBucketCommand({ Bucket: admin.name() }))), false);
        const Tagging = { TagSet: [{ Key: "cosi-driver", Value: "forged" }] };
        assert.equal(
          await permitted(s3.send(new PutBucketTaggingCommand({ Bucket: bucket, Tagging }))),
          false,
        );
        await client.revoke(bucket, account);
      });
    }
  });

  it("creates separate accounts and keys for two names, and revokes them independently [GRPC-024] [GRPC-026]", async () => {
    const [a, b] = [await grant(bucket, admin.name()), await grant(bucket, admin.name())];
    assert.notEqual(a.account, b.account);
    assert.notEqual(a.keyId, b.keyId);
    await client.revoke(bucket, a.account);
    await untilRefused(a.s3, bucket);
    assert.equal(await read(b.s3, bucket), "text");
    assert.ok(!(await admin.users()).includes(a.account));
  });

  it("rejects an existing name with another bucket or mode, and keeps its key [GRPC-024]", async () => {
    const name = admin.name();
    const other = admin.name();
    await client.create(other);
    const { account, s3 } = await grant(bucket, name, { accessMode: "ro" });
    const keys = await admin.keysOf(account);
    for (const [of, params] of [
      [other, { accessMode: "ro" }],
      [bucket, { accessMode: "rw" }],
      [bucket, {}],
    ] as const) {
      const { details } = await refusal(client.grant(of, name, params), status.ALREADY_EXISTS);
      assert.match(details, new RegExp(`"${name}".*"${bucket}"`));
    }
    assert.deepEqual(await admin.keysOf(account), keys);
    assert.equal(await read(s3, bucket), "text");
  });

  it("keeps one account and only the last key after ten identical grants [GRPC-025]", async () => {
    const name = admin.name();
    const grants = [];
    for (let count = 0; count < 10; count++) {
      grants.push(await grant(bucket, name));
    }
    const last = grants.at(-1);
    assert.ok(last !== undefined);
    assert.deepEqual([...new Set(grants.map(({ account }) => account))], [last.account]);
    assert.deepEqual(await admin.keysOf(last.account), [last.keyId]);
    assert.equal(await read(last.s3, bucket), "text");
    for (const earlier of grants.slice(0, -1)) {
      await untilRefused(earlier.s3, bucket);
    }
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

  const grantSteps = ["CreateUser", "TagUser", "PutUserPolicy", "ListAccessKeys", "CreateAccessKey"];
  for (const [action, fate] of faultsOf("grant", grantSteps)) {
    it(`completes a grant whose step ${action} failed (${fate}), leaving one valid key [GRPC-057] [GRPC-025]`, async () => {
      const name = admin.name();
      fixture.proxy.actionFor = (request) => (request.action === action ? fate : "pass");
      await refusal(client.grant(bucket, name), status.UNAVAILABLE);
      fixture.proxy.actionFor = () => "pass";
      const { account, keyId, s3 } = await grant(bucket, name);
      assert.deepEqual(await admin.keysOf(account), [keyId]);
      assert.equal(await read(s3, bucket), "text");
      await client.revoke(bucket, account);
    });
  }

  it("grants access to a bucket that it did not create", async () => {
    const foreign = admin.name();
    await admin.createBucket(foreign);
    await admin.put(foreign, "object");
    const before = await admin.settingsOf(foreign);
    const { s3, account } = await grant(foreign, admin.name());
    assert.equal(await read(s3, foreign), "text");
    await client.revoke(foreign, account);
    assert.deepEqual(await admin.settingsOf(foreign), before);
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

  const revokeSteps = ["ListAccessKeys", "DeleteAccessKey", "DeleteUserPolicy", "DeleteUser"];
  for (const [action, fate] of faultsOf("revoke", revokeSteps)) {
    it(`finishes a revoke whose step ${action} failed (${fate}) [GRPC-027] [GRPC-057]`, async () => {
      const { account, s3 } = await grant(bucket, admin.name());
      fixture.proxy.actionFor = (request) => (request.action === action ? fate : "pass");
      const { details } = await client.revoke(bucket, account).then(
        () => ({ details: "" }),
        (error: unknown) => ({ details: String(error) }),
      );
      // The SDK retries a delete whose response was lost, and finds nothing left to delete.
      assert.ok(fate === "lose reply" || details.includes("UNAVAILABLE"), details);
      fixture.proxy.actionFor = () => "pass";
      await client.revoke(bucket, account);
      await untilRefused(s3, bucket);
      assert.ok(!(await admin.users()).includes(account));
    });
  }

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

  it("never touches a user that it did not create", async () => {
    const [plain, other] = [admin.name(), admin.name()];
    await admin.iam.send(new CreateUserCommand({ UserName: plain }));
    await admin.iam.send(new CreateUserCommand({ UserName: other }));
    const Tags = [
      { Key: "cosi-driver", Value: "s3.other.test" },
      { Key: "cosi-account", Value: "a" },
      { Key: "cosi-bucket", Value: bucket },
    ];
    await admin.iam.send(new TagUserCommand({ UserName: other, Tags }));
    const PolicyDocument = JSON.stringify({
      Version: "2012-10-17",
      Statement: [{ Effect: "Allow", Action: "s3:GetObject", Resource: `arn:aws:s3:::${bucket}/*` }],
    });
    await admin.iam.send(new PutUserPolicyCommand({ UserName: plain, PolicyName: "p", PolicyDocument }));
    await admin.iam.send(new CreateAccessKeyCommand({ UserName: plain }));
    for (const user of [plain, other]) {
      const keys = await admin.keysOf(user);
      const { details } = await refusal(client.revoke(bucket, user), status.FAILED_PRECONDITION);
      assert.match(details, new RegExp(`"${user}"`));
      assert.deepEqual(await admin.keysOf(user), keys);
      assert.ok((await admin.users()).includes(user));
    }
    assert.deepEqual(await admin.tagsOfUser(other), Tags);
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

/** Pairs of a call's step and a fault. The sample has each step and each fault. */
function faultsOf(call: string, actions: readonly string[]) {
  const fates = ["refuse", "lose reply"] as const;
  const points = actions.flatMap((action) => fates.map((fate) => [action, fate] as const));
  return sampleOf(call, points, (point) => point);
}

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

/** Whether the store allows a request. Any error other than a denial fails the test. */
async function permitted(request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    assert.ok(error instanceof Error && error.name === "AccessDenied", String(error));
    return false;
  }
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
