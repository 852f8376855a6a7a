import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request as forward, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { createLog } from "../../../drivers/common/log";
import { encryptBody } from "../../../drivers/s3/backends/minio/encryption";
import { readDriverConfig } from "../../../drivers/s3/config";
import { createDriver, type Driver } from "../../../drivers/s3/core/driver";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient, s3Client } from "../../../tools/local/stores/clients";
import { outcomeOf } from "../../drivers/s3/support/plain-calls";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const NONE = new Map<string, string>();

type Rejection = readonly [status: number, code: string];

/** A fake of the routes of other MinIO servers. It signs the admin requests that it accepts again, for version 3. */
function fakeFront(
  store: LocalStore,
  rejectionOf: (path: string, body: string) => Rejection | undefined,
): Server {
  const { protocol, hostname, port, host } = new URL(store.endpoint);
  const signer = s3Client(store).config.signer();
  return createServer((message, response) => {
    void buffer(message).then(async (body) => {
      const { method = "", url = "" } = message;
      const { pathname, search, searchParams } = new URL(url, store.endpoint);
      const [status, Code] = rejectionOf(pathname, String(body)) ?? [];
      if (status !== undefined) {
        response.writeHead(status).end(JSON.stringify({ Code }));
        return;
      }
      const path = pathname.replace("/minio/admin/v4/", "/minio/admin/v3/");
      const query = Object.fromEntries(searchParams);
      const kept = { host, "content-type": message.headers["content-type"] ?? "text/plain" };
      const { headers } =
        path === pathname
          ? message
          : await (await signer).sign({ method, protocol, hostname, path, query, headers: kept, body });
      forward({ hostname, port, method, path: path + search, headers }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
      ).end(body);
    });
  });
}

describe("the minio backend, on MinIO behind a fake of other servers' routes", function () {
  this.timeout(120_000);
  let store: LocalStore;
  let front: Server | undefined;
  let rejectionOf: (path: string, body: string) => Rejection | undefined;
  let driver: Driver;

  before(async function () {
    store = await startStoreOrSkip(this, "minio");
    front = fakeFront(store, (path, body) => rejectionOf(path, body)).listen(0, "127.0.0.1");
    await once(front, "listening");
  });
  beforeEach(() => {
    assert.ok(front);
    const endpoint = `http://127.0.0.1:${(front.address() as AddressInfo).port}`;
    const config = readDriverConfig(driverEnvironment({ ...store, endpoint })).store;
    driver = createDriver(
      "s3.test.dev",
      config,
      createLog("error", () => undefined),
    );
  });
  after(async () => {
    if (front === undefined) return;
    front.close().closeAllConnections();
    await store.stop();
  });

  it("uses version 4 and policy attachments if the server demands them [DATA-014]", async () => {
    rejectionOf = (path) =>
      /\/admin\/v3\/|set-user-or-group-policy/.test(path) ? [426, "XMinioAdminVersionMismatch"] : undefined;
    await driver.buckets.create("photos", NONE);
    await s3Client(store).createBucket({ Bucket: "other" });
    const grant = async () => {
      const { key, accountId } = await driver.accounts.grant("photos", "app", NONE);
      const s3 = s3Client({ ...store, accessKeyId: key.id, secretAccessKey: key.secret });
      await s3.putObject({ Bucket: "photos", Key: "a", Body: "data" });
      await assert.rejects(s3.putObject({ Bucket: "other", Key: "a", Body: "data" }), {
        name: "AccessDenied",
      });
      return accountId;
    };
    const user = await grant();
    const widened = { policyName: `${user},readwrite`, userOrGroup: user, isGroup: "false" };
    await adminClient(store, "minio")("PUT", "set-user-or-group-policy", widened);
    await driver.accounts.revoke("photos", await grant());
    assert.deepEqual(await administratorOf(store).users(), []);
  });

  it("denies a key a new secret with Silo's action, and without it once MinIO has rejected that", async () => {
    await s3Client(store).createBucket({ Bucket: "logs" });
    const hasSiloAction: boolean[] = [];
    rejectionOf = (_, body) => {
      if (body.includes("admin:CreateUser")) hasSiloAction.push(body.includes("admin:ChangeMyPassword"));
      return undefined;
    };
    const { key, accountId } = await driver.accounts.grant("logs", "app", NONE);
    assert.deepEqual(hasSiloAction, [true, false]);
    const asKey = adminClient({ ...store, accessKeyId: key.id, secretAccessKey: key.secret }, "minio");
    const user = await encryptBody(
      key.secret,
      JSON.stringify({ secretKey: "another-secret", status: "enabled" }),
    );
    await assert.rejects(asKey("PUT", "add-user", { accessKey: key.id }, user), /AccessDenied/);
    await driver.accounts.revoke("logs", accountId);
  });

  it("names LDAP if the server creates no users, and leaves no policy behind", async () => {
    rejectionOf = (path) => (path.endsWith("/add-user") ? [403, "XMinioIAMActionNotAllowed"] : undefined);
    await driver.buckets.create("scans", NONE);
    const outcome = await outcomeOf(driver.accounts.grant("scans", "app", NONE));
    assert.match(outcome, /^failed-precondition: .*LDAP.*existingAccount/);
    assert.deepEqual(await administratorOf(store).grants(), []);
  });
});
